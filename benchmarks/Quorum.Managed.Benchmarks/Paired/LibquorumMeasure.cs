using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Runs one C program, and corosync's own tool, with corosync's libquorum and with the one from deploy/libquorum.sh.
internal sealed class LibquorumMeasure(PairedContext context)
{
    private const string SearchPath = "LD_LIBRARY_PATH";
    private static readonly string Folder = Path.Combine(Repository.Root, "artifacts/libquorum");
    private static readonly string Program = Path.Combine(Repository.Root, "artifacts/libquorum-measure");

    public static async Task RunAsync(PairedContext context)
    {
        if (!File.Exists(Path.Combine(Folder, "libquorum.so.5")) || !File.Exists(Program))
        {
            context.Skip("benchmarks/run.sh has not built libquorum.so.5 and its program");
            return;
        }

        await new LibquorumMeasure(context).RunAsync(context.Plan);
    }

    private static (T Native, T Ours) WithBoth<T>(CorosyncNode node, Func<T> run) => node.Network.Run(() =>
    {
        T native = run();
        Environment.SetEnvironmentVariable(SearchPath, Folder);
        try
        {
            return (native, run());
        }
        finally
        {
            Environment.SetEnvironmentVariable(SearchPath, null);
        }
    });

    private static double Figure(string what, int count)
    {
        string output = ProcessFigures.Output(Program, what, count.ToString(CultureInfo.InvariantCulture));
        return output.Length > 0
            ? double.Parse(output, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"{Program} {what} failed");
    }

    private static double TimeOfTool() => Spawner.Run("corosync-quorumtool", "-s") is { ExitCode: 0 } usage
        ? usage.Wall.TotalMilliseconds
        : throw new InvalidOperationException("corosync-quorumtool -s failed");

    private async Task RunAsync(Plan plan)
    {
        CorosyncNode node = await BenchCluster.GetAsync();
        Add(node, "call, shared memory", "us", Goal.RatioAtMost(0.5), () => Figure("calls", plan.Calls));
        Add(node, "call after a pause", "us", Goal.AsFast, () => Figure("pauses", (plan.ColdCalls / 2) + 1));

        node = await BenchCluster.GetAsync();
        int milliseconds = (int)plan.ThreadTime.TotalMilliseconds / 2;
        Add(node, "8 threads, a handle each", "calls/s", Goal.RatioAtLeast(1), () => Figure("threads", milliseconds));

        node = await BenchCluster.GetAsync();
        Add(node, "corosync-quorumtool -s", "ms", Goal.AsFast, TimeOfTool, plan.Starts * 2);

        node = await BenchCluster.GetAsync();
        Goal little = new("<= 2 MB more", static (ours, ratio) => ours - (ours / ratio) <= 2 << 20);
        Add(node, "resident memory", "B", little, static () => Figure("memory", 1), plan.MemoryPairs);
        Add(node, "connect", "ms", Goal.RatioAtMost(0.25), () => Figure("connects", plan.Connects));

        if (BenchCluster.Transports.Contains(ClusterIpc.Socket))
        {
            node = await BenchCluster.GetAsync(ClusterIpc.Socket);
            Add(node, "call, socket", "us", Goal.RatioAtMost(1), () => Figure("calls", plan.Calls));
        }
    }

    private void Add(CorosyncNode node, string title, string unit, Goal goal, Func<double> measure, int? pairs = null)
    {
        Series series = context.Add($"libquorum.so.5: {title}", unit, goal);
        for (int i = 0; i < (pairs ?? context.Plan.Pairs); i++)
        {
            (double native, double ours) = WithBoth(node, measure);
            series.Add(native, ours);
        }
    }
}
