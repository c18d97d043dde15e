using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Cli.Tests;

// The services around quorum may be silent or talk nonsense: the answer of status is the same.
[Category(Lane.Slow)]
public sealed class StatusDetailsTests
{
    // cmap tells whether the daemon is alive in its ring. One that is silent lets no yes pass: that of a daemon that
    // stood still is.
    [Test]
    public async Task A_yes_with_a_silent_cmap_is_unknown([Values("status", "check")] string command)
    {
        using RawDaemon daemon = new();
        using RawDaemon silent = new(daemon.Name + "-cmap");
        CommandRun run = await RunAsync(daemon, command, timeout: "10s");
        JsonElement json = JsonElement.Parse(run.Out);
        Assert.Multiple(() =>
        {
            Assert.That(silent.HasClient);
            Assert.That(run.ExitCode, Is.EqualTo(2));
            Assert.That(run.Error, Does.Contain("cmap"));
            Assert.That(json.GetProperty("state").GetString(), Is.EqualTo("unknown"));
        });
    }

    // The daemon may not know yet that the others have gone on without it. This cmap serves one connection, and
    // after a yes status would wait for more. A doubt lasts until the timeout.
    [TestCase("status", "10s", 5, 2)]
    [TestCase("check", "1m", 3600, 0)]
    public async Task Yes_of_a_daemon_that_stood_still_lately_is_doubted(
        string command, string timeout, int secondsAgo, int exitCode)
    {
        using RawDaemon daemon = new();
        using RawDaemon cmap = new(daemon.Name + "-cmap");
        DateTimeOffset end = DateTimeOffset.UtcNow - TimeSpan.FromSeconds(secondsAgo);
        Task served = ServeNumbersAsync(
            cmap, ("stats.schedmiss.0.timestamp", (ulong)end.ToUnixTimeMilliseconds()));
        CommandRun run = await RunAsync(daemon, command, timeout);
        await EndedAsync(served);
        Assert.That(run.ExitCode, Is.EqualTo(exitCode), run.Error);
        Assert.That(run.Error, exitCode == 0 ? Is.Empty : Does.Contain("stalled"));
    }

    // No other service exists here, so nothing but the problem itself keeps the list from being empty.
    [Test]
    public async Task Status_with_a_silent_votequorum_answers_within_its_limit_and_reports_a_problem()
    {
        using RawDaemon daemon = new();
        using RawDaemon silent = new(daemon.Name + "-votequorum");
        CommandRun run = await RunAsync(daemon, timeout: "30s");
        JsonElement json = JsonElement.Parse(run.Out);
        Assert.Multiple(() =>
        {
            Assert.That(silent.HasClient);
            Assert.That(run.ExitCode, Is.Zero, run.Error);
            Assert.That(run.Error, Is.Empty);
            Assert.That(json.GetProperty("state").GetString(), Is.EqualTo("quorate"));
            Assert.That(json.GetProperty("members").GetArrayLength(), Is.EqualTo(2));
            Assert.That(json.TryGetProperty("votes", out _), Is.False);
            Assert.That(json.GetProperty("detailsError").GetString(), Does.Match("^Not known: .*votes.*--timeout"));
            Assert.That(json.GetProperty("problems")[0].GetProperty("kind").GetString(), Is.EqualTo("detailsMissing"));
        });
    }

