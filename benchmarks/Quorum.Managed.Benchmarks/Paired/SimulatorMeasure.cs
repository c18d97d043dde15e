using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Benchmarks.Paired;

// Large jobs for the simulator. Each run has a new process, as a test has, so its time includes the compilation.
internal static class SimulatorMeasure
{
    public static Task RunAsync(PairedContext context)
    {
        Plan plan = context.Plan;
        Series keys = context.Add("simulator: SetKey for many keys", "s", Goal.ManagedAtMost(1, "<= 1 s"));
        Series list = context.Add("simulator: a client lists these keys", "s", Goal.None);
        Series start = context.Add(
            "simulator: many nodes with a monitor each, until all are quorate", "s", Goal.ManagedAtMost(3, "<= 3 s"));
        Series cut = context.Add("simulator: until they all know of a cut", "s", Goal.ManagedAtMost(1, "<= 1 s"));
        Series apart = context.Add("simulator: as many clusters of one node, until all are quorate", "s", Goal.None);
        for (int i = 0; i < plan.MonitorPairs; i++)
        {
            Run("keys", plan.Keys, keys, list);
            Run("nodes", plan.Nodes, start, cut);
            Run("clusters", plan.Nodes, apart);
        }

        return Task.CompletedTask;
    }

    // The child process prints the seconds of each step.
    public static async Task KeysAsync(int count)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        long start = Stopwatch.GetTimestamp();
        for (uint i = 0; i < count; i++)
        {
            simulator.SetKey($"bench.k{i}", CmapValue.Of(i));
        }

        ManyClients.PrintSecondsSince(start);
        QuorumEndpoint endpoint = QuorumEndpoint.Parse(simulator.Endpoint);
        using CmapConnection map = CmapConnection.Connect(new() { Endpoint = endpoint });
        start = Stopwatch.GetTimestamp();
        ArgumentOutOfRangeException.ThrowIfNotEqual(map.List("bench.").Count(), count);
        ManyClients.PrintSecondsSince(start);
    }

    public static async Task NodesAsync(int count)
    {
        await using SimulatorGroup group = SimulatorGroup.Start(count);
        long start = Stopwatch.GetTimestamp();
        QuorumMonitor[] monitors =
        [
            .. group.Simulators.Select(static node => ManyClients.StartMonitor(QuorumEndpoint.Parse(node.Endpoint))),
        ];
        ManyClients.WaitForAll(monitors, static now => now.IsQuorate);
        ManyClients.PrintSecondsSince(start);
        start = Stopwatch.GetTimestamp();
        group.Cluster.Partition([1]);
        ManyClients.WaitForAll(monitors, now => now.State != QuorumState.Unknown && now.Members.Count < count);
        ManyClients.PrintSecondsSince(start);
        await Task.WhenAll(monitors.Select(static monitor => monitor.DisposeAsync().AsTask()));
    }

    // The same number of monitors and connections as in NodesAsync, but each node list has one entry.
    public static async Task ClustersAsync(int count)
    {
        SimulatorGroup[] groups = [.. Enumerable.Range(0, count).Select(static _ => SimulatorGroup.Start(1))];
        long start = Stopwatch.GetTimestamp();
        QuorumMonitor[] monitors =
            [.. groups.Select(static group => ManyClients.StartMonitor(QuorumEndpoint.Parse(group[1].Endpoint)))];
        ManyClients.WaitForAll(monitors, static now => now.IsQuorate);
        ManyClients.PrintSecondsSince(start);
        await Task.WhenAll(monitors.Select(static monitor => monitor.DisposeAsync().AsTask()));
        await Task.WhenAll(groups.Select(static group => group.DisposeAsync().AsTask()));
    }

    private static void Run(string job, int size, params Series[] steps)
    {
        string[] command = ChildCommands.Command(job, size);
        string[] lines = ProcessFigures.Output(command[0], command[1..]).Split('\n');
        if (lines.Length != steps.Length)
        {
            throw new InvalidOperationException($"This has failed: {string.Join(' ', command)}");
        }

        foreach ((Series step, string seconds) in steps.Zip(lines))
        {
            step.Add(double.NaN, double.Parse(seconds, CultureInfo.InvariantCulture));
        }
    }
}
