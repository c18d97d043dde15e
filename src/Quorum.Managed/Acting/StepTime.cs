namespace Quorum.Managed;

// Waits until a step of a user's work fits into the time that is left.
internal static class StepTime
{
    // How often to look whether the time was renewed.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    // left: null if there is no time for a step now.
    // least: what is left just before a renewal. A step that needs more would wait while all is well.
    public static async Task WaitAsync(
        TimeSpan step,
        Func<TimeSpan?> left,
        Func<TimeSpan?> least,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(step, TimeSpan.Zero);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (least() is { } limit && step >= limit)
            {
                throw new InvalidOperationException(
                    $"A step of {Durations.FormatExact(step)} is too long: at the timeouts of this cluster the "
                    + $"longest is {Durations.FormatLongestBelow(limit)}. Divide the step.");
            }

            if (left() > step)
            {
                return;
            }

            await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    // Never zero. If the lease ends between the two readings, Current is read again, which tells the work to stop. Work
    // that saw the end first, and returned, would count as finished.
    public static TimeSpan? LeftOfLease(IQuoratePeriods monitor)
    {
        while (monitor.Current.LeasedUntil is { } end)
        {
            if (end - monitor.Time.Now() is { Ticks: > 0 } left)
            {
                return left;
            }
        }

        return null;
    }

    public static Task WaitForLeaseAsync(IQuorumMonitor monitor, TimeSpan step, CancellationToken cancellationToken)
    {
        IQuoratePeriods? periods = monitor as IQuoratePeriods;
        return WaitAsync(
            step,
            () => monitor.LeaseRemaining ?? ThrowIfStopped(monitor, cancellationToken),
            () => periods?.Period?.Period.MinRemaining,
            periods?.Time ?? TimeProvider.System,
            cancellationToken);
    }

    // A monitor that was disposed never has a lease again. The token is checked last, so that work which the disposal
    // has cancelled ends with that cancellation.
    private static TimeSpan? ThrowIfStopped(IQuorumMonitor monitor, CancellationToken cancellationToken)
    {
        bool isStopped = monitor.Current.UnknownReason == QuorumUnknownReason.Stopped;
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(isStopped, monitor);
        return null;
    }
}
