using System.Collections.Concurrent;
using System.Diagnostics;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.TestPeer;

// Loses quorum when it cannot start any more threads and its pool is blocked, and prints which tokens are cancelled. It
// needs a large DOTNET_Thread_DefaultStackSize, because it limits its addresses: a limit of processes does not hold for
// root.
internal static class ThreadlessPeer
{
    private const long FreeAddresses = 256L << 20;
    private const int RunningCalls = 1000;

    public static int Run()
    {
        // The runtime would end the process if the pool wanted another thread.
        _ = ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1);
        SuspendableTimeProvider time = new();
        using RawOldDaemon daemon = new(is2x: false);
        QuorumConnectionOptions connection = new()
        {
            Endpoint = QuorumEndpoint.Path(daemon.Path),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        };
        QuorumMonitor monitor =
            new(new() { Assurance = QuorumAssurance.None, MaxStaleness = Wait.Bound, Connection = connection }, time);
        monitor.Start();
        CancellationToken ofFinishedWork = default;
        Task run = monitor.RunWhileQuorateAsync(lost => Task.FromResult(ofFinishedWork = lost));
        Wait.ForAsync(run).GetAwaiter().GetResult();
        CancellationToken quorumLost = monitor.QuorumLost;
        ConcurrentBag<CancellationToken> ofRunningWork = [];
        for (int i = 0; i < RunningCalls; i++)
        {
            _ = monitor.RunWhileQuorateAsync(BlockWhenCancelledAsync);
        }

        Wait.Until(() => ofRunningWork.Count == RunningCalls, "the start of all work");
        Print();

        UseUpThreads();
        using BlockedPool blocked = new();
        time.Jump(2 * Wait.Bound);
        _ = monitor.Current;

        // If a thread has ended meanwhile, another one can start, and tells finished work a moment later.
        Wait.Until(() => ofFinishedWork.IsCancellationRequested, "the cancellation for finished work");
        Wait.Until(() => ofRunningWork.All(static lost => lost.IsCancellationRequested), "the last cancellation");
        Print();
        return 0;

        Task BlockWhenCancelledAsync(CancellationToken lost)
        {
            Task never = new TaskCompletionSource().Task;
            _ = lost.Register(never.Wait);
            ofRunningWork.Add(lost);
            return never;
        }

        void Print() =>
            Console.WriteLine($"{quorumLost.IsCancellationRequested} {ofFinishedWork.IsCancellationRequested}");
    }

    // Starts a monitor when it cannot start any more threads, and prints a line when that has asked several times.
    public static int RunMonitor(string path)
    {
        _ = ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1);
        using QuorumMonitor monitor = new(new()
        {
            Assurance = QuorumAssurance.None,
            Connection = new() { Endpoint = QuorumEndpoint.Path(path) },
        });

        // The pool's thread and the thread of .NET's timers start now.
        using CancellationTokenSource timer = new(TimeSpan.FromMilliseconds(1));
        _ = timer.Token.WaitHandle.WaitOne();
        UseUpThreads();
        monitor.Start();
        HashSet<DateTimeOffset?> answers = [];
        Wait.Until(
            () => monitor.Current is { IsQuorate: true } now && answers.Add(now.LastConfirmed) && answers.Count == 4,
            "the answers");
        Console.WriteLine("quorate");
        return 0;
    }

    // Leaves the thread pool idle for longer than .NET keeps its threads, and then obeys its input. The test sets the
    // limit, because a child process would need the pool. Only a callback can cancel the token that the work watches.
    public static int RunWithIdlePool(string path)
    {
        _ = ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1);
        using QuorumMonitor monitor = new(new()
        {
            Assurance = QuorumAssurance.None,
            MaxStaleness = Wait.Bound,
            Connection = new() { Endpoint = QuorumEndpoint.Path(path), RequestTimeout = Wait.Bound },
        });
        monitor.Changed += static (_, _) => { };
        monitor.Start();
        TaskCompletionSource started = new();
        _ = monitor.RunWhileQuorateAsync(async lost =>
        {
            using CancellationTokenSource job = CancellationTokenSource.CreateLinkedTokenSource(lost);
            started.SetResult();
            await Task.Delay(Timeout.Infinite, job.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Console.WriteLine("the work has ended");
        });
        started.Task.Wait();
        Quiet.For(TimeSpan.FromSeconds(25));
        Console.WriteLine("idle");
        while (Console.ReadLine() is { } line)
        {
            Action step = line switch
            {
                "use up the threads" => StartAllThreads,
                "see two members" => () => Wait.Until(() => monitor.Current.Members.Count == 2, "the new ring"),
                "run a task" => RunTask,
                _ => throw new InvalidOperationException(line),
            };
            step();
            Console.WriteLine("done");
        }

        return 0;

        // Task.Wait could run the task itself.
        static void RunTask()
        {
            Task task = Task.Run(static () => { });
            Wait.Until(() => task.IsCompleted, "the task");
        }
    }

    private static void UseUpThreads()
    {
        using Process self = Process.GetCurrentProcess();
        using Process limit =
            Process.Start("prlimit", [$"--pid={self.Id}", $"--as={self.VirtualMemorySize64 + FreeAddresses}"]);
        limit.WaitForExit();
        ArgumentOutOfRangeException.ThrowIfNotEqual(limit.ExitCode, 0);
        StartAllThreads();
    }

    private static void StartAllThreads()
    {
        try
        {
            while (true)
            {
                new Thread(static () => new TaskCompletionSource().Task.Wait()) { IsBackground = true }.Start();
            }
        }
        catch (OutOfMemoryException)
        {
            // That was the last one.
        }
    }
}
