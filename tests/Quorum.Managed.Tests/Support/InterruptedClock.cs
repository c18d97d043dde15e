using System.Diagnostics;

namespace Quorum.Managed.Tests;

// Lets something happen at one reading of the clock, as if the process were suspended there.
internal sealed class InterruptedClock(TimeProvider time) : TimeProvider, IPausableClock
{
    private int _thread;
    private (int Reading, Action? Before, Action? After) _interruption;
    private volatile Action? _afterReading;

    // By the calling thread, since the last call of InterruptAt.
    public int Readings { get; private set; }

    public PauseWatch? Pauses => PauseWatch.Of(time);

    public override long TimestampFrequency => time.TimestampFrequency;

    // Counts the readings of the calling thread.
    public void InterruptAt(int reading, Action? before = null, Action? after = null) =>
        (_thread, _interruption, Readings) = (Environment.CurrentManagedThreadId, (reading, before, after), 0);

    // Once, on any thread, after the first reading that the condition chooses by the types on its call stack.
    public void InterruptWhen(Func<Predicate<Type>, bool> condition, Action after) => _afterReading = () =>
    {
        string stack = new StackTrace().ToString();
        if (condition(type => stack.Contains($"{type.FullName}.", StringComparison.Ordinal)))
        {
            _afterReading = null;
            after();
        }
    };

    public override long GetTimestamp()
    {
        long timestamp = Read();
        _afterReading?.Invoke();
        return timestamp;
    }

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);

    private long Read()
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
}
