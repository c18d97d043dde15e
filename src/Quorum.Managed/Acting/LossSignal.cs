namespace Quorum.Managed;

// Cancels the token of a period or of its work. Running calls can be many, so they share their LossThreads.
internal static class LossSignal
{
    [ThreadStatic]
    private static int _cancellations;

    // Whether the calling code runs within Cancel, and so holds up the token's other callbacks.
    public static bool IsCancelling => _cancellations > 0;

    // A thread of its own cancels the token and runs its callbacks. The callbacks are user code: they may block, and
    // the thread pool may be starved. The caller may hold a lock, because it does not wait for the thread.
    // PublishedSnapshot.WaitForLoss waits until the token is cancelled.
    public static void Send(CancellationTokenSource lost, Action<Exception>? unobservedError)
    {
        if (!TryStart(() => Cancel(lost, unobservedError)))
        {
            // The token is cancelled all the same. Its callbacks run on the pool.
            Close(lost, unobservedError);
        }
    }

    // For work that has ended, or without a thread. The token is cancelled when this returns. Its callbacks run on the
    // pool.
    public static void Close(CancellationTokenSource lost, Action<Exception>? unobservedError)
    {
        Task callbacks = lost.CancelAsync();
        if (!callbacks.IsCompletedSuccessfully)
        {
            _ = callbacks.ContinueWith(
                failed => UserCode.Report(unobservedError, failed.Exception!),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted,
                TaskScheduler.Default);
        }
    }

    // False if this process can start no thread.
    public static bool TryStart(Action step)
    {
        try
        {
            Thread thread = new(step.Invoke) { IsBackground = true, Name = "quorum lost" };
            thread.UnsafeStart();
            return true;
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    // The callbacks run on the calling thread.
    public static void Cancel(CancellationTokenSource lost, Action<Exception>? unobservedError)
    {
        _cancellations++;
        try
        {
            lost.Cancel();
        }
        catch (AggregateException e)
        {
            UserCode.Report(unobservedError, e);
        }
        finally
        {
            _cancellations--;
        }
    }
}
