using System.Globalization;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

/// <summary>
/// A client of a daemon that lies in every field and at every step, on real sockets and files: connecting, requests,
/// events, and the monitor.
/// </summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
[NonParallelizable]
[Category(Lane.Slow)]
public sealed class HostileServerTests(IpcConnectionType transport)
{
    private const int RoundsOfASeed = 150;
    private const int MonitorRounds = 40;
    private const long MostAllocated = 4 << 20;
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    [Test]
    public async Task Daemon_that_lies_gets_nothing_but_the_documented_exceptions_and_leaks_nothing()
    {
        _ = Run(seed: 0, count: 50); // what the runtime opens at first use
        HeldResources before = HeldResources.Take();
        foreach (int seed in Rounds.Seeds)
        {
            (int well, Dictionary<string, int> failures) = Run(seed, RoundsOfASeed * Rounds.Factor);
            await TestContext.Out.WriteLineAsync(
                $"{transport}, seed {seed}: {well} rounds ended well; "
                + string.Join(", ", failures.Select(static entry => $"{entry.Key} {entry.Value}")));
            Assert.That(well, Is.Positive, "every round failed, so the honest steps are missing");
            Assert.That(failures, Is.Not.Empty, "no round failed, so the lies are missing");
        }

        await HeldResources.NothingSinceAsync(before);
    }

    [Test]
    public async Task Monitor_of_a_daemon_that_lies_goes_on_and_says_Unknown_or_what_it_was_told()
    {
        foreach (int seed in Rounds.Seeds)
        {
            using HostileDaemon daemon = new(transport == IpcConnectionType.SharedMemory);
            daemon.Choose(seed);
            await using (QuorumMonitor monitor = new(new QuorumMonitorOptions
            {
                Connection = OptionsOf(daemon),
                ReconnectDelay = TimeSpan.FromMilliseconds(1),
                ReconnectMaxDelay = TimeSpan.FromMilliseconds(2),
            }))
            {
                monitor.Start();
                int rounds = MonitorRounds * Rounds.Factor;
                await Wait.UntilAsync(
                    () => daemon.Connections >= rounds || daemon.Failure is not null,
                    "the monitor's next attempts",
                    Wait.Bound * Rounds.Factor);
                TestContext.Out.WriteLine($"{transport}, seed {seed}: {daemon.Connections} connections of the monitor");
            }

            Assert.That(daemon.Failure, Is.Null);
        }
    }

    private static QuorumConnectionOptions OptionsOf(HostileDaemon daemon) => new()
    {
        Endpoint = QuorumEndpoint.Parse("abstract:" + daemon.Name),
        ConnectTimeout = Short,
        RequestTimeout = Short,
        Callbacks = new QuorumCallbacks
        {
            QuorumChanged = static (_, _) => { },
            NodeListChanged = static (_, _) => { },
        },
    };

    private (int Well, Dictionary<string, int> Failures) Run(int seed, int count)
    {
        using HostileDaemon daemon = new(transport == IpcConnectionType.SharedMemory);
        int well = 0;
        Dictionary<string, int> failures = new(StringComparer.Ordinal);
        for (int round = 0; round < count; round++)
        {
            int chosen = Rounds.SeedOf(seed, round);
            daemon.Choose(chosen);
            if (Try(daemon, new Random(chosen), $"{seed}/{round}") is { } failure)
            {
                failures[failure] = failures.GetValueOrDefault(failure) + 1;
            }
            else
            {
                well++;
            }
        }

        Assert.That(daemon.Failure, Is.Null);
        return (well, failures);
    }

    // One connection with some operations. Returns the stage of the failure, or null.
    private static string? Try(HostileDaemon daemon, Random random, string round)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            using QuorumConnection connection = QuorumConnection.Connect(OptionsOf(daemon));
            for (int left = random.Next(1, 5); left > 0; left--)
            {
                switch (random.Next(5))
                {
                    case 0:
                        _ = connection.GetQuorate();
                        break;
                    case 1:
                        connection.TrackStart(TrackFlags.Changes);
                        break;
                    case 2:
                        connection.TrackStop();
                        break;
                    case 3:
                        connection.Dispatch(DispatchFlags.Blocking); // until the daemon ends the connection
                        break;
                    default:
                        connection.Dispatch(DispatchFlags.OneNonBlocking);
                        break;
                }
            }

            return null;
        }
        catch (QuorumException e)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{e.Stage}");
        }
        finally
        {
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.That(allocated, Is.LessThan(MostAllocated), round);
        }
    }
}
