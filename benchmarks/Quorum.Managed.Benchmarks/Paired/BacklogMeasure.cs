using System.Diagnostics;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Awaited calls pile up on one connection: in a burst, and while corosync pauses. libquorum has no such calls. A call
// that times out fails the measure.
internal static class BacklogMeasure
{
    private const int CallsPerSecond = 5000;
    private const int Runs = 3;

    // Calls count as normal again when none takes longer than this.
    private static readonly TimeSpan Normal = TimeSpan.FromMilliseconds(50);

    public static IEnumerable<(string Label, string Title)> Titles(Plan plan) =>
    [
        ($"{plan.Burst:N0} tasks make one call each: calls a second", "burst: throughput"),
        ("their slowest call", "burst: slowest call"),
        ($"{CallsPerSecond:N0} calls a second, and corosync pauses for {plan.Pause.TotalSeconds} s: slowest call",
            "pause: slowest call"),
        ($"time after the pause until calls take less than {Normal.TotalMilliseconds} ms", "pause: recovery"),
    ];

    public static async Task RunAsync(PairedContext context)
    {
        Plan plan = context.Plan;
        CorosyncCluster cluster = await BenchCluster.GetClusterAsync();
        using QuorumConnection connection = cluster.Node(1).Network.Run(static () => QuorumConnection.Connect());
        Series throughput = context.Add("burst: throughput", "calls/s", Goal.None);
        Series slowestOfBurst = context.Add("burst: slowest call", "ms", Goal.None);
        Series slowestOfPause = context.Add("pause: slowest call", "ms", Goal.None);
        Series recovery = context.Add("pause: recovery", "ms", Goal.ManagedAtMost(2000, "<= 2 s"));
        for (int run = 0; run < Math.Min(Runs, plan.Pairs); run++)
        {
            long begin = Stopwatch.GetTimestamp();
            Call[] calls = await Task.WhenAll(Enumerable.Range(0, plan.Burst).Select(_ => CallAsync(connection)));
            throughput.Add(double.NaN, calls.Length / Stopwatch.GetElapsedTime(begin).TotalSeconds);
            slowestOfBurst.Add(double.NaN, calls.Max(static call => call.Time.TotalMilliseconds));

            await cluster.PauseAsync(1);
            Task<long> resuming = ResumeAsync(cluster, plan.Pause);
            calls = await CallSteadilyAsync(connection, 2.5 * plan.Pause);
            long resumed = await resuming;
            long recovered = calls.Max(call => call.Time > Normal ? call.End : resumed);
            slowestOfPause.Add(double.NaN, calls.Max(static call => call.Time.TotalMilliseconds));
            recovery.Add(double.NaN, Stopwatch.GetElapsedTime(resumed, recovered).TotalMilliseconds);
        }
    }

    // Returns the time at which the pause ended.
    private static async Task<long> ResumeAsync(CorosyncCluster cluster, TimeSpan pause)
    {
        await Task.Delay(pause);
        long resumed = Stopwatch.GetTimestamp();
        await cluster.ContinueAsync(1);
        return resumed;
    }

    // As a server's requests, the calls arrive whether or not the earlier ones have ended.
    private static async Task<Call[]> CallSteadilyAsync(QuorumConnection connection, TimeSpan time)
    {
        List<Task<Call>> calls = [];
        long begin = Stopwatch.GetTimestamp();
        while (calls.Count < time.TotalSeconds * CallsPerSecond)
        {
            if (calls.Count > Stopwatch.GetElapsedTime(begin).TotalSeconds * CallsPerSecond)
            {
                await Task.Delay(1);
            }

            calls.Add(CallAsync(connection));
        }

        return await Task.WhenAll(calls);
    }

    // The time includes the wait for a thread of the pool.
    private static Task<Call> CallAsync(QuorumConnection connection)
    {
        long begin = Stopwatch.GetTimestamp();
        return Task.Run(async () =>
        {
            _ = await connection.GetQuorateAsync();
            return new Call(Stopwatch.GetElapsedTime(begin), Stopwatch.GetTimestamp());
        });
    }

    private sealed record Call(TimeSpan Time, long End);
}
