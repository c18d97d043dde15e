using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

public sealed class EventTests : SimulatedFixture
{
    // The gateway notices its pause only at the end, but its answers have expired long before.
    [Test]
    public async Task Pause_of_the_gateway_is_dated_at_the_expiry_of_its_last_answer()
    {
        const int stop = 19;
        const int resume = 18;
        TimeSpan staleness = TimeSpan.FromSeconds(2);
        await using GatewayProcess gateway = await StartLiveAsync("--max-staleness", "2s");
        await gateway.UntilChangeAsync(static change => change.GetProperty("state").ValueEquals("quorate"), "quorum");
        gateway.Process.Signal(stop);
        await Wait.UntilAsync(() => gateway.IsSuspended, "the pause");
        DateTimeOffset resumed = DateTimeOffset.UtcNow + (2 * staleness);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > resumed, "the expiry");
        gateway.Process.Signal(resume);

        GatewayAnswer status = await gateway.UntilChangeAsync(
            change => change.GetProperty("state").ValueEquals("quorate") && TimeOf(change) > resumed, "the return");
        JsonElement duringPause = status.Json.GetProperty("changes").EnumerateArray()
            .First(change => TimeOf(change) < resumed);
        Assert.That(duringPause.GetProperty("state").GetString(), Is.EqualTo("unknown"), status.Body);

