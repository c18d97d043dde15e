using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Leased monitors on three nodes at corosync's default timing. libquorum has no leases, so nothing is compared.
internal static class LeaseMeasure
{
    private const int Stop = 19;
    private const int Continue = 18;
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private static readonly (string Title, string Unit, Goal Goal)[] Rows =
    [
        ("time to the first lease", "s", Goal.None),
        ("requests of one monitor a second", "/s", Goal.ManagedAtMost(12, "<= 12")),
        ("processor time of its process a second", "ms", Goal.None),
        ("least time left of a healthy lease", "s", new Goal(">= 2.6 s", static (left, _) => left >= 2.6)),
        ("time without a lease after the process has paused for 1 s", "ms", Goal.ManagedAtMost(0, "0")),
        ("time without a lease after the process has paused for 2 s", "ms", Goal.ManagedAtMost(0, "0")),
        ("processor time of a daemon a second, with ten leased processes on each node", "ms",
            Goal.ManagedAtMost(20, "<= 20 ms")),
        ("time without a lease when another node dies", "s", Goal.None),
    ];

    public static IEnumerable<(string Label, string Title)> Titles =>
        Rows.Select(row => (row.Title, TitleOf(row.Title)));

    public static async Task RunAsync(PairedContext context)
    {
        await BenchCluster.DisposeAllAsync();
        double[] figures = await MeasureAsync(context.Plan);
        for (int i = 0; i < Rows.Length; i++)
        {
            context.Add(TitleOf(Rows[i].Title), Rows[i].Unit, Rows[i].Goal).Add(double.NaN, figures[i]);
        }
    }

    // The child process. It prints the seconds until its first yes. Then it reads numbers of seconds. It watches its
    // monitor for each, and prints the least time that the lease had left, and the time without a lease.
    public static async Task FollowAsync()
    {
        await using QuorumMonitor monitor = new(new() { Assurance = QuorumAssurance.Leased });
        long start = Stopwatch.GetTimestamp();
        monitor.Start();
        await monitor.WaitForQuorumAsync();
        ManyClients.PrintSecondsSince(start);
        while (Console.ReadLine() is { } line)
        {
            (double least, double without) = (double.MaxValue, 0);
            for (start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start).TotalSeconds < Number(line);)
            {
                TimeSpan? left = monitor.LeaseRemaining;
                long readAt = Stopwatch.GetTimestamp();
                Thread.Sleep(1);
                least = Math.Min(least, left?.TotalSeconds ?? 0);
                without += left is null ? Stopwatch.GetElapsedTime(readAt).TotalSeconds : 0;
            }

            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{least} {without}"));
        }
    }

    private static string TitleOf(string row) => $"leases: {row}";

    // The figures in the order of Rows.
    private static async Task<double[]> MeasureAsync(Plan plan)
    {
        TimeSpan time = plan.MonitorTime * 5;
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true, Realtime = false });
        CorosyncNode node = cluster.Node(1);
        string[] command = ChildCommands.Command("lease");
        await using NodeProcess child = node.Start(command);
        double firstYes = (await ReadAsync(child))[0];

        // Warm-up: the runtime compiles the code again that has become hot.
        await Task.Delay(time * 2);
        double requests = await CountRequestsAsync(node, child.Pid);
        double client = await MeasureCpuAsync(child.Pid, time);
        requests = (await CountRequestsAsync(node, child.Pid) - requests) / time.TotalSeconds;
        double least = (await WatchAsync(child, time / 2, static () => Task.CompletedTask))[0];
        double[] paused = [await PauseAsync(child, 1, plan), await PauseAsync(child, 2, plan)];
        double daemon = await MeasureDaemonAsync(cluster, command, plan == Plan.Dry ? 1 : 10, time);
        double death = (await WatchAsync(child, TimeSpan.FromSeconds(12), () => cluster.KillAsync(3)))[1];
        return [firstYes, requests, client, least, paused[0] * 1000, paused[1] * 1000, daemon, death];
    }

    // The longest of several pauses, which begin at different moments of the lease.
    private static async Task<double> PauseAsync(NodeProcess child, int seconds, Plan plan)
    {
        double longest = 0;
        for (int i = 0; i < plan.ExecStarts; i++)
        {
            double[] figures = await WatchAsync(child, TimeSpan.FromSeconds(seconds + 4.5), async () =>
            {
                await Task.Delay(TimeSpan.FromSeconds(0.5));
                child.Signal(Stop);
                await Task.Delay(TimeSpan.FromSeconds(seconds));
                child.Signal(Continue);
            });
            longest = Math.Max(longest, figures[1]);
        }

        return longest;
    }

    // Node 1 has one process already.
    private static async Task<double> MeasureDaemonAsync(
        CorosyncCluster cluster, string[] command, int processes, TimeSpan time)
    {
        List<NodeProcess> children = [];
        try
        {
            foreach (CorosyncNode node in cluster.Nodes)
            {
                int count = node.Id == 1 ? processes - 1 : processes;
                children.AddRange(Enumerable.Range(0, count).Select(_ => node.Start(command)));
            }

            await Task.WhenAll(children.Select(ReadAsync));
            await Task.Delay(time / 2);
            return await MeasureCpuAsync(cluster.Node(1).Pid, time);
        }
        finally
        {
            foreach (NodeProcess child in children)
            {
                await child.DisposeAsync();
            }
        }
    }

    // Milliseconds a second. Threads that end meanwhile count too, unlike in ProcessFigures.Cpu.
    private static async Task<double> MeasureCpuAsync(int pid, TimeSpan time)
    {
        using Process process = Process.GetProcessById(pid);
        TimeSpan before = process.TotalProcessorTime;
        await Task.Delay(time);
        process.Refresh();
        return (process.TotalProcessorTime - before).TotalMilliseconds / time.TotalSeconds;
    }

    // corosync counts the requests of each connection, in lines like "stats.ipcs.service0.PID.ID.requests (u64) = 7".
    private static async Task<double> CountRequestsAsync(CorosyncNode node, int pid) =>
        (await node.RunAsync("corosync-cmapctl", "-m", "stats", "stats.ipcs.")).Output.Split('\n')
            .Select(static line => line.Split(' '))
            .Where(words => words[0].Split('.') is [_, _, _, var owner, _, "requests"] && Number(owner) == pid)
            .Sum(static words => Number(words[^1]));

    private static async Task<double[]> WatchAsync(NodeProcess child, TimeSpan time, Func<Task> fault)
    {
        await child.WriteLineAsync(time.TotalSeconds.ToString(CultureInfo.InvariantCulture));
        await fault();
        return await ReadAsync(child);
    }

    private static async Task<double[]> ReadAsync(NodeProcess child)
    {
        string line = await child.ReadLineAsync(Bound)
            ?? throw new InvalidOperationException($"The client has ended: {child.Error}");
        return [.. line.Split(' ').Select(Number)];
    }

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
