namespace Quorum.Managed;

// Cancels the token of a period or of its work. LossThreads chooses the thread for that.
internal static class TokenCanceller
{
    [ThreadStatic]
    private static int _cancellations;

    // Whether the calling code runs within Cancel, and so holds up the token's other callbacks.
    public static bool IsCancelling => _cancellations > 0;

    // For work that has ended, or without a thread. The token is cancelled when this returns. Its callbacks run on the
    // pool.
    public static void CancelWithCallbacksOnPool(CancellationTokenSource lost, Action<Exception>? unobservedError)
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
