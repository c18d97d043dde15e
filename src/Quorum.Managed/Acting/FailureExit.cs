using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// Makes this process end with exit code 1, so that a service manager starts it again. Thread-safe.
internal static class FailureExit
{
    private const int Failure = 1;

    // For standard error and the handlers of AppDomain.ProcessExit. Both can block.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(0.5);

    // Returns at once, and ends this process whatever its threads wait for. StopRule decides when.
    public static void Force(string reason)
    {
        // The work can end in this very moment, and Main then returns.
        ReplaceSuccess();
        Start(static () =>
        {
            Thread.Sleep(CleanupTimeout);
            Exit();
        });
        Start(() =>
        {
            // If the disk is full, a handler of the exit can throw. The runtime would then abort the process.
            AppDomain.CurrentDomain.UnhandledException += static (_, _) => Exit();
            Say(reason);

            // The last handler, so that no other one decides the exit code.
            AppDomain.CurrentDomain.ProcessExit += static (_, _) => Exit();
            Environment.Exit(Failure);
        });
    }

    // Until the work has ended, an unhandled exception ends this process before .NET can write a crash dump, if
    // findReason then returns one. As in an abort, the handlers of AppDomain.ProcessExit do not run.
    public static void ReplaceAbort(Task work, Func<string?> findReason)
    {
        AppDomain process = AppDomain.CurrentDomain;
        process.UnhandledException += End;
        _ = work.ContinueWith(
            _ => process.UnhandledException -= End,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);

        void End(object sender, UnhandledExceptionEventArgs crash)
        {
            if (findReason() is { } reason)
            {
                // .NET would print the exception only after this handler. If printing blocks, ExitDelay still holds.
                UserCode.Run(static error => Say($"Unhandled exception. {error}"), crash.ExceptionObject);
                Say(reason);
                Exit();
            }
        }
    }

    // If this process later ends with 0, it ends with 1 instead. Environment.ExitCode alone is not enough, because
    // what Main returns replaces it.
    public static void ReplaceSuccess() => AppDomain.CurrentDomain.ProcessExit += static (_, _) =>
    {
        if (Environment.ExitCode == 0)
        {
            Environment.ExitCode = Failure;
        }
    };

    // Not a signal, because the first process of a container ignores its own SIGKILL.
    private static void Exit() => Libc.Exit(Failure);

    // Standard error can be on a full disk, or the program has replaced it with a writer of its own.
    private static void Say(string text) => UserCode.Run(static line => Console.Error.WriteLine(line), text);

    private static void Start(ThreadStart step)
    {
        try
        {
            new Thread(step) { Name = "quorum exit" }.UnsafeStart();
        }
        catch (Exception e) when (ThreadLimit.IsCauseOf(e))
        {
            Exit();
        }
    }
}
