using System.Runtime.CompilerServices;

namespace Quorum.Managed.Ipc;

// One thread for the loops that renew the quorum, leases and terms of this process, because the thread pool belongs
// to the user's work. No user code may run on it. Thread-safe.
//
// The rule: a wait that begins on this thread ends on it. That holds for a request, a socket, a Signal and a timer of a
// RenewalClock. The awaits above them then continue on the same thread, and need not know about it. Task.Run,
// SemaphoreSlim, CancelAsync, CallMode.PauseAsync, a timer without a clock or with TimeProvider.System, a cancelled
// Task.Delay and a second await of one task all need the pool instead. PoolWaitTests and FullPoolTests look for them.
internal static partial class RenewalThread
{
    // Await it in each round of a loop. It moves the loop to this thread, or lets other loops run if this one has
    // used up its time slice. isWanted: false leaves the loop where it is.
    public static Entry Enter(bool isWanted) => new(isWanted);

    // Await it last when a loop ends, because a user's code may await that end.
    public static ConfiguredTaskAwaitable Leave() =>
        Task.CompletedTask.ConfigureAwait(IsCurrent ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);

    public static void Post(Action step) => StartTimer(static step => ((Action)step!)(), step, TimeSpan.Zero);

    public static ITimer StartTimer(TimerCallback callback, object? state, TimeSpan dueTime)
    {
        ITimer timer = CreateTimer(callback, state);
        _ = timer.Change(dueTime, Timeout.InfiniteTimeSpan);
        return timer;
    }

    public readonly struct Entry(bool isWanted) : INotifyCompletion
    {
        public bool IsCompleted => !isWanted || (IsCurrent && !IsTimeSliceOver);

        public Entry GetAwaiter() => this;

        public void OnCompleted(Action continuation) => Post(continuation);

        public void GetResult()
        {
        }
    }
}

// The system's clock. A timer that is created on the renewal thread also fires there.
internal sealed class RenewalClock : TimeProvider
{
    public static RenewalClock Instance { get; } = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        RenewalThread.IsCurrent && period == Timeout.InfiniteTimeSpan
            ? RenewalThread.StartTimer(callback, state, dueTime)
            : base.CreateTimer(callback, state, dueTime, period);
}
