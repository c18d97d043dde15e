using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Several threads ask at the same time. libquorum needs a handle for each thread. With our library, threads can share
// one connection, or each thread can have its own.
internal static class ThreadsMeasure
{
    private const int ThreadsOfGoal = 8;

    public static async Task RunAsync(PairedContext context)
    {
        foreach (int threads in context.Plan.Threads)
        {
            await RunAsync(context, threads);
        }
    }

    // Runs in a child process. Prints one line for each pair: calls a second native and managed, and the slowest call
    // native and managed.
    public static void PrintPairs(int threads, int pairs, TimeSpan warmUp, TimeSpan time, int daemonPid)
    {
        NativeConnection[] handles = [.. Enumerable.Range(0, threads).Select(static _ => NativeConnection.Connect())];
        using QuorumConnection connection = QuorumConnection.Connect();
        WarmUp.Repeat(warmUp, () => Throughput(threads, time, _ => connection.GetQuorate, daemonPid));
        List<string> lines = [];
        for (int pair = 0; pair < pairs; pair++)
        {
            Figures native = Throughput(threads, time, i => handles[i].GetQuorate, daemonPid);
            Figures shared = Throughput(threads, time, _ => connection.GetQuorate, daemonPid);
            lines.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{native.CallsPerSecond} {shared.CallsPerSecond} "
                + $"{native.Slowest.TotalMilliseconds} {shared.Slowest.TotalMilliseconds}"));
        }

        Array.ForEach(handles, handle => handle.Dispose());
        lines.ForEach(Console.WriteLine);
    }

    // Each number of threads gets a new daemon, and only the connections that it uses.
    private static async Task RunAsync(PairedContext context, int threads)
    {
        Plan plan = context.Plan;
        CorosyncNode node = await BenchCluster.GetAsync();
        NativeConnection[] handles = Connect(node, threads, NativeConnection.Connect);
        QuorumConnection[] connections = Connect(node, threads, static () => QuorumConnection.Connect());
        try
        {
            bool hasGoal = threads == ThreadsOfGoal;
            string text = threads.ToString(CultureInfo.InvariantCulture) + (threads == 1 ? " thread" : " threads");
            Series one = context.Add(
                $"throughput, {text}, one connection (native: a handle each)",
                "calls/s",
                hasGoal ? Goal.RatioAtLeast(1.3) : Goal.None);
            Series slowest = context.Add(
                $"slowest call, {text}, one connection (native: a handle each)",
                "ms",
                Goal.ManagedAtMost(250, "<= 250 ms"));
            Series each = context.Add(
                $"throughput, {text}, a connection each (native: a handle each)", "calls/s", Goal.None);
            Series sleeps = context.Add(
                $"the daemon's sleeps per call, {text}, one connection (native: a handle each)", "", Goal.None);
            Series? switches = hasGoal
                ? context.Add(
                    $"switches between {text}, beside one that is busy (native: throughput, a handle each)",
                    "/s",
                    Goal.None)
                : null;
            WarmUp.Repeat(plan.WarmUpTime, () => Run(_ => connections[0].GetQuorate));
            for (int pair = 0; pair < plan.Pairs; pair++)
            {
                Figures native = Run(i => handles[i].GetQuorate);
                Figures shared = Run(_ => connections[0].GetQuorate);
                one.Add(native.CallsPerSecond, shared.CallsPerSecond);
                slowest.Add(native.Slowest.TotalMilliseconds, shared.Slowest.TotalMilliseconds);
                sleeps.Add(native.SleepsPerCall, shared.SleepsPerCall);
                each.Add(native.CallsPerSecond, Run(i => connections[i].GetQuorate).CallsPerSecond);
                switches?.Add(native.CallsPerSecond, Switches(threads, plan.ThreadTime, node.Pid));
            }

            Figures Run(Func<int, Func<bool>> call) => Throughput(threads, plan.ThreadTime, call, node.Pid);
        }
        finally
        {
            Array.ForEach(handles, handle => handle.Dispose());
            Array.ForEach(connections, connection => connection.Dispose());
        }
    }

    private static T[] Connect<T>(CorosyncNode node, int count, Func<T> connect) =>
        node.Network.Run(() => Enumerable.Range(0, count).Select(_ => connect()).ToArray());

    // Measures how often the kernel switches between threads that only yield, while another thread keeps a processor
    // busy, as the daemon does. With two processors, that is about the most that callers could reach if a call cost
    // nothing but the switch to the next caller.
    private static double Switches(int threads, TimeSpan time, int daemonPid)
    {
        bool stop = false;
        Thread daemon = new(() =>
        {
            while (!Volatile.Read(ref stop))
            {
                Thread.SpinWait(8);
            }
        });
        daemon.Start();
        try
        {
            return Throughput(threads, time, static _ => Thread.Yield, daemonPid).CallsPerSecond;
        }
        finally
        {
            Volatile.Write(ref stop, true);
            daemon.Join();
        }
    }

    private static Figures Throughput(int threads, TimeSpan time, Func<int, Func<bool>> call, int daemonPid)
    {
        bool stop = false;
        long calls = 0;
        long[] slowest = new long[threads];
        using Barrier start = new(threads + 1);
        Thread[] all = [.. Enumerable.Range(0, threads).Select(i => new Thread(() =>
        {
            Func<bool> ask = call(i);
            long count = 0;
            long longest = 0;
            start.SignalAndWait();
            while (!Volatile.Read(ref stop))
            {
                long asked = Stopwatch.GetTimestamp();
                _ = ask();
                longest = Math.Max(longest, Stopwatch.GetTimestamp() - asked);
                count++;
            }

            slowest[i] = longest;
            Interlocked.Add(ref calls, count);
        }))];
        Array.ForEach(all, thread => thread.Start());
        start.SignalAndWait();
        long begin = Stopwatch.GetTimestamp();
        long sleeps = ProcessFigures.Sleeps(daemonPid);
        Thread.Sleep(time);
        Volatile.Write(ref stop, true);
        Array.ForEach(all, thread => thread.Join());
        double seconds = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        return new(
            calls / seconds,
            Stopwatch.GetElapsedTime(0, slowest.Max()),
            (double)(ProcessFigures.Sleeps(daemonPid) - sleeps) / Math.Max(calls, 1));
    }

    private sealed record Figures(double CallsPerSecond, TimeSpan Slowest, double SleepsPerCall);
}
