using System.Runtime.CompilerServices;

namespace Quorum.Managed;

// Awaiting it continues on the thread that completes the task, and ignores the task's outcome. An ordinary await goes
// through the thread pool if that thread has a SynchronizationContext, or if the task completes as the await begins.
// elsewhere: where code that may block continues if the task has already completed, or completes within the
// cancellation of a token. With null, it stays on that thread.
internal sealed class WithoutPool(Task task, LossThreads? elsewhere = null) : INotifyCompletion
{
    // The thread that awaits and the thread that completes both arrive. The second one continues.
    private int _arrivals;

    public bool IsCompleted => elsewhere is null && task.IsCompleted;

    public WithoutPool GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _ = task.ContinueWith(
            _ => Arrive(continuation, TokenCanceller.IsCancelling ? elsewhere : null),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.DenyChildAttach,
            TaskScheduler.Default);
        Arrive(continuation, elsewhere);
    }

    // Reading the exception keeps .NET from reporting it as unobserved.
    public void GetResult() => _ = task.Exception;

    private void Arrive(Action continuation, LossThreads? threads)
    {
        if (Interlocked.Increment(ref _arrivals) == 1)
        {
            return;
        }

        if (threads is null)
        {
            continuation();
        }
        else
        {
            threads.Run(continuation);
        }
    }
}
