using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Native and managed alternate run by run, so that a disturbance of the machine disturbs both.
internal static class PairedCommand
{
    private static readonly (string Name, Func<PairedContext, Task> Run)[] Measures =
    [
        ("round-trip-shared-memory", context => RoundTripMeasure.RunAsync(context, ClusterIpc.SharedMemory)),
        ("round-trip-socket", context => RoundTripMeasure.RunAsync(context, ClusterIpc.Socket)),
        ("round-trip-busy", SchedulingMeasure.BesideBusyProcessAsync),
        ("round-trip-real-time", SchedulingMeasure.WithRealTimeDaemonAsync),
        ("pinned-shared-memory", context => SchedulingMeasure.OnOneProcessorAsync(context, ClusterIpc.SharedMemory)),
        ("pinned-socket", context => SchedulingMeasure.OnOneProcessorAsync(context, ClusterIpc.Socket)),
        ("cold-shared-memory", context => ColdMeasure.RunAsync(context, ClusterIpc.SharedMemory)),
        ("cold-socket", context => ColdMeasure.RunAsync(context, ClusterIpc.Socket)),
        ("wait", WaitMeasure.RunAsync),
        ("callers-threads", ThreadsMeasure.RunAsync),
        ("callers-busy", SchedulingMeasure.ThreadsBesideBusyProcessesAsync),
        ("awaited-tasks", TasksMeasure.RunAsync),
        ("awaited-backlog", BacklogMeasure.RunAsync),
        ("connect-shared-memory", context => ConnectMeasure.RunAsync(context, ClusterIpc.SharedMemory)),
        ("connect-socket", context => ConnectMeasure.RunAsync(context, ClusterIpc.Socket)),
        ("first-answer", FirstAnswerMeasure.RunAsync),
        ("memory", MemoryMeasure.RunAsync),
        ("monitors", MonitorsMeasure.RunAsync),
        ("restart", RestartMeasure.RunAsync),
        ("leases", LeaseMeasure.RunAsync),
        ("loss", LossMeasure.RunAsync),
        ("simulator", SimulatorMeasure.RunAsync),
        ("services-shared-memory", context => ServicesMeasure.RunAsync(context, ClusterIpc.SharedMemory)),
        ("services-socket", context => ServicesMeasure.RunAsync(context, ClusterIpc.Socket)),
        ("groups-shared-memory", context => GroupMeasure.RunAsync(context, ClusterIpc.SharedMemory)),
        ("groups-socket", context => GroupMeasure.RunAsync(context, ClusterIpc.Socket)),
        ("allocations", AllocationMeasure.RunAsync),
        ("event-drain", EventDrainMeasure.RunAsync),
        ("event-latency", EventLatencyMeasure.RunAsync),
        ("start-up", StartUpMeasure.RunAsync),
        ("exec", ExecMeasure.RunAsync),
        ("libquorum", LibquorumMeasure.RunAsync),
    ];

    public static async Task<int> RunAsync(string[] args)
    {
        Plan plan = Plan.Full;
        string? folder = null;
        string? only = null;
        bool renewsPage = false;
        for (int i = 0; i < args.Length; i++)
        {
            switch (args[i])
            {
                case "--quick":
                    plan = Plan.Quick;
                    break;
                case "--dry":
                    plan = Plan.Dry;
                    break;
                case "--page":
                    renewsPage = true;
                    break;
                case "--out" when i + 1 < args.Length:
                    folder = args[++i];
                    break;
                case "--only" when i + 1 < args.Length:
                    only = args[++i];
                    break;
                default:
                    await Console.Error.WriteLineAsync($"paired: not understood: {args[i]}");
                    return 64;
            }
        }

        if (renewsPage && plan != Plan.Full)
        {
            await Console.Error.WriteLineAsync("paired: --page needs the full size, without --quick.");
            return 64;
        }

        if (only is not null && !Measures.Any(measure => IsChosen(measure.Name, only)))
        {
            string names = string.Join(", ", Measures.Select(static measure => measure.Name));
            await Console.Error.WriteLineAsync($"paired: no measure has '{only}' in its name. There are: {names}");
            return 64;
        }

        if (BenchCluster.WhyNot is { } reason)
        {
            Progress.Say($"skipped: native and managed cannot be compared here: {reason}");
            return renewsPage ? 1 : 0;
        }

        folder ??= Path.Combine(Repository.Root, "artifacts", "benchmarks");
        BenchCluster.IsShared = plan == Plan.Dry;
        PairedContext context = new(plan);
        Machine machine = Machine.Read();
        int failed = await RunAsync(context, only);
        await BenchCluster.DisposeAllAsync();
        Report.Write(context, machine, folder, string.Join(' ', ["paired", .. args]));
        Progress.Say($"written: {Path.Combine(folder, Report.FileName)}");
        Page page = new(context);
        List<string> renewed = page.Renew(machine, renewsPage ? Repository.Root : Path.Combine(folder, "pages"));
        if (renewsPage)
        {
            if (renewed.Count == 0)
            {
                Progress.Say("no table was renewed, because each has rows that this run has not measured");
                return 1;
            }

            Progress.Say($"renewed tables: {string.Join(", ", renewed)}");
        }

        // If nothing was skipped, a row without a figure names a series that no longer exists.
        string[] missing = [.. page.Missing];
        if (missing.Length > 0 && only is null && (renewsPage || context.Skipped.Count == 0))
        {
            Progress.Say($"the pages have rows that were not measured: {string.Join("; ", missing)}");
            return 1;
        }

        return failed == 0 ? 0 : 1;
    }

    private static async Task<int> RunAsync(PairedContext context, string? only)
    {
        int failed = 0;
        foreach ((string name, Func<PairedContext, Task> run) in Measures)
        {
            if (only is not null && !IsChosen(name, only))
            {
                continue;
            }

            context.Measure = name;
            if (name.EndsWith("socket", StringComparison.Ordinal)
                && !BenchCluster.Transports.Contains(ClusterIpc.Socket))
            {
                context.Skip("this build has no socket transport");
                continue;
            }

            Progress.Say(name);
            try
            {
                await run(context);
            }
            catch (Exception e)
            {
                // The other measures still run. The exit code reports the failure.
                failed++;
                context.Skip($"failed: {e.Message}");
                Progress.Say($"{name} failed: {e}");
            }
        }

        return failed;
    }

    private static bool IsChosen(string name, string only) =>
        only.Split(',').Any(text => name.Contains(text, StringComparison.OrdinalIgnoreCase));
}
