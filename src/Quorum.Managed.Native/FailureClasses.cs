using System.Buffers;

namespace Quorum.Managed.Native;

// Classes of .NET whose first use may be in a failing call. .NET initializes a class at its first use. If memory is
// short at that moment, the class stays unusable. So these are initialized before the first connect.
internal static class FailureClasses
{
    public static void Initialize()
    {
        // Each exception uses AppContext. Without it, each exception causes others, and a call spins.
        GC.KeepAlive(AppContext.GetData(nameof(FailureClasses)));

        // If memory ends while .NET stores the exception of a failed connect in its task, nobody can read that
        // exception. The task's finalizer then reports it to TaskScheduler, and without that class .NET can crash.
        GC.KeepAlive(TaskScheduler.Default);

        // For the task and the message of a failed connect. Without them, later failures look like a lack of memory.
        GC.KeepAlive(Task.CompletedTask);
        GC.KeepAlive(ArrayPool<char>.Shared);
    }
}
