using System.Runtime.CompilerServices;

namespace Quorum.Managed.Ipc;

// One thread for the loops that keep all yeses, leases and terms of this process alive, because the thread pool belongs
// to the user's work. No user code may run on it. Thread-safe.
//
// The rule: a wait that begins on this thread ends on it. That holds for a request, a socket, a Signal and a timer of a
// RenewalClock. The awaits above them then continue on the same thread, and need not know about it. Task.Run,
// SemaphoreSlim, CancelAsync, CallMode.PauseAsync, a timer without a clock or with TimeProvider.System, a cancelled
// Task.Delay and a second await of one task all need the pool instead. PoolWaitTests and FullPoolTests look for them.
internal static class RenewalThread
{
    public static bool IsCurrent => RenewalTimer.IsRinging;

    // Await it in each round of a loop. It moves the loop to this thread, or lets other loops run if this one has
    // had its turn. isWanted: false leaves the loop where it is.
    public static Entry Enter(bool isWanted) => new(isWanted);

    // Await it last when a loop ends, because a user's code may await that end.
    public static ConfiguredTaskAwaitable Leave() =>
        Task.CompletedTask.ConfigureAwait(IsCurrent ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);

    public static void Post(Action step) => RenewalTimer.Start(static step => ((Action)step!)(), step, TimeSpan.Zero);

    public readonly struct Entry(bool isWanted) : INotifyCompletion
    {
        public bool IsCompleted => !isWanted || (IsCurrent && !RenewalTimer.IsTurnOver);

        public Entry GetAwaiter() => this;

        public void OnCompleted(Action continuation) => Post(continuation);

        public void GetResult()
        {
        }
    }
}

// The system's clock. A timer that is created on the renewal thread also rings there.
internal sealed class RenewalClock : TimeProvider
{
    public static RenewalClock Instance { get; } = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        RenewalThread.IsCurrent && period == Timeout.InfiniteTimeSpan
            ? RenewalTimer.Start(callback, state, dueTime)
            : base.CreateTimer(callback, state, dueTime, period);
}
