using System.Diagnostics;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// Connections made and ended in every way, again and again: nothing may be left.
/// </summary>
[NonParallelizable]
[Category(Lane.Slow)]
public sealed class SoakTests
{
    // Each cycle has this many calls that race with the end of their connection.
    private const int Calls = 10;

    private static readonly int Cycles = Rounds.Count(300, inLongRun: 50_000);

    private static readonly Func<QuorumConnection, Task>[] Each =
    [
        static connection => Task.FromResult(connection.GetQuorate()),
        static connection => connection.GetQuorateAsync().AsTask(),
        static connection => connection.TrackStartAsync(TrackFlags.Current | TrackFlags.Changes).AsTask(),
        static connection => connection.TrackStopAsync().AsTask(),
        static connection => Task.FromResult(connection.Dispatch(DispatchFlags.All)),
        static connection => FirstNotificationAsync(connection),
        static connection => Task.FromResult(connection.PollHandle),
    ];

    [TestCase(IpcConnectionType.SharedMemory)]
    [TestCase(IpcConnectionType.Socket)]
    public async Task Nothing_is_left_of_connections_that_end_in_every_way(IpcConnectionType transport)
    {
        // What the runtime opens and keeps at first use.
        await RunAsync(transport, 100, new Random(0));
        HeldResources before = HeldResources.Take();
        long memory = GC.GetTotalMemory(forceFullCollection: true);
        int seed = Rounds.Seed;
        long started = Stopwatch.GetTimestamp();
        (int calls, int ended) = await RunAsync(transport, Cycles, new Random(seed));
        await TestContext.Out.WriteLineAsync(
            $"{transport}, seed {seed}: {Cycles} cycles, {calls} calls, of which {ended} were ended by Dispose or by "
                + $"the daemon's death, in {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
        await HeldResources.NothingSinceAsync(before);
        long more = GC.GetTotalMemory(forceFullCollection: true) - memory;
        await TestContext.Out.WriteLineAsync(
            $"{before}, then {HeldResources.Take()}; managed memory {memory >> 10} KB, {more >> 10} KB more");
        Assert.That(more, Is.LessThan(4 << 20));
    }

    [Test]
    public async Task Simulator_does_not_grow_with_each_kill()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(1) });
        long memory = GC.GetTotalMemory(forceFullCollection: true);

        for (int kill = 0; kill < 3000; kill++)
        {
            simulator.Cluster.Kill(1);
            simulator.Cluster.Restart(1);
        }

        await Wait.UntilAsync(
            () => GC.GetTotalMemory(forceFullCollection: true) - memory < 4 << 20, "the release of the closed sockets");
    }

    private static async Task<(int Calls, int Ended)> RunAsync(
        IpcConnectionType transport, int cycles, Random random)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(
            new() { Cluster = new SimulatedCluster(1), Transport = transport });
        QuorumConnectionOptions options = new()
        {
            Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
            AssumeModelV1 = true,
            Callbacks = new() { QuorumChanged = static (_, _) => { } },
        };
        int calls = 0;
        int ended = 0;
        for (int cycle = 0; cycle < cycles; cycle++)
        {
            QuorumConnection connection = await QuorumConnection.ConnectAsync(options);
            Task[] racing =
            [
                .. Enumerable.Range(0, Calls).Select(_ => Each[random.Next(Each.Length)]).Select(call => Task.Run(
                    async () =>
                    {
                        try
                        {
                            await call(connection);
                        }
                        catch (Exception e) when (e is ObjectDisposedException or QuorumException)
                        {
                            Interlocked.Increment(ref ended);
                        }
                    })),
            ];
            Thread.SpinWait(random.Next(30_000));
            switch (random.Next(8))
            {
                case 0:
                    simulator.Cluster.Kill(1);
                    await Wait.ForAsync(Task.WhenAll(racing));
                    simulator.Cluster.Restart(1);
                    await connection.DisposeAsync();
                    break;
                case 1:
                    simulator.Cluster.Leave(1);
                    await connection.DisposeAsync();
                    simulator.Cluster.Join(1);
                    break;
                case 2:
                    await Task.WhenAll(Task.Run(connection.Dispose), Task.Run(connection.Dispose));
                    break;
                default:
                    connection.Dispose();
                    break;
            }

            await Wait.ForAsync(Task.WhenAll(racing));
            calls += Calls;
        }

        return (calls, ended);
    }

    private static async Task FirstNotificationAsync(QuorumConnection connection)
    {
        await foreach (QuorumNotification _ in connection.ReadNotificationsAsync())
        {
            return;
        }
    }
}
