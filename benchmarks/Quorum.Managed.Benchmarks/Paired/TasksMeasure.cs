using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;

namespace Quorum.Managed.Benchmarks.Paired;

// Tasks await GetQuorateAsync on one connection. libquorum cannot be awaited, so it runs in eight threads with a handle
// each. corosync has its default priority.
internal static class TasksMeasure
{
    private const int NativeThreads = 8;

    // The ratios scatter more than those of other measures.
    private const int PairsFactor = 3;

    private static readonly Row[] Rows =
    [
        new(8, CallersTable.Load.None, Goal.None),
        new(64, CallersTable.Load.None, Goal.RatioAtLeast(3)),
        new(1000, CallersTable.Load.None, Goal.RatioAtLeast(3)),
        new(64, CallersTable.Load.Four, Goal.RatioAtLeast(1)),
    ];

    public static IEnumerable<(string Label, string Title)> Titles => Rows.Select(static row => (row.Label, row.Title));

    public static async Task RunAsync(PairedContext context)
    {
        if (Machine.AllowedProcessors() is not [int first, int second, ..])
        {
            context.Skip("it needs two processors");
            return;
        }

        Plan plan = context.Plan;
        int warmUp = (int)plan.WarmUpTime.TotalMilliseconds;
        int time = (int)plan.ThreadTime.TotalMilliseconds / 2;
        foreach (Row row in Rows)
        {
            if (await context.GetDaemonAsync(DaemonPriority.RealTime) is not { } node)
            {
                return;
            }

            string[] child =
                ChildCommands.Command("tasks", row.Tasks, PairsFactor * plan.Pairs, warmUp, time, node.Pid);
            await SchedulingMeasure.RunBesideAsync(
                node, row.Beside, [first, second], child, [context.Add(row.Title, "calls/s", row.Goal)]);
        }
    }

    // Runs in a child process. Prints one line for each pair.
    public static async Task PrintPairsAsync(int tasks, int pairs, TimeSpan warmUp, TimeSpan time, int daemonPid)
    {
        using Callers threads = new(NativeThreads, time, daemonPid);
        using QuorumConnection connection = await QuorumConnection.ConnectAsync();
        List<string> lines = [];
        foreach (int pair in WarmUp.ThenPairs(warmUp, pairs))
        {
            double native = threads.RunNative().CallsPerSecond;
            double managed = await CallsPerSecondAsync(connection, tasks, time);
            if (pair >= 0)
            {
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"{native} {managed}"));
            }
        }

        // Only now, because each line wakes the process that reads it.
        lines.ForEach(Console.WriteLine);
    }

    private static async Task<double> CallsPerSecondAsync(QuorumConnection connection, int tasks, TimeSpan time)
    {
        long begin = Stopwatch.GetTimestamp();
        long[] calls = await Task.WhenAll(Enumerable.Range(0, tasks).Select(_ => Task.Run(CallAsync)));
        return calls.Sum() / Stopwatch.GetElapsedTime(begin).TotalSeconds;

        async Task<long> CallAsync()
        {
            long count = 0;
            for (; Stopwatch.GetElapsedTime(begin) < time; count++)
            {
                _ = await connection.GetQuorateAsync();

                // Otherwise the first tasks would keep the pool's threads, as the requests of a server do not.
                await Task.Yield();
            }

            return count;
        }
    }

    private sealed record Row(int Tasks, CallersTable.Load Beside, Goal Goal)
    {
        public string Label =>
            string.Create(CultureInfo.InvariantCulture, $"calls a second, {Tasks:N0} tasks{Beside.Text}");

        public string Title => $"{Label} (native: {NativeThreads} threads)";
    }
}
