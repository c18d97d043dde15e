namespace Quorum.Managed.Tests;

// The clock of a process that is suspended for a minute, just before one reading of this thread. Otherwise it stands
// still, so the expiry thread never finds a timer due.
internal sealed class JumpingClock : MonitorClock
{
    private int _thread;
    private int _readingsLeft;

    public override TimeSpan Suspended => TimeSpan.Zero;

    public override long TimestampFrequency => 1;

    public void JumpAt(int reading) => (_thread, _readingsLeft) = (Environment.CurrentManagedThreadId, reading);

    public override long GetTimestamp() =>
        _thread == Environment.CurrentManagedThreadId && --_readingsLeft <= 0 ? 61 : 1;
}
