using System.CommandLine;
using System.Globalization;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli;

// Runs a simulated cluster and a watch of it in one process.
// The story and the watch run at the same time: they show one event after another.
internal sealed class DemoCommand(CommandHost host, QuorumSimulator simulator, double speed, bool json)
{
    // Twenty seconds in the life of a cluster of three nodes.
    private static readonly SimulationScript Script = SimulationScript.Parse("""
        at 0s     say Three nodes with one vote each. More than half of the votes is quorum.
        at 3.5s   say Node 3 is shut down. Two votes of three remain: still quorate.
        at 3.5s   leave 3
        at 7.5s   say The network breaks between 1 and 2. One vote of three: node 1 must not write.
        at 7.5s   partition 1 | 2
        at 12s    say The network heals. Two of three again: node 1 may go on.
        at 12s    heal
        at 15.5s  say Node 3 comes back. All is well.
        at 15.5s  join 3
        at 20s    say The end.
        """);

    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(10);

    private readonly DemoFooter _footer = new(simulator.Cluster, Script.Duration / speed);
    private readonly Lock _lock = new();

    // Each text of the story with its time, and the state that came after it.
    private readonly List<string[]> _recap = [];
    private RingId? _shownRing;

    public static Command Create(CommandHost host)
    {
        Option<double> speed = SimulateArguments.Speed(
            "How many times faster than normal the demo runs. Must be above 0 and at most 1000.");
        Option<bool> json = new("--json") { Description = "Print JSON, one object per line." };
        Command command = new(
            "demo",
            "Watch a simulated cluster of three nodes lose and regain quorum. The demo takes twenty seconds, and " +
            "does not need corosync.")
        {
            speed,
            json,
        };
        command.SetAction((result, cancellationToken) => StopSignals.ShowAsync(
            host,
            async signals =>
            {
                await using QuorumSimulator simulator = QuorumSimulator.Start();
                await new DemoCommand(host, simulator, result.GetValue(speed), result.GetValue(json)).RunAsync(signals);
                return ExitCodes.Done;
            },
            cancellationToken));
        return command;
    }

    private async Task RunAsync(StopSignals signals)
    {
        bool ended;
        using (WatchDisplay display = new(host, json, _footer))
        {
            ended = await PlayAsync(display, signals);
        }

        if (ended && host.IsTerminal && !json)
        {
            _ = host.TryWrite(WriteRecap, CommandHost.NoLimit);
        }
    }

    // The text that stays on the terminal after the live table is gone.
    private void WriteRecap(TextWriter writer)
    {
        writer.WriteLine("What node 1 saw");
        // The last text only announces the end, so it is left out.
        TextTable.Write(writer, [.. _recap.SkipLast(1)]);
        writer.WriteLine();
        writer.WriteLine("No corosync was needed, and nothing is left behind. Next:");
        writer.WriteLine("  quorum simulate   a cluster to play with, for your own client");
        writer.WriteLine("  quorum watch      the same view of the real corosync of this machine");
    }

    // Returns whether the story came to its end. A signal interrupts it.
    private async Task<bool> PlayAsync(WatchDisplay display, StopSignals signals)
    {
        QuorumConnectionOptions options = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) };
        Task watching = new Watcher(options, happened => Show(display, happened)).RunAsync(signals.Token);
        try
        {
            // The story begins after the initial state has been shown, and ends after the last state has been shown.
            await WhenShownAsync();
            await Script.RunAsync(
                simulator.Cluster, speed, step => ShowStory(display, step), TimeProvider.System, signals.Token);
            await WhenShownAsync();
            return true;
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            signals.Stop();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task WhenShownAsync()
        {
            RingId ring = simulator.Cluster.View(simulator.Node).RingId;
            while (!IsShown(ring))
            {
                // The watch ends only by an exception, which is thrown here.
                await await Task.WhenAny(watching, Task.Delay(RedrawInterval, signals.Token));
            }
        }
    }

    private void ShowStory(WatchDisplay display, SimulationStep step)
    {
        if (step.Command.Saying is not { } text)
        {
            return;
        }

        lock (_lock)
        {
            // All nodes are up at the start.
            string[] state = _recap is [.., var last] ? last[1..3] : [QuorateText.Of(true), "1 2 3"];
            string time = string.Create(CultureInfo.InvariantCulture, $"{step.At.TotalSeconds:0.0} s");
            _recap.Add([time, .. state, text]);
            _footer.Story = text;
            display.Show(new WatchEvent.Story(DateTimeOffset.UtcNow, text));
        }
    }

    private void Show(WatchDisplay display, WatchEvent happened)
    {
        lock (_lock)
        {
            display.Show(happened);
            if (happened is WatchEvent.Notified { Notification: QuorumChanged quorum })
            {
                _shownRing = quorum.RingId;
                if (_recap is [.., var last])
                {
                    (last[1], last[2]) = (QuorateText.Of(quorum.Quorate), string.Join(' ', quorum.Members));
                }
            }
        }
    }

    private bool IsShown(RingId ring)
    {
        lock (_lock)
        {
            return _shownRing == ring;
        }
    }
}
