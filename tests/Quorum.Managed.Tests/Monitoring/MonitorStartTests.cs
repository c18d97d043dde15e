using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The monitors of a process take turns to connect.</summary>
public sealed class MonitorStartTests
{
    [Test]
    public async Task A_daemon_that_never_answers_does_not_keep_other_monitors_from_connecting()
    {
        await using QuorumSimulator silent = QuorumSimulator.Start();
        await using QuorumSimulator healthy = QuorumSimulator.Start();
        using IDisposable fault = silent.Inject(SimulatorFault.SlowHandshake(TimeSpan.FromDays(1)));
        await using QuorumMonitor hanging = Start(silent);
        await Wait.UntilAsync(() => silent.ConnectionCount == 1, "the handshake");

        await using QuorumMonitor monitor = Start(healthy);
        await Wait.ForAsync(monitor.WatchAsync(), static now => now.IsQuorate, "a yes");
    }

    // In one queue, these monitors would take 50 ms each, and together longer than the test waits.
    [Test]
    public async Task Any_number_of_monitors_of_a_daemon_that_hangs_do_not_hold_up_a_monitor_of_another_daemon()
    {
        await using QuorumSimulator silent = QuorumSimulator.Start();
        await using QuorumSimulator healthy = QuorumSimulator.Start();
        using IDisposable fault = silent.Inject(SimulatorFault.SlowHandshake(TimeSpan.FromDays(1)));
        QuorumMonitor[] hanging = [.. Enumerable.Range(0, 3000).Select(number => Start(silent, $"hanging {number}"))];
        try
        {
            await Wait.UntilAsync(() => silent.ConnectionCount > 1, "two handshakes");

            await using QuorumMonitor monitor = Start(healthy);
            await Wait.ForAsync(monitor.WatchAsync(), static now => now.IsQuorate, "a yes");
        }
        finally
        {
            await Task.WhenAll(hanging.Select(static monitor => monitor.DisposeAsync().AsTask()));
        }
    }

    [Test]
    public async Task Monitors_that_are_disposed_while_they_connect_or_wait_give_up_their_turn()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using (simulator.Inject(SimulatorFault.SilentHandshake()))
        {
            QuorumMonitor[] waiting = [Start(simulator), Start(simulator), Start(simulator)];
            await Task.WhenAll(waiting.Select(static monitor => monitor.DisposeAsync().AsTask()));
        }

        await using QuorumMonitor monitor = Start(simulator);

        await Wait.ForAsync(monitor.WatchAsync(), static now => now.IsQuorate, "a yes");
    }

    private static QuorumMonitor Start(QuorumSimulator simulator, string name = "default")
    {
        QuorumMonitor monitor = new(new()
        {
            Name = name,
            Connection = new()
            {
                Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
                ConnectTimeout = Timeout.InfiniteTimeSpan,
            },
        });
        monitor.Start();
        return monitor;
    }
}
