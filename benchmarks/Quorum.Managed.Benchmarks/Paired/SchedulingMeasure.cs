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

        // The loop ends by itself if this process is killed.
        await using NodeProcess busy = node.Start(
            "taskset", "-c", Text(first), "sh", "-c", "while kill -0 $0; do :; done", Text(Environment.ProcessId));
        await CompareAsync(context, node, "one of two processors is busy", Goal.AsFast, [first, second]);
    }

    // corosync's default. The kernel wakes such a process where it ran last, even if the client runs there now.
    public static async Task WithRealTimeDaemonAsync(PairedContext context)
    {
        CorosyncNode node = await BenchCluster.GetAsync();
        if (await node.RunAsync("chrt", "--rr", "-p", "99", Text(node.Pid)) is { ExitCode: not 0 } refused)
        {
            context.Skip(refused.Error.Trim());
            return;
        }

        try
        {
            await CompareAsync(context, node, "real-time daemon", Goal.AsFast, Machine.AllowedProcessors());
        }
        finally
        {
            await RunAsync(node, "chrt", "--other", "-p", "0", Text(node.Pid));
        }
    }

    private static async Task CompareAsync(
        PairedContext context, CorosyncNode node, string title, Goal goal, int[] processors)
    {
        Series p50 = context.Add($"{title}, p50", "us", goal);
        Series p99 = context.Add($"{title}, p99", "us", Goal.None);
        await PinAsync(node, processors);
        try
        {
            // This needs its own process, because the runtime counts the processors only when a process starts. With
            // one processor, it waits longer before it optimises.
            Plan plan = context.Plan;
            int warmUp = (int)plan.WarmUpTime.TotalMilliseconds * (processors.Length == 1 ? 3 : 1);
            string[] child = ChildCommands.Command("round-trip", plan.LoopPairs, warmUp, plan.LoopCalls, node.Pid);
            string output = await RunAsync(node, ["taskset", "-c", Text(processors), .. child]);
            foreach (string line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                double[] figures =
                    [.. line.Split(' ').Select(figure => double.Parse(figure, CultureInfo.InvariantCulture))];
                p50.Add(figures[0], figures[1]);
                p99.Add(figures[2], figures[3]);
            }
        }
        finally
        {
            await PinAsync(node, Machine.AllowedProcessors());
        }
    }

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
