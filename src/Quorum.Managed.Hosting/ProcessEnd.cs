using System.Diagnostics;

namespace Quorum.Managed.Hosting;

// Ends the process when work has outlived its grace, because that work may write beside another node's. To stop the
// host is not enough: a foreground thread, a Dispose that waits for the work, or another service that is slow to stop
// would keep the process alive.
internal static class ProcessEnd
{
    // For the host to stop by itself and to write its log.
    private static readonly TimeSpan ForHost = TimeSpan.FromSeconds(1);

    // For handlers of AppDomain.ProcessExit.
    private static readonly TimeSpan ForHandlers = TimeSpan.FromSeconds(0.5);

    // Returns at once. Needs no thread of the pool, because the work may block them all.
    public static void Begin(string service, Func<bool> stillWorks)
    {
        if (!PlayedCluster.Exists)
        {
            _ = Start(() =>
            {
                Thread.Sleep(ForHost);
                if (stillWorks())
                {
                    End(service);
                }
            });
        }
    }

    private static void End(string service)
    {
        string why = $"{service} was cancelled but keeps running, and the host has not ended. The process ends now.";

        // Both steps can block: the first if nobody reads the output, the second in the program's handlers.
        Thread exit = Start(() =>
        {
            Console.Error.WriteLine(why);
            Environment.Exit(Environment.ExitCode);
        });
        _ = exit.Join(ForHandlers);
        using Process self = Process.GetCurrentProcess();
        self.Kill();

        // The first process of a container ignores its own SIGKILL.
        Environment.FailFast(why);
    }

    private static Thread Start(ThreadStart action)
    {
        Thread thread = new(action) { IsBackground = true, Name = "quorum exit" };
        thread.UnsafeStart();
        return thread;
    }
}
