namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, on the schedule's clock. The code under test arms its timers later, and for once.
internal sealed class Timer
{
    private readonly Action _ring;
    private Alarm? _alarm;

    public Timer(TimerCallback callback, object? state, int due, int period)
    {
        _ = (due, period);
        _ring = () => ThreadPool.Run(() => callback(state));
    }

    public bool Change(int due, int period)
    {
        _ = period;
        Change(TimeSpan.FromMilliseconds(due), Timeout.InfiniteTimeSpan);
        return true;
    }

    public void Change(TimeSpan due, TimeSpan period)
    {
        _ = period;
        _alarm?.Due = long.MaxValue;
        if (Stopwatch.After(due) is { } time)
        {
            _alarm = new Alarm(time, _ring);
            Schedule.Set(_alarm);
        }
    }
}
