namespace Quorum.Managed.Ipc;

// Something that happens once. A wait that begins on the renewal thread continues there, and any other one on the
// thread pool. So Set never runs a waiter's code, and may be called under a lock. Thread-safe.
internal sealed class Signal
{
    // Takes the place of both sources when the signal is set.
    private static readonly TaskCompletionSource Done = CreateDone();

    private TaskCompletionSource? _onRenewalThread;
    private TaskCompletionSource? _onPool;

    public bool IsSet => Volatile.Read(ref _onRenewalThread) == Done;

    public Task WaitAsync() => RenewalThread.IsCurrent
        ? LazyInitializer.EnsureInitialized(ref _onRenewalThread, static () => new()).Task
        : LazyInitializer
            .EnsureInitialized(ref _onPool, static () => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    // Further calls do nothing.
    public void Set()
    {
        if (Interlocked.Exchange(ref _onRenewalThread, Done) is { } waited && waited != Done)
        {
            RenewalThread.Post(waited.SetResult);
        }

        _ = Interlocked.Exchange(ref _onPool, Done)?.TrySetResult();
    }

    private static TaskCompletionSource CreateDone()
    {
        TaskCompletionSource done = new();
        done.SetResult();
        return done;
    }
}
