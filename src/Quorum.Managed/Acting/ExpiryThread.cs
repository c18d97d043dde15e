namespace Quorum.Managed;

// One thread for the expiry of all monitors of this process. A loss must not wait for the thread pool, which may be
// starved. The thread lives while there are timers. Thread-safe.
internal static class ExpiryThread
{
    // The kernel's waits do not count a suspension of the machine. So the thread looks at the clock this often.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private static readonly Lock Gate = new();
    private static readonly AutoResetEvent Changed = new(false);
    private static ExpiryTimer[] _timers = [];
    private static bool _running;

    [ThreadStatic]
    private static bool _isCurrent;

    public static bool IsCurrent => _isCurrent;

    // expire runs on this thread. If the user has given the clock, expire also runs as a timer of that clock, and both
    // can run at once. It must not block and not throw.
    public static IExpiryTimer Create(TimeProvider time, Action expire)
    {
        ExpiryTimer timer = new(time, expire);
        lock (Gate)
        {
            // A start may fail. The thread takes the lock first, so it finds the timer.
            if (!_running)
            {
                new Thread(Run) { IsBackground = true, Name = "quorum expiry" }.UnsafeStart();
                _running = true;
            }

            _timers = [.. _timers, timer];
        }

        return timer;
    }

    private static void Run()
    {
        _isCurrent = true;
        while (true)
        {
            TimeSpan wait = LongestWait;
            ExpiryTimer[] timers;
            lock (Gate)
            {
                if (_timers.Length == 0)
                {
                    _running = false;
                    return;
                }

                timers = _timers;
            }

            foreach (ExpiryTimer timer in timers)
            {
                TimeSpan left = timer.RunIfDue();
                wait = left < wait ? left : wait;
            }

            Changed.WaitOne(wait);
        }
    }

    // A clock of the user's needs two timers. If a test moves the clock, its own timer must run at once. If it follows
    // real time, its own timer waits for the pool. So this thread steps in when both clocks say that the time has passed.
    private sealed class ExpiryTimer(TimeProvider time, Action expire) : IExpiryTimer
    {
        private readonly Lock _gate = new();
        private readonly TimeProvider _realTime = time as MonitorClock ?? TimeProvider.System;
        private readonly ITimer? _timerOfClock = time is MonitorClock
            ? null
            : time.CreateTimer(
                static state => ((Action)state!)(), expire, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        // Null while it is not armed.
        private (Moment OnClock, Moment InRealTime)? _due;

        // Returns the time until it is due.
        public TimeSpan RunIfDue()
        {
            (Moment OnClock, Moment InRealTime)? armed;
            lock (_gate)
            {
                armed = _due;
            }

            if (armed is not { } due)
            {
                return LongestWait;
            }

            // Outside of the lock, because a test's clock can run timers when it is read.
            TimeSpan left = due.InRealTime - _realTime.Now();
            if (left <= TimeSpan.Zero)
            {
                left = due.OnClock - time.Now();
            }

            if (left > TimeSpan.Zero)
            {
                // Rounded up, because a wait counts whole milliseconds.
                return left + TimeSpan.FromMilliseconds(1);
            }

            if (TryDisarm(due))
            {
                expire();
            }

            return TimeSpan.Zero;
        }

        public void SetTo(Moment due)
        {
            // In this order, a suspension between the readings makes the moment in real time early, and never late.
            Moment realNow = _realTime.Now();
            TimeSpan left = due - time.Now() is { Ticks: > 0 } positive ? positive : TimeSpan.Zero;
            Arm((due, realNow + left));
            if (left < LongestWait)
            {
                Changed.Set();
            }

            _ = _timerOfClock?.Change(left, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            Arm(null);
            _timerOfClock?.Dispose();
            lock (Gate)
            {
                _timers = [.. _timers.Where(timer => timer != this)];
            }

            Changed.Set();
        }

        private void Arm((Moment, Moment)? due)
        {
            lock (_gate)
            {
                _due = due;
            }
        }

        // False if another thread has just changed the timer.
        private bool TryDisarm((Moment, Moment) due)
        {
            lock (_gate)
            {
                if (_due != due)
                {
                    return false;
                }

                _due = null;
                return true;
            }
        }
    }
}
