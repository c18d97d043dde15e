using System.Diagnostics;

namespace Quorum.Managed.Ipc;

// The thread itself. Each of its steps is a timer, which fires once for each time that it is set. The timers are
// written by hand because .NET's need the thread pool. The thread lives while any timer is set. If it cannot be
// started, the timer fires on the pool.
internal static partial class RenewalThread
{
    // A step may sleep for a daemon's answer until another step is this late.
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMilliseconds(10);

    // After this time, a loop that always finds something to do lets the others run.
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(1);

    // A start that fails costs much more than a step of a loop.
    private static readonly TimeSpan PauseAfterFailedStart = TimeSpan.FromSeconds(1);

    // Guards all fields of all timers.
    private static readonly Lock Gate = new();
    private static readonly AutoResetEvent Changed = new(false);
    private static readonly SortedSet<OneShotTimer> Armed = new(Comparer<OneShotTimer>.Create(
        static (one, other) =>
            one.Due != other.Due ? one.Due.CompareTo(other.Due) : one.Number.CompareTo(other.Number)));

    private static long _lastNumber;
    private static bool _hasThread;
    private static Deadline _nextStart;
    private static TimeSpan _stepBegan;

    [ThreadStatic]
    private static bool _isCurrent;

    // Whether the calling code runs on the thread.
    public static bool IsCurrent => _isCurrent;

    // Whether a step is overdue.
    public static bool IsBehind
    {
        get
        {
            using (Uninterrupted.Enter(Gate))
            {
                return Armed.Min is { } first && Now - first.Due > LongestDelay;
            }
        }
    }

    // Only for code that runs on the thread.
    private static bool IsTimeSliceOver => Now - _stepBegan > TimeSlice;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    // The timer is not set yet.
    public static ITimer CreateTimer(TimerCallback callback, object? state) => new OneShotTimer(callback, state);

    private static bool TryStartThread()
    {
        if (!_hasThread && _nextStart.IsPast)
        {
            try
            {
                new Thread(Run) { IsBackground = true, Name = "quorum renewal" }.UnsafeStart();
                _hasThread = true;
            }
            catch (Exception e) when (ThreadLimit.IsCauseOf(e))
            {
                _nextStart = Deadline.After(PauseAfterFailedStart);
            }
        }

        return _hasThread;
    }

    private static void Run()
    {
        _isCurrent = true;
        while (FireFirst() is { } wait)
        {
            if (wait > TimeSpan.Zero)
            {
                _ = Changed.WaitOne(Deadline.After(wait).PollSlice);
            }
        }
    }

    // Fires the first timer if it is due, and returns how long the thread may wait. Null if no timer is left.
    private static TimeSpan? FireFirst()
    {
        OneShotTimer? first;
        lock (Gate)
        {
            first = Armed.Min;
            if (first is null)
            {
                _hasThread = false;
                return null;
            }

            _stepBegan = Now;
            if (first.Due - _stepBegan is { Ticks: > 0 } left)
            {
                return left;
            }

            first.Disarm();
        }

        first.Fire();
        return TimeSpan.Zero;
    }

    private sealed class OneShotTimer(TimerCallback callback, object? state) : ITimer
    {
        private Timer? _onPool;
        private bool _isDisposed;

        public TimeSpan Due { get; private set; }

        // Orders timers that are due at the same time. Zero while this one is not armed.
        public long Number { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Debug.Assert(period == Timeout.InfiniteTimeSpan, "It does not repeat.");
            return Set(dueTime, disposes: false);
        }

        public void Dispose() => Set(Timeout.InfiniteTimeSpan, disposes: true);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private bool Set(TimeSpan dueTime, bool disposes)
        {
            bool wakes;
            using (Uninterrupted.Enter(Gate))
            {
                if (_isDisposed)
                {
                    return false;
                }

                _isDisposed = disposes;
                Disarm();
                if (dueTime != Timeout.InfiniteTimeSpan)
                {
                    Arm(dueTime);
                }

                wakes = !_isCurrent && (Armed.Count == 0 || Armed.Min == this);
            }

            if (wakes)
            {
                _ = Changed.Set();
            }

            return true;
        }

        private void Arm(TimeSpan dueTime)
        {
            if (TryStartThread())
            {
                (Due, Number) = (Now + dueTime, ++_lastNumber);
                _ = Armed.Add(this);
            }
            else
            {
                _onPool = StartOnPool(dueTime);
            }
        }

        // The callback refers to this object, which keeps the system's timer from being collected before it fires.
        private Timer StartOnPool(TimeSpan dueTime) =>
            Detached.Run(() => new Timer(_ => Fire(), null, dueTime, Timeout.InfiniteTimeSpan));

        public void Disarm()
        {
            if (Number != 0)
            {
                _ = Armed.Remove(this);
                Number = 0;
            }

            _onPool?.Dispose();
            _onPool = null;
        }

        public void Fire() => callback(state);
    }
}
