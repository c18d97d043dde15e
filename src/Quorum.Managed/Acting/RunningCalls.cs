namespace Quorum.Managed;

// What the running calls of one period share, so that no call needs a thread or a timer of its own.
internal sealed class RunningCalls
{
    public LossThreads Threads { get; } = new();

    public EndAlarms Alarms { get; } = new();

    // Of the calls that wait for a renewal of the period, only the one that has this turn looks for it.
    public SemaphoreSlim RenewalTurn { get; } = new(1);
}