    [Test]
    public async Task Status_with_a_votequorum_that_breaks_the_protocol_says_that_the_votes_are_missing()
    {
        using RawDaemon daemon = new();
        using RawDaemon votes = new(daemon.Name + "-votequorum");
        Task<RawPeer> serving = votes.ServeAsync(static peer =>
        {
            peer.AcceptSharedMemory();
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.Response(1, 24, 1));
        });
        CommandRun run = await RunAsync(daemon);
        using RawPeer served = await Wait.ForAsync(serving);
        JsonElement json = JsonElement.Parse(run.Out);
        Assert.That(run.ExitCode, Is.Zero, run.Error);
        Assert.That(run.Error, Is.Empty);
        Assert.That(json.TryGetProperty("votes", out _), Is.False);
        Assert.That(json.GetProperty("detailsError").GetString(), Does.Match("^Not known: .*votes"));
    }

    // The details need three connections after each other, which is more than they get with the default timeout.
    [Test]
    public async Task Status_of_a_slow_daemon_has_all_details_with_a_long_timeout()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using IDisposable slow = simulator.Inject(SimulatorFault.SlowHandshake(TimeSpan.FromMilliseconds(800)));
        CommandRun run = await CommandRun.InvokeAsync(
            "status", "--json", "--timeout", "10m", "--endpoint", simulator.Endpoint);
        JsonElement json = JsonElement.Parse(run.Out);
        Assert.That(json.TryGetProperty("votes", out _), run.Out);
        Assert.That(json.TryGetProperty("detailsError", out _), Is.False, run.Out);
        Assert.That(json.GetProperty("problems").GetArrayLength(), Is.Zero);
    }

    [Test]
    public void Missing_details_are_named_once_in_the_text([Values] bool isLate)
    {
        using StringWriter writer = new();
        StatusText.Write(writer, new StatusReport { Details = new() { Missing = new("votes", "Why.", isLate) } });
        Assert.That(writer.ToString().Split('\n'), Has.One.StartsWith("Not known: votes. Why."));
    }

    [Test]
    public async Task Details_of_a_daemon_that_is_stalled_end_in_time_and_are_reported_as_missing()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        QuorumConnectionOptions options = new()
        {
            Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = TimeSpan.FromHours(1),
        };
        using IDisposable hang = simulator.Inject(SimulatorFault.Hang());
        StatusDetails details = await Wait.ForAsync(Task.Run(async () =>
            await StatusDetails.ReadAsync(options, new StatusReport(), TimeSpan.FromMilliseconds(300))));
        Assert.That(details.Stall, Is.Null);
        Assert.That(details.Missing?.Text, Does.StartWith("Not known: ").And.Contain("longer --timeout"));
    }

    [TestCase(2900, false)]
    [TestCase(3100, true)]
    public async Task A_stall_is_reported_if_it_was_longer_than_the_token_timeout(int milliseconds, bool isTold)
    {
        using RawDaemon cmap = new($"quorum-test-{Guid.NewGuid():N}-cmap");
        Task served = ServeNumbersAsync(
            cmap,
            ("runtime.config.totem.token", 3000),
            ("runtime.config.totem.consensus", 3600),
            ("stats.schedmiss.0.timestamp", (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()),
            ("stats.schedmiss.0.delay", BitConverter.DoubleToUInt64Bits(milliseconds)));
        QuorumConnectionOptions options = PatientOptions.At("abstract:" + cmap.Name[..^"-cmap".Length]);
        StatusDetails details = await new StatusDetails().AddStatisticsAsync(options, CancellationToken.None);
        await EndedAsync(served);
        Assert.That(details.Stall?.Length.TotalMilliseconds, Is.EqualTo(isTold ? milliseconds : null));
    }

    // One connection to cmap, whose values are these 64-bit numbers. Those of delays are floating-point numbers.
    private static Task<RawPeer> ServeNumbersAsync(RawDaemon cmap, params (string Key, ulong Value)[] numbers) =>
        cmap.ServeAsync(peer =>
        {
            const int Get = 2;
            const int SetMap = 9;
            const int Room = 280;
            peer.AcceptSharedMemory();
            while (true)
            {
                byte[] request = peer.ReadRequest();
                string key = Encoding.ASCII.GetString(request, 24, Math.Min(64, request.Length - 24)).TrimEnd('\0');
                (string? name, ulong value) = Array.Find(numbers, number => number.Key == key);
                peer.Respond(
                    request[0] == SetMap ? RawPeer.Response(SetMap + 1, 24, 1)
                    : name is null ? RawPeer.Response(Get, 40, 12)
                    : RawPeer.Response(Get, 40 + request.Get<int>(Room), 1)
                        .Put(24, 8UL)
                        .Put(32, (int)(key.EndsWith(".delay", StringComparison.Ordinal)
                            ? CmapValueType.F64
                            : CmapValueType.U64))
                        .Put(40, value));
            }
        });

    // status connects again for the details, and once more if they took long.
    private static async Task<CommandRun> RunAsync(RawDaemon daemon, string command = "status", string timeout = "1m")
    {
        Task<CommandRun> running = CommandRun.InvokeAsync(
            command, "--json", "--timeout", timeout, "--endpoint", "abstract:" + daemon.Name);
        while (true)
        {
            await Wait.UntilAsync(() => running.IsCompleted || daemon.HasClient, "a client or the end of the command");
            if (running.IsCompleted)
            {
                return await running;
            }

            await EndedAsync(daemon.ServeAsync(ServeQuorum));
        }
    }

    private static void ServeQuorum(RawPeer peer)
    {
        peer.AcceptSharedMemory();
        byte[] request = peer.ReadRequest();
        peer.Respond(RawPeer.TypeResponse(request[0] == 4 ? 5 : 4));
        _ = peer.ReadRequest();
        peer.SendEvent(RawEvents.NodeList(12, 1, 2));
        peer.SendEvent(RawEvents.Quorum(true, 12, 1, 2));
        peer.Respond(RawPeer.Response(1, 24, 1));
        while (true)
        {
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.QuorateResponse(true));
        }
    }

    // The played daemon has served to the end of its client. Only then may the test take its rings away.
    private static async Task EndedAsync(Task serving)
    {
        await Wait.ForAsync(Task.WhenAny(serving));
        Assert.That(
            serving.Exception?.InnerException, Is.InstanceOf<EndOfStreamException>().Or.InstanceOf<SocketException>());
    }
}
