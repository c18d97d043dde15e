using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// A clock whose process is paused only when the test says so, however busy the machine is.
internal sealed class PausableClock : SuspendableTimeProvider, IPausableClock
{
    private long _collectedTicks;

    public PausableClock() => Pauses = new(this, () => new TimeSpan(Volatile.Read(ref _collectedTicks)));

    public PauseWatch Pauses { get; }

    // The time passes, and no timer runs. collecting: the part of it that garbage collection takes.
    public void Pause(double seconds, double collecting = 0)
    {
        Pauses.Sleeps(TimeSpan.Zero);
        Collect(collecting);
        Jump(TimeSpan.FromSeconds(seconds));
        Pauses.Sleeps(null);
    }

    public void Collect(double seconds) => Interlocked.Add(ref _collectedTicks, TimeSpan.FromSeconds(seconds).Ticks);
}
