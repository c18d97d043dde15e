using System.Diagnostics;

namespace Quorum.Managed.Ipc;

// A timer that rings on the renewal thread, once for each time that it is set. It is written by hand because .NET's
// timers need the thread pool. The thread lives while any timer is set. If it cannot be started, the timer rings on the
// pool. Thread-safe.
internal sealed class RenewalTimer(TimerCallback callback, object? state) : ITimer
{
    // A step may sleep for a daemon's answer until another step is this late.
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMilliseconds(10);

    // After this time, a loop that always finds something to do lets the others run.
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(1);

    // A start that fails costs much more than a step of a loop.
    private static readonly TimeSpan PauseAfterFailedStart = TimeSpan.FromSeconds(1);

    // Guards all fields of all timers.
    private static readonly Lock Gate = new();
    private static readonly AutoResetEvent Changed = new(false);
    private static readonly SortedSet<RenewalTimer> Armed = new(Comparer<RenewalTimer>.Create(
        static (one, other) =>
            one._due != other._due ? one._due.CompareTo(other._due) : one._number.CompareTo(other._number)));

    private static long _lastNumber;
    private static bool _hasThread;
    private static Deadline _nextStart;
    private static TimeSpan _rangAt;

    [ThreadStatic]
    private static bool _isRinging;

    private TimeSpan _due;

    // Orders timers that are due at the same time. Zero while this one is not armed.
    private long _number;
    private Timer? _onPool;
    private bool _isDisposed;

    // Whether the calling code runs on the thread.
    public static bool IsRinging => _isRinging;

    // Only for code that runs on the thread.
    public static bool IsTurnOver => Now - _rangAt > LongestTurn;

    public static bool AreLate
    {
        get
        {
            using (Uninterrupted.Enter(Gate))
            {
                return Armed.Min is { } first && Now - first._due > LongestDelay;
            }
        }
    }

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    public static RenewalTimer Start(TimerCallback callback, object? state, TimeSpan dueTime)
    {
        RenewalTimer timer = new(callback, state);
        _ = timer.Change(dueTime, Timeout.InfiniteTimeSpan);
        return timer;
    }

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

    private static bool TryStartThread()
    {
        if (!_hasThread && _nextStart.IsPast)
        {
            try
            {
                new Thread(Run) { IsBackground = true, Name = "quorum renewal" }.UnsafeStart();
                _hasThread = true;
            }
            catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
            {
                _nextStart = Deadline.After(PauseAfterFailedStart);
            }
        }

        return _hasThread;
    }

    private static void Run()
    {
        _isRinging = true;
        while (RingFirst() is { } wait)
        {
            if (wait > TimeSpan.Zero)
            {
                _ = Changed.WaitOne(Deadline.After(wait).PollSlice);
            }
        }
    }

    // Rings the first timer if it is due, and returns how long the thread may wait. Null if no timer is left.
    private static TimeSpan? RingFirst()
    {
        RenewalTimer? first;
        lock (Gate)
        {
            first = Armed.Min;
            if (first is null)
            {
                _hasThread = false;
                return null;
            }

            _rangAt = Now;
            if (first._due - _rangAt is { Ticks: > 0 } left)
            {
                return left;
            }

            first.Disarm();
        }

        first.Ring();
        return TimeSpan.Zero;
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

            wakes = !_isRinging && (Armed.Count == 0 || Armed.Min == this);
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
            (_due, _number) = (Now + dueTime, ++_lastNumber);
            _ = Armed.Add(this);
        }
        else
        {
            _onPool = StartOnPool(dueTime);
        }
    }

    // The callback refers to this object, which keeps the system's timer from being collected before it rings.
    private Timer StartOnPool(TimeSpan dueTime) =>
        Detached.Run(() => new Timer(_ => Ring(), null, dueTime, Timeout.InfiniteTimeSpan));

    private void Disarm()
    {
        if (_number != 0)
        {
            _ = Armed.Remove(this);
            _number = 0;
        }

        _onPool?.Dispose();
        _onPool = null;
    }

    private void Ring() => callback(state);
}
