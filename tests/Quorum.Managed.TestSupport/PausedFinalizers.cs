using System.Runtime.CompilerServices;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// Keeps the runtime's only finalizer thread waiting until this is disposed. A test of leaks needs that: otherwise a
/// garbage collection closes the handles that the product has forgotten, and the test finds nothing. Meanwhile <see
/// cref="GC.WaitForPendingFinalizers"/> does not return, so no other test may run at the same time.
/// </summary>
public sealed class PausedFinalizers : IDisposable
{
    private readonly TaskCompletionSource _resumed = new();

    /// <summary>Returns when no finalizer can run any more.</summary>
    /// <exception cref="TimeoutException">Another finalizer does not return.</exception>
    public PausedFinalizers()
    {
        TaskCompletionSource paused = new();
        DropBlocker(paused, _resumed.Task);
        GC.Collect();
        if (!paused.Task.Wait(Wait.Bound))
        {
            Dispose();
            throw new TimeoutException("The finalizer thread has not paused.");
        }
    }

    /// <summary>Lets finalizers run again.</summary>
    public void Dispose() => _resumed.TrySetResult();

    // In a frame of its own, so that nothing refers to the object afterwards.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void DropBlocker(TaskCompletionSource paused, Task resumed) =>
        GC.KeepAlive(new Blocker(paused, resumed));

    private sealed class Blocker(TaskCompletionSource paused, Task resumed)
    {
        ~Blocker()
        {
            paused.SetResult();
            resumed.Wait();
        }
    }
}
