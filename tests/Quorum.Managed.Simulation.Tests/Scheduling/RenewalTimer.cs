using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed.Ipc;

// Takes the place of the library's own, whose thread blocks. Its steps can interrupt each other here, as they do on the
// thread pool if that thread cannot be started.
internal sealed class RenewalTimer(TimerCallback callback, object? state) : ITimer
{
    private readonly HashSet<ITimer> _armed = Scheduler.Current!.RenewalTimers;

    public static bool IsRinging => Scheduler.Runner == Runner.Renewal;

    public static bool AreLate => Scheduler.IsBusy && Chance.OneIn(50);

    public static bool IsTurnOver => AreLate;

    private Timer Timer => field ??= new(Ring, Runner.RenewalTimer);

    public static RenewalTimer Start(TimerCallback callback, object? state, TimeSpan dueTime)
    {
        RenewalTimer timer = new(callback, state);
        timer.Change(dueTime, Timeout.InfiniteTimeSpan);
        return timer;
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        bool isChanged = Timer.Change(dueTime, period);
        _ = isChanged && dueTime >= TimeSpan.Zero ? _armed.Add(this) : _armed.Remove(this);
        return isChanged;
    }

    public void Dispose()
    {
        Timer.Dispose();
        _armed.Remove(this);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    private void Ring()
    {
        _armed.Remove(this);
        callback(state);
    }
}
