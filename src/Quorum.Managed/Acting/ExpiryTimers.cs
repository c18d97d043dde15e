namespace Quorum.Managed;

// The timers of ExpiryThread. It never waits itself. Thread-safe.
// startThread: starts a thread that calls RunDue until that returns null. wakeThread: ends its present or next wait.
internal sealed class ExpiryTimers(Action startThread, Action wakeThread)
{
    // The kernel's waits do not count a suspension of the machine. So the thread looks at the clock this often.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly HashSet<ExpiryTimer> _timers = [];

    // For RunDue; null after a change. A loss adds a timer for each running call, so a change must not copy them all.
    private ExpiryTimer[]? _copy;
    private bool _running;

    public int Count => _timers.Count;

    public IExpiryTimer Create(TimeProvider time, Action expire)
    {
        ExpiryTimer timer = new(this, time, expire);
        lock (_lock)
        {
            // A start may fail. The thread takes the lock first, so it finds the timer.
            if (!_running)
            {
                startThread();
                _running = true;
            }

            _ = _timers.Add(timer);
            _copy = null;
        }

        return timer;
    }

    // Runs the timers that are due, and returns how long the thread may wait. Null if no timer is left.
    public TimeSpan? RunDue()
    {
        ExpiryTimer[] timers;
        lock (_lock)
        {
            if (_timers.Count == 0)
            {
                _running = false;
                return null;
            }

            timers = _copy ??= [.. _timers];
        }

        TimeSpan wait = LongestWait;
        foreach (ExpiryTimer timer in timers)
        {
            TimeSpan left = timer.RunIfDue();
            wait = left < wait ? left : wait;
        }

        return wait;
    }

    private void WakeThread() => wakeThread();

    private void Remove(ExpiryTimer disposed)
    {
        lock (_lock)
        {
            _ = _timers.Remove(disposed);
            _copy = null;
            if (_timers.Count > 0)
            {
                return;
            }
        }

        WakeThread();
    }

    // A clock of the user's needs two timers. If a test moves the clock, its own timer must run at once. If it follows
    // real time, its own timer waits for the pool. So this thread steps in when both clocks say that it is due.
    private sealed class ExpiryTimer(ExpiryTimers all, TimeProvider time, Action expire) : IExpiryTimer
    {
        private readonly Lock _gate = new();
        private readonly TimeProvider _realTime = MonitorClock.IsReal(time) ? time : TimeProvider.System;
        private readonly ITimer? _timerOfClock = MonitorClock.IsReal(time)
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
                // After arming, or the thread could look too early and sleep again.
                all.WakeThread();
            }

            _ = _timerOfClock?.Change(left, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            Arm(null);
            _timerOfClock?.Dispose();
            all.Remove(this);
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
