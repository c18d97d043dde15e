using System.Runtime.CompilerServices;

namespace Quorum.Managed.Native;

// Runs finalizers on the program's threads, because Boundary/runtime.c gives .NET no thread for them. Otherwise some
// memory of each connection and of each thread that has ended would never be freed.
internal static class Finalizers
{
    private static int s_collections;

    public static void RunIfDue()
    {
        int collections = GC.CollectionCount(0);
        if (collections != s_collections && Interlocked.Exchange(ref s_collections, collections) != collections)
        {
            try
            {
                _ = DrainQueue(null);
            }
            catch (OutOfMemoryException)
            {
                // The program's call may need no memory. The other finalizers run after the next collection.
            }
        }
    }

    // The loop of .NET's own thread. No public method runs finalizers on the caller's thread. If a later .NET renames
    // this one, calls fail after the first collection, and the tests of the library show that.
    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern uint DrainQueue(
        [UnsafeAccessorType("System.Runtime.__Finalizer, System.Private.CoreLib")] object? type);
}
