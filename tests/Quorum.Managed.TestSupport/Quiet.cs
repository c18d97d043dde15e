using System.Diagnostics;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// Time in which a test does nothing on purpose: a measurement's window, or an answer that is meant to be late.
/// <see cref="Wait"/> is for everything that a test waits for.
/// </summary>
public static class Quiet
{
    private static readonly ManualResetEventSlim Never = new();

    /// <summary>Blocks this thread for at least this time. Allocates nothing from the second call on.</summary>
    public static void For(TimeSpan time)
    {
        // The event counts with a coarser clock than a request's limit, and often returns some milliseconds early.
        long start = Stopwatch.GetTimestamp();
        while (time - Stopwatch.GetElapsedTime(start) is { Ticks: > 0 } left)
        {
            _ = Never.Wait((int)Math.Ceiling(left.TotalMilliseconds));
        }
    }
}
