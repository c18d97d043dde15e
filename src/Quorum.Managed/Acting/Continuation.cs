using System.Runtime.CompilerServices;

namespace Quorum.Managed;

// Awaits a task, ignores its outcome, and chooses the thread that continues. An ordinary await goes through the thread
// pool if the thread that completes the task has a SynchronizationContext, or if it completes as the await begins.
internal sealed class Continuation : INotifyCompletion
{
    private readonly Task _task;
    private readonly LossThreads? _threads;

    // The thread that awaits and the thread that completes both arrive. The second one continues.
    private int _arrivals;

    private Continuation(Task task, LossThreads? threads) => (_task, _threads) = (task, threads);

    public bool IsCompleted => _threads is null && _task.IsCompleted;

    // Continues on the thread that completes the task, or at once if the task has already completed.
    public static Continuation OnCompletingThread(Task task) => new(task, null);

    // Continues on the thread that completes the task too. But if the task has already completed, or completes within
    // the cancellation of a token, that thread may have more to cancel. One of these threads then continues instead.
    public static Continuation OnThreadThatMayBlock(Task task, LossThreads threads) => new(task, threads);

    public Continuation GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _ = _task.ContinueWith(
            _ => Arrive(continuation, TokenCanceller.IsCancelling ? _threads : null),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.DenyChildAttach,
            TaskScheduler.Default);
        Arrive(continuation, _threads);
    }

    // Reading the exception keeps .NET from reporting it as unobserved.
    public void GetResult() => _ = _task.Exception;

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
