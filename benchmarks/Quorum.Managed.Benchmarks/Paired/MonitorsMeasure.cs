using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Many monitors in one process, with their default options. The native side has the same number of tracking libquorum
// handles, which ask as often as monitors do. Each run has its own client process and its own daemon.
internal static class MonitorsMeasure
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    public static async Task RunAsync(PairedContext context)
    {
        int count = context.Plan.Monitors;
        Series start = context.Add("many monitors: until all are quorate", "s", Goal.RatioAtMost(1));
        Series growth = context.Add(
            "many monitors: that time, divided by the time of a quarter of them", "", Goal.ManagedAtMost(5, "<= 5"));
        Series client = context.Add("many monitors: client resident memory each", "B", Goal.None);
        Series daemon = context.Add("many monitors: daemon resident memory each", "B", Goal.None);
        Series clientCpu = context.Add("many monitors: client CPU a second", "ms", Goal.RatioAtMost(1.2));
        Series daemonCpu = context.Add("many monitors: daemon CPU a second", "ms", Goal.None);
        for (int pair = 0; pair < context.Plan.MonitorPairs; pair++)
        {
            Figures native = await WatchAsync("native", count, context.Plan.MonitorTime);
            Figures managed = await WatchAsync("managed", count, context.Plan.MonitorTime);
            Figures quarter = await WatchAsync("managed", count / 4, TimeSpan.Zero);
            start.Add(native.Start, managed.Start);
            growth.Add(double.NaN, managed.Start / quarter.Start);
            client.Add(native.Client, managed.Client);
            daemon.Add(native.Daemon, managed.Daemon);
            clientCpu.Add(native.ClientCpu, managed.ClientCpu);
            daemonCpu.Add(native.DaemonCpu, managed.DaemonCpu);
        }
    }

    private static async Task<Figures> WatchAsync(string which, int count, TimeSpan time)
    {
        CorosyncNode node = await BenchCluster.GetAsync();
        await using NodeProcess child =
            node.Start(ChildCommands.Command("watch", which, count, (int)time.TotalMilliseconds));
        await child.ReadUntilAsync(line => line == "ready", Bound);
        long resident = ProcessFigures.ResidentBytes(node.Pid);
        await child.WriteLineAsync("go");
        double start = await NumberAsync(child);
        double client = await NumberAsync(child);
        double daemon = ProcessFigures.ResidentBytes(node.Pid) - resident;

        // Warm-up: the runtime compiles the code again that has become hot. That can last into a second period.
        for (int period = 0; period < 2; period++)
        {
            await child.WriteLineAsync("work");
            _ = await NumberAsync(child);
        }

        TimeSpan cpu = ProcessFigures.Cpu(node.Pid);
        await child.WriteLineAsync("work");
        double clientCpu = await NumberAsync(child) * 1000;
        cpu = ProcessFigures.Cpu(node.Pid) - cpu;
        child.CloseInput();
        await child.WaitAsync(Bound);
        double seconds = time.TotalSeconds;
        return new(start, client / count, daemon / count, clientCpu / seconds, cpu.TotalMilliseconds / seconds);
    }

    private static async Task<double> NumberAsync(NodeProcess child)
    {
        string line = await child.ReadLineAsync(Bound)
            ?? throw new InvalidOperationException($"The client has ended: {child.Error}");
        return double.Parse(line, CultureInfo.InvariantCulture);
    }

    // Seconds until all clients are quorate, bytes for each client, and the processor time of all clients together, in
    // milliseconds per second.
    private readonly record struct Figures(
        double Start, double Client, double Daemon, double ClientCpu, double DaemonCpu);
}
