using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// How long it takes to cancel many running calls of a leader whose node is cut off. Each run has a new process, because
// a real loss also finds this code cold.
internal static class LossMeasure
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private static readonly (int Calls, Goal Goal)[] Rows =
    [
        (1000, Goal.ManagedAtMost(100, "<= 100 ms")),
        (10_000, Goal.ManagedAtMost(500, "<= 500 ms")),
    ];

    public static IEnumerable<(string Label, string Title)> Titles =>
        Rows.Select(row => ($"from the first cancellation to the last, {row.Calls:N0} calls", TitleOf(row.Calls)));

    public static async Task RunAsync(PairedContext context)
    {
        await BenchCluster.DisposeAllAsync();
        foreach ((int calls, Goal goal) in Rows)
        {
            Series series = context.Add(TitleOf(calls), "ms", goal);
            for (int run = 0; run < context.Plan.ExecStarts; run++)
            {
                series.Add(double.NaN, await MeasureAsync(context.Plan == Plan.Dry ? 10 : calls));
            }
        }
    }

    // The child process. It prints a line when all work runs, and then the milliseconds that the cancellations took.
    public static async Task LeadAsync(int calls)
    {
        await using LeaderElection election = new("benchmark-loss", new() { ExitDelay = Timeout.InfiniteTimeSpan });
        long[] cancelledAt = new long[calls];
        int started = 0;
        await Task.WhenAll(Enumerable.Range(0, calls).Select(
            call => election.RunWhileLeaderAsync((_, lost) => WorkAsync(call, lost), new() { Restart = false })));
        TimeSpan time = Stopwatch.GetElapsedTime(cancelledAt.Min(), cancelledAt.Max());
        Console.WriteLine(time.TotalMilliseconds.ToString(CultureInfo.InvariantCulture));

        async Task WorkAsync(int call, CancellationToken lost)
        {
            // The callback that was registered last runs first.
            Task waiting = Task.Delay(Timeout.Infinite, lost);
            _ = lost.Register(() => cancelledAt[call] = Stopwatch.GetTimestamp());
            if (Interlocked.Increment(ref started) == calls)
            {
                Console.WriteLine("working");
            }

            await waiting;
        }
    }

    private static string TitleOf(int calls) => $"loss: from the first of {calls} cancellations to the last";

    private static async Task<double> MeasureAsync(int calls)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 3, DefaultTiming = true, Realtime = false, PrivateSharedMemory = true });
        await using NodeProcess child = cluster.Node(1).Start(ChildCommands.Command("loss", calls));
        _ = await ReadAsync(child);
        await cluster.PartitionAsync("1", "2 3");
        return double.Parse(await ReadAsync(child), CultureInfo.InvariantCulture);
    }

    private static async Task<string> ReadAsync(NodeProcess child) =>
        await child.ReadLineAsync(Bound) ?? throw new InvalidOperationException($"The client has ended: {child.Error}");
}
