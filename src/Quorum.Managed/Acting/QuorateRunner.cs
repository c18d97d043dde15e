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

    // Gets the default grace of strict work, each time before that work may start.
    public Action<TimeSpan>? ReportDefaultGrace { get; init; }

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
                PeriodWork periodWork = CreateWork(period);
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

    private PeriodWork CreateWork(IActingPeriod period)
    {
        // A fake can get a lease at any time.
        bool isStrict = options.Strict ?? monitor.IsLeased;
        options.Validate(isLeased: isStrict);

        TimeSpan? least = period.MinRemaining;
        TimeSpan grace = isStrict ? options.GraceFor(least) : options.Grace;
        bool fitsGrace = isStrict && options.HasDefaultGrace;
        if (fitsGrace && least is not null)
        {
            ReportDefaultGrace?.Invoke(grace);
        }

        return new(work, grace, isStrict, monitor.Time, unobservedError)
        {
            Owner = monitor,
            Monitor = isStrict ? null : monitor,
            ExitDelay = ExitDelay,
            HasDefaultGrace = options.HasDefaultGrace,
            DefaultGraceFor = fitsGrace ? options.GraceFor : null,
            Advice = isStrict ? " " + RunWhileQuorateOptions.HowToOutlastLease : "",
        };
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

    // Whether work is strict by default.
    bool IsLeased { get; }

    // The present one, and when it began. Null while the node is not quorate.
    (IActingPeriod Period, Moment Began)? Period { get; }
}
