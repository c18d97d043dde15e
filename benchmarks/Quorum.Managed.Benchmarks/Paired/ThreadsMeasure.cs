using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Several threads ask at the same time, with each priority of corosync.
internal static class ThreadsMeasure
{
    private const int ThreadsOfGoal = 8;

    public static async Task RunAsync(PairedContext context)
    {
        foreach (DaemonPriority priority in DaemonPriority.All)
        {
            // Each number of threads gets a new daemon, and only the connections that it uses.
            foreach (int threads in context.Plan.Threads)
            {
                if (await context.GetDaemonAsync(priority) is { } node)
                {
                    Run(context, node, priority, threads);
                }
            }
        }
    }

    // The series of one situation, in the order of Pairs.
    public static Series[] AddSeries(PairedContext context, string situation, Goal throughput, Goal slowest)
    {
        return
        [
            Add(CallersTable.Throughput, CallersTable.Shared, "calls/s", throughput),
            Add(CallersTable.Throughput, CallersTable.Own, "calls/s", Goal.None),
            Add(CallersTable.Throughput, CallersTable.Blocking, "calls/s", Goal.None),
            Add(CallersTable.Slowest, CallersTable.Shared, "ms", slowest),
            Add(CallersTable.Slowest, CallersTable.Own, "ms", Goal.None),
            Add(CallersTable.Slowest, CallersTable.Blocking, "ms", Goal.None),
        ];

        Series Add(string figure, string way, string unit, Goal goal) =>
            context.Add(CallersTable.Title(figure, situation, way), unit, goal);
    }

    // Runs in a child process. Prints one line for each round, with a pair for each series of AddSeries.
    public static void PrintPairs(int threads, int rounds, TimeSpan warmUp, TimeSpan time, int daemonPid)
    {
        using Callers callers = new(threads, time, daemonPid);
        callers.WarmUpFor(warmUp);
        Callers.Round[] all = [.. Enumerable.Range(0, rounds).Select(_ => callers.RunEachWay())];

        // Only now, because each line wakes the process that reads it.
        foreach (Callers.Round round in all)
        {
            Console.WriteLine(string.Join(' ', Pairs(round).Select(
                static pair => string.Create(CultureInfo.InvariantCulture, $"{pair.Native} {pair.Managed}"))));
        }
    }

    private static (double Native, double Managed)[] Pairs(Callers.Round round)
    {
        Callers.Figures[] ours = [round.Shared, round.Own, round.Blocking];
        return
        [
            .. ours.Select(way => (round.Native.CallsPerSecond, way.CallsPerSecond)),
            .. ours.Select(way => (round.Native.Slowest.TotalMilliseconds, way.Slowest.TotalMilliseconds)),
        ];
    }

    private static void Run(PairedContext context, CorosyncNode node, DaemonPriority priority, int threads)
    {
        Plan plan = context.Plan;
        bool hasGoal = threads == ThreadsOfGoal && priority == DaemonPriority.Normal;
        string situation = CallersTable.Situation(priority, threads, CallersTable.Load.None);
        Series[] table = AddSeries(
            context, situation, hasGoal ? Goal.RatioAtLeast(1.3) : Goal.None, Goal.ManagedAtMost(250, "<= 250 ms"));
        Series sleeps = context.Add(
            CallersTable.Title("the daemon's sleeps per call", situation, CallersTable.Shared), "", Goal.None);
        Series? switches = hasGoal
            ? context.Add(
                $"switches between {threads} threads, beside one that is busy (native: throughput, a handle each)",
                "/s",
                Goal.None)
            : null;
        using Callers callers = node.Network.Run(() => new Callers(threads, plan.ThreadTime, node.Pid));
        callers.WarmUpFor(plan.WarmUpTime);
        for (int pair = 0; pair < plan.Pairs; pair++)
        {
            Callers.Round round = callers.RunEachWay();
            foreach ((Series series, (double native, double managed)) in table.Zip(Pairs(round)))
            {
                series.Add(native, managed);
            }

            sleeps.Add(round.Native.SleepsPerCall, round.Shared.SleepsPerCall);
            switches?.Add(round.Native.CallsPerSecond, Switches(callers));
        }
    }

    // Measures how often the kernel switches between threads that only yield, while another thread keeps a processor
    // busy, as the daemon does. With two processors, that is about the most that callers could reach if a call cost
    // nothing but the switch to the next caller.
    private static double Switches(Callers callers)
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
            return callers.Run(static _ => Thread.Yield).CallsPerSecond;
        }
        finally
        {
            Volatile.Write(ref stop, true);
            daemon.Join();
        }
    }
}
