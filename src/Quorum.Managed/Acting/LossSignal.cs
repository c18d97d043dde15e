namespace Quorum.Managed;

// Cancels the token of a period or of its work.
internal static class LossSignal
{
    // A thread of its own cancels the token and runs its callbacks. The callbacks are user code: they may block, and
    // the thread pool may be starved. The caller may hold a lock, because it does not wait for the thread.
    // PublishedSnapshot.WaitForLoss waits until the token is cancelled.
    public static void Send(CancellationTokenSource lost, Action<Exception>? unobservedError)
    {
        try
        {
            Thread thread = new(() => Cancel(lost, unobservedError)) { IsBackground = true, Name = "quorum lost" };
            thread.UnsafeStart();
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            // There is no thread to be had. The token is cancelled all the same, its callbacks run on the pool.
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

    private static void Cancel(CancellationTokenSource lost, Action<Exception>? unobservedError)
    {
        try
        {
            lost.Cancel();
        }
        catch (AggregateException e)
        {
            UserCode.Report(unobservedError, e);
        }
    }
}
