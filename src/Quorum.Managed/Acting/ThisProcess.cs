using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// What concerns the process as a whole.
internal static class ThisProcess
{
    private const int Failure = 1;

    // For standard error and the handlers of AppDomain.ProcessExit. Both can block.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(0.5);

    // Held by the monitor that is connecting to corosync.
    public static SemaphoreSlim TurnToConnect { get; } = new(1);

    public static Beats Beats { get; } = new(new MonitorClock());

    // Returns at once, and ends this process with exit code 1 whatever its threads wait for. ProcessEnd decides when.
    public static void End(string why)
    {
        Start(static () =>
        {
            Thread.Sleep(Patience);
            Exit();
        });
        Start(() =>
        {
            Console.Error.WriteLine(why);

            // The last handler, so that no other one decides the exit code.
            AppDomain.CurrentDomain.ProcessExit += static (_, _) => Exit();
            Environment.Exit(Failure);
        });
    }

    // Not a signal, because the first process of a container ignores its own SIGKILL.
    private static void Exit() => Libc.Exit(Failure);

    private static void Start(ThreadStart step)
    {
        try
        {
            new Thread(step) { Name = "quorum exit" }.UnsafeStart();
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            Exit();
        }
    }
}
