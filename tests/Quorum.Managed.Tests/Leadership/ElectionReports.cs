using System.Collections.Concurrent;

namespace Quorum.Managed.Tests;

// Keeps what a source of leaders reports, with all repeats and without ordinary waits.
internal sealed class ElectionReports(Action<Exception?>? failed = null) : IElectionReports
{
    private volatile string? _wait;

    public ConcurrentQueue<Exception?> Failures { get; } = [];

    public string? Wait => _wait;

    public void Fails(Exception? failure)
    {
        Failures.Enqueue(failure);
        failed?.Invoke(failure);
    }

    public void Waits(string? reason, bool isOrdinary = false) => _wait = isOrdinary ? null : reason;

    public void Warns(string advice)
    {
    }
}
