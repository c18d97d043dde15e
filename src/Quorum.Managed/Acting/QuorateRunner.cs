namespace Quorum.Managed;

// One call of RunWhileQuorateAsync: waits for the next quorate period, and runs the work in it.
internal sealed class QuorateRunner(
    IQuoratePeriods monitor,
    Func<CancellationToken, Task> work,
    RunWhileQuorateOptions options,
    Action<Exception>? unobservedError)
{
    // A fake has no such option, because it never ends a process.
    public TimeSpan? ExitDelay { get; init; } = Timeout.InfiniteTimeSpan;

    // snapshots end when the monitor is disposed.
    public static async Task<QuorumSnapshot> WaitForQuorumAsync(
        IAsyncEnumerable<QuorumSnapshot> snapshots, string monitor)
    {
        await foreach (QuorumSnapshot snapshot in snapshots.ConfigureAwait(false))
        {
            if (snapshot.IsQuorate)
            {
                return snapshot;
            }
        }

        throw new ObjectDisposedException(monitor);
    }

    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            _ = await monitor.WaitForQuorumAsync(cancellationToken).ConfigureAwait(false);
            if (monitor.Period is (var period, var began))
            {
                await SettleAsync(period, began, cancellationToken).ConfigureAwait(false);

                // The lease of a fake has no timeouts behind it, only its length.
                TimeSpan grace =
                    options.GraceFor(period.MinRemaining ?? (period.RenewOrExpire() - monitor.Time.Now()));
                PeriodWork periodWork = new(work, grace, options.Strict, monitor.Time, unobservedError)
                {
                    Owner = monitor,
                    Monitor = options.Strict ? null : monitor,
                    ExitDelay = ExitDelay,
                    HasDefaultGrace = options.HasDefaultGrace,
                    DefaultGraceFor = options.FitsGrace ? options.GraceFor : null,
                };
                WorkOutcome outcome = await periodWork.RunAsync(period, cancellationToken).ConfigureAwait(false);
                if (outcome == WorkOutcome.Finished)
                {
                    return true;
                }

                cancellationToken.ThrowIfCancellationRequested();
                if (outcome == WorkOutcome.Stopped && !options.Restart)
                {
                    return false;
                }
            }
        }
    }

    // Waits until the node has been quorate for the settle time, or is not any more.
    private async Task SettleAsync(IActingPeriod period, Moment began, CancellationToken cancellationToken)
    {
        TimeSpan settle = options.SettleTime - (monitor.Time.Now() - began);
        if (settle > TimeSpan.Zero)
        {
            using CancellationTokenSource stop =
                CancellationTokenSource.CreateLinkedTokenSource(period.Lost, cancellationToken);
            await Task.Delay(settle, monitor.Time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}

// A monitor as a source of quorate periods.
internal interface IQuoratePeriods : IQuorumMonitor
{
    TimeProvider Time { get; }

    // The present one, and when it began. Null while the node is not quorate.
    (IActingPeriod Period, Moment Began)? Period { get; }
}
