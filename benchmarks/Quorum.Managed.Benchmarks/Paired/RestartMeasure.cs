using System.Diagnostics;
using System.Runtime;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// corosync restarts below many processes with monitors. The time runs from the command that starts corosync until the
// last monitor is quorate again. The daemon has its default timing and priority, as in production, because a stall is
// measured against its token timeout.
internal static class RestartMeasure
{
    public const int MonitorsEach = 10;
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    public static async Task RunAsync(PairedContext context)
    {
        int count = context.Plan.Monitors / MonitorsEach;
        Series time = context.Add(
            "restart of corosync: until all monitors are quorate", "s", Goal.ManagedAtMost(10, "<= 10 s"));
        Series stalls = context.Add("restart of corosync: stalls that it records", "", Goal.ManagedAtMost(0, "0"));
        await BenchCluster.DisposeAllAsync();
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { DefaultTiming = true });
        CorosyncNode node = cluster.Node(1);
        List<NodeProcess> children = [];
        try
        {
            // A few at a time, because the start of a hundred runtimes is not what is measured.
            foreach (int[] some in Enumerable.Range(0, count).Chunk(4))
            {
                children.AddRange(some.Select(_ => node.Start(ChildCommands.Command("follow", MonitorsEach))));
                await AskAsync(children[^some.Length..], "quorate");
            }

            await AskAsync(children, "compiled");
            await cluster.StopAsync(1);
            await AskAsync(children, "disconnected");
            long start = Stopwatch.GetTimestamp();
            await cluster.StartNodeAsync(1);
            await AskAsync(children, "quorate");
            time.Add(double.NaN, Stopwatch.GetElapsedTime(start).TotalSeconds);
            using CmapConnection map = node.Network.Run(static () => CmapConnection.Connect(map: CmapMap.Statistics));
            stalls.Add(
                double.NaN, Enumerable.Range(0, 10).Count(i => map.TryGet($"stats.schedmiss.{i}.delay", out _)));
        }
        finally
        {
            await Task.WhenAll(children.Select(static child => child.DisposeAsync().AsTask()));
        }
    }

    // The child process repeats each line of its input when all of its monitors are in that state.
    public static void Follow(int count)
    {
        QuorumMonitor[] monitors = [.. Enumerable.Range(0, count).Select(static _ => ManyClients.StartMonitor())];
        while (Console.ReadLine() is { } state)
        {
            if (state == "compiled")
            {
                WaitForCompiler();
            }
            else
            {
                ManyClients.WaitForAll(
                    monitors,
                    now => state == "quorate" ? now.IsQuorate : now.UnknownReason == QuorumUnknownReason.Disconnected);
            }

            Console.WriteLine(state);
        }

        Array.ForEach(monitors, static monitor => monitor.Dispose());
    }

    // For some seconds after its start, the runtime compiles the code of idle monitors again. That is a cost of the
    // start of the process, and would otherwise count as one of the restart.
    private static void WaitForCompiler()
    {
        for (long before = -1; before != JitInfo.GetCompiledMethodCount();)
        {
            before = JitInfo.GetCompiledMethodCount();
            Thread.Sleep(TimeSpan.FromSeconds(2));
        }
    }

    private static Task AskAsync(List<NodeProcess> children, string state) =>
        Task.WhenAll(children.Select(async child =>
        {
            await child.WriteLineAsync(state);
            await child.ReadUntilAsync(line => line == state, Bound);
        }));
}
