using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Benchmarks.Support;

// A child process with many clients that watch quorum: monitors, or libquorum handles that ask as often as monitors do.
// It reads commands, one on each line. "go" opens the clients, and prints the seconds until all are quorate, and by how
// many bytes this process grew. "work" lets the clients work for a while and prints the processor time in seconds. The
// process ends at the end of its input.
internal static class ManyClients
{
    // How often a monitor with default options asks.
    private static readonly TimeSpan ProbeInterval = new QuorumMonitorOptions().MaxStaleness / 4;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    public static void Native(int count, TimeSpan time) => Run(
        NativeConnection.Connect,
        static handles =>
        {
            foreach (NativeConnection handle in handles)
            {
                handle.TrackStart((uint)TrackFlags.Changes);
                _ = handle.GetQuorate();
            }
        },
        Probe,
        count,
        time);

    public static void Monitors(int count, TimeSpan time) => Run(
        static () => StartMonitor(),
        static monitors => WaitForAll(monitors, static now => now.IsQuorate),
        static (_, time) => Thread.Sleep(time),
        count,
        time);

    public static QuorumMonitor StartMonitor(QuorumEndpoint? endpoint = null)
    {
        QuorumMonitor monitor = new(endpoint is null ? new() : new() { Connection = new() { Endpoint = endpoint } });
        monitor.Start();
        return monitor;
    }

    // Returns when the condition holds for all monitors at the same time.
    public static void WaitForAll(QuorumMonitor[] monitors, Func<QuorumSnapshot, bool> condition)
    {
        using CancellationTokenSource limit = new(Bound);
        while (Array.Find(monitors, monitor => !condition(monitor.Current)) is { } late)
        {
            _ = late.WatchAsync(limit.Token).FirstAsync(condition).AsTask().GetAwaiter().GetResult();
        }
    }

    public static void PrintSecondsSince(long start) =>
        Console.WriteLine(Stopwatch.GetElapsedTime(start).TotalSeconds.ToString(CultureInfo.InvariantCulture));

    private static void Run<T>(
        Func<T> open, Action<T[]> settle, Action<T[], TimeSpan> work, int count, TimeSpan time)
        where T : IDisposable
    {
        // The first client is not counted, because it also loads what all later ones share.
        using T first = open();
        settle([first]);
        GC.Collect();
        long before = ProcessFigures.ResidentBytes(Environment.ProcessId);
        Console.WriteLine("ready");
        T[] clients = new T[count];
        while (Console.ReadLine() is { } line)
        {
            if (line == "go")
            {
                long start = Stopwatch.GetTimestamp();
                for (int i = 0; i < count; i++)
                {
                    clients[i] = open();
                }

                settle(clients);
                PrintSecondsSince(start);
                GC.Collect();
                long grown = ProcessFigures.ResidentBytes(Environment.ProcessId) - before;
                Console.WriteLine(grown.ToString(CultureInfo.InvariantCulture));
            }
            else
            {
                TimeSpan used = Environment.CpuUsage.TotalTime;
                work(clients, time);
                used = Environment.CpuUsage.TotalTime - used;
                Console.WriteLine(used.TotalSeconds.ToString(CultureInfo.InvariantCulture));
            }
        }

        Array.ForEach(clients, static client => client?.Dispose());
    }

    // Asks with each handle once in each interval, and takes its events. The requests are spread over the interval, as
    // those of many programs would be.
    private static void Probe(NativeConnection[] handles, TimeSpan time)
    {
        long start = Stopwatch.GetTimestamp();
        for (long asked = 0; ; asked++)
        {
            TimeSpan due = ProbeInterval * ((double)asked / handles.Length);
            if (due >= time)
            {
                return;
            }

            TimeSpan early = due - Stopwatch.GetElapsedTime(start);
            if (early > TimeSpan.FromMilliseconds(1))
            {
                Thread.Sleep(early);
            }

            NativeConnection handle = handles[asked % handles.Length];
            _ = handle.GetQuorate();
            while (handle.Dispatch(NativeConnection.DispatchOneNonblocking))
            {
                // All events that have arrived have been taken.
            }
        }
    }
}
