namespace Quorum.Managed.Ipc;

// A process can lack the right or the memory for another thread, as at its TasksMax=. .NET reports that differently for
// a thread of our own, for an item of the thread pool, and for a task.
internal static class ThreadLimit
{
    // Whether this exception of starting any of the three says that no thread could be started.
    public static bool IsCauseOf(Exception e) =>
        e is OutOfMemoryException or ThreadStartException or TaskSchedulerException;
}
