using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed.Ipc;

// Takes the place of the library's own, whose thread blocks. Its steps can interrupt each other here, as they do on the
// thread pool if that thread cannot be started.
internal static partial class RenewalThread
{
    public static bool IsCurrent => Scheduler.Runner == Runner.Renewal;

    public static bool IsBehind => Scheduler.IsBusy && Chance.OneIn(50);

    private static bool IsTimeSliceOver => IsBehind;

    public static ITimer CreateTimer(TimerCallback callback, object? state) => new RenewalTimer(callback, state);
}

internal sealed class RenewalTimer(TimerCallback callback, object? state) : ITimer
{
    private readonly HashSet<ITimer> _armed = Scheduler.Current!.RenewalTimers;

    private Timer Timer => field ??= new(Fire, Runner.RenewalTimer);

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

    private void Fire()
    {
        _armed.Remove(this);
        callback(state);
    }
}