        static DateTimeOffset TimeOf(JsonElement change) => change.GetProperty("time").GetDateTimeOffset();
    }

    private const int Changes = 10_000;
    private const int Readers = 50;

    private static readonly byte[] Request = Encoding.ASCII.GetBytes("GET /events HTTP/1.1\r\nHost: x\r\n\r\n");

    [Test]
    public async Task State_comes_at_once_then_changes_and_heartbeats()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        await using IAsyncEnumerator<(string Name, JsonElement Data)> events =
            gateway.EventsAsync().GetAsyncEnumerator();
        Assert.That(await Wait.ForAsync(events.MoveNextAsync().AsTask()), Is.True);
        Assert.That(events.Current.Name, Is.EqualTo("status"));
        Assert.That(events.Current.Data.TryGetProperty("nodes", out _), Is.True);

        // On a busy machine the state can be unknown in between.
        await UntilAsync(() => State() == "quorate");
        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync(() => events.Current.Name == "status" && State() == "inquorate");
        Simulator.Cluster.Heal();
        await UntilAsync(() => events.Current.Name == "status" && State() == "quorate");
        await UntilAsync(() => events.Current.Name == "heartbeat" && State() == "quorate");

        string? State() => events.Current.Data.GetProperty("state").GetString();

        async Task UntilAsync(Func<bool> condition)
        {
            // Heartbeats come all the time, so that no single wait would be too long.
            using CancellationTokenSource limit = new(Wait.Bound);
            while (!condition())
            {
                Assert.That(limit.IsCancellationRequested, Is.False, "the event did not come");
                Assert.That(await Wait.ForAsync(events.MoveNextAsync().AsTask()), Is.True, "the stream ended");
            }
        }
    }

    // The readers would be owed more than a gigabyte.
    [Test]
    [Category(Lane.Rare)]
    public async Task Readers_that_do_not_read_cost_no_memory_and_get_the_newest()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        List<Stream> readers = [];
        try
        {
            for (int i = 0; i < Readers; i++)
            {
                readers.Add(await gateway.ConnectAsync(receiveBuffer: 4096));
                await readers[^1].WriteAsync(Request);
            }

            long before = gateway.ResidentBytes;
            string? ring = null;
            bool hasSkipped = false;
            // A busy gateway publishes few of the changes. Then the kernel holds them all, and more must come.
            for (int i = 0; i < Readers && !hasSkipped; i++)
            {
                ring = await ChangeAsync(gateway, ring);
                long grown = gateway.ResidentBytes - before;
                TestContext.Out.WriteLine($"{before} bytes, and {grown} more after the changes");
                Assert.That(grown, Is.LessThan(200_000_000));

                // What the kernel holds comes first, and then the newest. Its number says how many were published.
                long[] ids = await ReadUntilAsync(readers[i], ring);
                TestContext.Out.WriteLine($"{ids.Length} of {ids[^1] - ids[0] + 1} events for {Changes} changes");
                Assert.That(ids, Is.Ordered.And.Unique);
                hasSkipped = ids.Length < ids[^1] - ids[0] + 1;
            }

            Assert.That(hasSkipped, "a slow reader skips");
        }
        finally
        {
            readers.ForEach(static reader => reader.Dispose());
        }
    }

    // The stream never ends, so the requests behind it wait. Only the sender has a buffer at a socket file.
    [Test]
    public async Task Requests_that_wait_for_their_turn_stay_with_the_client()
    {
        string address = "unix:" + Path.Combine(Folder, "socket");
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [GatewayProcess.Program, "--listen", address, "--endpoint", Simulator.Endpoint]));
        await using NetworkStream stream = (NetworkStream)await gateway.ConnectAsync();
        stream.Socket.SendBufferSize = 4096;
        byte[] requests = [.. Enumerable.Repeat(Request, 128 * 1024 / Request.Length).SelectMany(static each => each)];
        using CancellationTokenSource stop = new();
        Task sending = stream.WriteAsync(requests, stop.Token).AsTask();
        using StreamReader reader = new(stream);
        string? line;
        do
        {
            line = await Wait.ForAsync(reader.ReadLineAsync());
        }
        while (line is not (null or "event: heartbeat"));

        await stop.CancelAsync();
        Assert.That(() => sending, Throws.InstanceOf<OperationCanceledException>(), "the gateway has taken them all");
    }

    [Test]
    public async Task Thousand_idle_connections_hold_up_nobody()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        List<Stream> idle = [];
        try
        {
            for (int i = 0; i < 1000; i++)
            {
                idle.Add(await gateway.ConnectAsync());
            }

            Assert.That((await gateway.GetAsync("/readyz")).Code, Is.EqualTo(200));
            Assert.That((await gateway.GetAsync("/livez")).Code, Is.EqualTo(200));
            // One that wakes up is served.
            await idle[500].WriteAsync(Encoding.ASCII.GetBytes("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"));
            using StreamReader reader = new(idle[500]);
            Assert.That(await Wait.ForAsync(reader.ReadLineAsync()), Is.EqualTo("HTTP/1.1 200 OK"));
        }
        finally
        {
            idle.ForEach(static stream => stream.Dispose());
        }
    }

    // The daemon sees one client, whoever asks the gateway.
    [Test]
    public async Task Readers_are_no_clients_of_the_daemon()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        int connections = Simulator.ConnectionCount;
        List<Stream> readers = [];
        try
        {
            for (int i = 0; i < 100; i++)
            {
                readers.Add(await gateway.ConnectAsync());
                await readers[^1].WriteAsync(Request);
                await gateway.GetAsync("/readyz");
            }

            Assert.That(Simulator.ConnectionCount, Is.EqualTo(connections));
        }
        finally
        {
            readers.ForEach(static reader => reader.Dispose());
        }
    }

    [Test]
    public async Task End_of_the_gateway_ends_the_stream()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        await using Stream stream = await gateway.ConnectAsync();
        await stream.WriteAsync(Request);
        using StreamReader reader = new(stream);
        Assert.That(await Wait.ForAsync(reader.ReadLineAsync()), Is.EqualTo("HTTP/1.1 200 OK"));
        gateway.Process.Signal(NodeProcess.Terminate);
        string rest = await Wait.ForAsync(reader.ReadToEndAsync());
        Assert.That(rest, Does.EndWith("\r\n0\r\n\r\n"), "the end of the chunks");
        Assert.That(gateway.Process.Error, Does.Not.Contain("fail:").And.Not.Contain("crit:"));
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero);
    }

    // Many changes. Returns the last ring, when the gateway has seen it.
    private async Task<string> ChangeAsync(GatewayProcess gateway, string? lastRing)
    {
        for (int i = 0; i < Changes / 2; i++)
        {
            Simulator.Cluster.Partition([1], [2, 3]);
            Simulator.Cluster.Heal();
        }

        Simulator.Cluster.Partition([1, 3], [2]);
        GatewayAnswer answer = await gateway.GetUntilAsync(
            "/status",
            answer => answer.Json.GetProperty("members").GetRawText() == "[1,3]" && answer.Text("ringId") != lastRing,
            "the last change");
        return answer.Text("ringId")!;
    }

    // The numbers of the events up to that of a ring.
    private static async Task<long[]> ReadUntilAsync(Stream stream, string ring)
    {
        using StreamReader reader = new(stream);
        List<long> ids = [];
        using CancellationTokenSource limit = new(Wait.Bound + Wait.Bound);
        for (string line = ""; !line.Contains($"\"ringId\":\"{ring}\"", StringComparison.Ordinal);)
        {
            Assert.That(limit.IsCancellationRequested, Is.False, "the newest did not come");
            line = await Wait.ForAsync(reader.ReadLineAsync()) ?? throw new EndOfStreamException("without the newest");
            if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                ids.Add(long.Parse(line[4..], CultureInfo.InvariantCulture));
            }
        }

        return [.. ids];
    }
}
