using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// getquorate back to back, where client and daemon cannot count on a processor each. Spinning gains nothing while they
// share one.
internal static class SchedulingMeasure
{
    // As in a container that has one processor. Neither end runs while the other does.
    public static async Task OnOneProcessorAsync(PairedContext context, ClusterIpc transport)
    {
        CorosyncNode node = await BenchCluster.GetAsync(transport);
        string title = $"both ends on one processor, {PairedContext.Name(transport)}";
        await CompareAsync(context, node, title, Goal.RatioAtMost(1), Machine.AllowedProcessors()[..1]);
    }

    public static async Task BesideBusyProcessAsync(PairedContext context)
    {
        if (Machine.AllowedProcessors() is not [int first, int second, ..])
        {
            context.Skip("it needs two processors");
            return;
        }

        CorosyncNode node = await BenchCluster.GetAsync();
        await using NodeProcess busy = StartBusyProcess(node, first);
        await CompareAsync(context, node, "one of two processors is busy", Goal.AsFast, [first, second]);
    }

    // The threads, the daemon and the busy processes share two processors, however many the machine has.
    public static async Task ThreadsBesideBusyProcessesAsync(PairedContext context)
    {
        if (Machine.AllowedProcessors() is not [int first, int second, ..])
        {
            context.Skip("it needs two processors");
            return;
        }

        const int Threads = 8;
        Plan plan = context.Plan;
        int warmUp = (int)plan.WarmUpTime.TotalMilliseconds;
        int time = (int)plan.ThreadTime.TotalMilliseconds;
        foreach (DaemonPriority priority in DaemonPriority.All)
        {
            await MeasureAsync(priority, CallersTable.Load.One);
            await MeasureAsync(priority, CallersTable.Load.Four);
            await MeasureAsync(priority, CallersTable.Load.Sixteen);
        }

        async Task MeasureAsync(DaemonPriority priority, CallersTable.Load load)
        {
            if (await context.GetDaemonAsync(priority) is not { } node)
            {
                return;
            }

            string situation = CallersTable.Situation(priority, Threads, load);
            Series[] series = ThreadsMeasure.AddSeries(context, situation, Goal.None, Goal.None);
            string[] child = ChildCommands.Command("threads", Threads, plan.Pairs, warmUp, time, node.Pid);
            await RunBesideAsync(node, load, [first, second], child, series);
        }
    }

    // Runs a child that prints pairs, while busy processes share its processors.
    public static async Task RunBesideAsync(
        CorosyncNode node, CallersTable.Load load, int[] processors, string[] child, Series[] series)
    {
        NodeProcess[] busy = [.. Enumerable.Range(0, load.Processes).Select(_ => StartBusyProcess(node, processors))];
        try
        {
            await RunPinnedAsync(node, processors, child, series);
        }
        finally
        {
            await Task.WhenAll(busy.Select(static process => process.DisposeAsync().AsTask()));
        }
    }

    // corosync's default. The kernel wakes such a process where it ran last, even if the client runs there now.
    public static async Task WithRealTimeDaemonAsync(PairedContext context)
    {
        if (await context.GetDaemonAsync(DaemonPriority.RealTime) is { } node)
        {
            await CompareAsync(context, node, "real-time daemon", Goal.AsFast, Machine.AllowedProcessors());
        }
    }

    private static async Task CompareAsync(
        PairedContext context, CorosyncNode node, string title, Goal goal, int[] processors)
    {
        Series p50 = context.Add($"{title}, p50", "us", goal);
        Series p99 = context.Add($"{title}, p99", "us", Goal.None);

        // With one processor, the runtime waits longer before it optimises.
        Plan plan = context.Plan;
        int warmUp = (int)plan.WarmUpTime.TotalMilliseconds * (processors.Length == 1 ? 3 : 1);
        string[] child = ChildCommands.Command("round-trip", plan.LoopPairs, warmUp, plan.LoopCalls, node.Pid);
        await RunPinnedAsync(node, processors, child, [p50, p99]);
    }

    // The client needs its own process, because the runtime counts the processors only when a process starts. Each line
    // that the child prints has a pair for each series.
    private static async Task RunPinnedAsync(CorosyncNode node, int[] processors, string[] child, Series[] series)
    {
        await PinAsync(node, processors);
        try
        {
            string output = await RunAsync(node, ["taskset", "-c", Text(processors), .. child]);
            foreach (string line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                double[] figures =
                    [.. line.Split(' ').Select(figure => double.Parse(figure, CultureInfo.InvariantCulture))];
                for (int i = 0; i < series.Length; i++)
                {
                    series[i].Add(figures[2 * i], figures[(2 * i) + 1]);
                }
            }
        }
        finally
        {
            await PinAsync(node, Machine.AllowedProcessors());
        }
    }

    // The loop ends by itself if this process is killed.
    private static NodeProcess StartBusyProcess(CorosyncNode node, params int[] processors) => node.Start(
        "taskset", "-c", Text(processors), "sh", "-c", "while kill -0 $0; do :; done", Text(Environment.ProcessId));

    private static Task<string> PinAsync(CorosyncNode node, int[] processors) =>
        RunAsync(node, "taskset", "-a", "-c", "-p", Text(processors), Text(node.Pid));

    private static async Task<string> RunAsync(CorosyncNode node, params string[] command)
    {
        CommandResult result = await node.RunAsync(command);
        return result.ExitCode == 0
            ? result.Output
            : throw new InvalidOperationException(
                $"{string.Join(' ', command)} ended with {result.ExitCode}: {result.Error}");
    }

    private static string Text(params int[] numbers) => string.Join(',', numbers);
}
