namespace Quorum.Managed.Testing.Tests;

// Lets something happen at one reading of the clock by the calling thread, as if its process were suspended there.
internal sealed class InterruptedClock(TimeProvider time) : TimeProvider
{
    private int _thread;
    private (int Reading, Action? Before, Action? After) _interruption;

    // By the calling thread, since the last call of InterruptAt.
    public int Readings { get; private set; }

    public override long TimestampFrequency => time.TimestampFrequency;

    public void InterruptAt(int reading, Action? before = null, Action? after = null) =>
        (_thread, _interruption, Readings) = (Environment.CurrentManagedThreadId, (reading, before, after), 0);

    public override long GetTimestamp()
    {
        if (_thread != Environment.CurrentManagedThreadId || ++Readings != _interruption.Reading)
        {
            return time.GetTimestamp();
        }

        _interruption.Before?.Invoke();
        long timestamp = time.GetTimestamp();
        _interruption.After?.Invoke();
        return timestamp;
    }

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);
}
