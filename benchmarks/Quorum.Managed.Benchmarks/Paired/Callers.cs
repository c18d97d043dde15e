using System.Diagnostics;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Benchmarks.Paired;

// Threads that call GetQuorate in a loop, and their connections. libquorum needs a handle for each thread. With our
// library, threads can share one connection, or each thread can have its own.
internal sealed class Callers(int threads, TimeSpan time, int daemonPid) : IDisposable
{
    private readonly NativeConnection[] _handles = Connect(threads, NativeConnection.Connect);
    private readonly QuorumConnection[] _own = Connect(threads, static () => QuorumConnection.Connect());
    private readonly QuorumConnection[] _blocking =
        Connect(threads, static () => QuorumConnection.Connect(new() { WaitStrategy = WaitStrategy.Blocking }));

    public void WarmUpFor(TimeSpan warmUp) => WarmUp.Repeat(warmUp, () => RunEachWay());

    // The ways run in turn, so each of ours has a run of libquorum from the same seconds.
    public Round RunEachWay() => new(
        Native: RunNative(),
        Shared: Run(_ => _own[0].GetQuorate),
        Own: Run(i => _own[i].GetQuorate),
        Blocking: Run(i => _blocking[i].GetQuorate));

    public Figures RunNative() => Run(i => _handles[i].GetQuorate);

    // call: gives the thread with this number its call.
    public Figures Run(Func<int, Func<bool>> call)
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

    public void Dispose()
    {
        Array.ForEach(_handles, static handle => handle.Dispose());
        Array.ForEach([.. _own, .. _blocking], static connection => connection.Dispose());
    }

    private static T[] Connect<T>(int count, Func<T> connect) => [.. Enumerable.Range(0, count).Select(_ => connect())];

    internal sealed record Figures(double CallsPerSecond, TimeSpan Slowest, double SleepsPerCall);

    internal sealed record Round(Figures Native, Figures Shared, Figures Own, Figures Blocking);
}
