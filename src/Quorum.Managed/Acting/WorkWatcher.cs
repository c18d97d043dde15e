using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Runs StopRule for work that has just been told to stop. The expiry thread does that, because the work may fill the
// thread pool. Thread-safe.
internal sealed class WorkWatcher : IDisposable
{
    // A lease can end together with the grace. The library has then just queued some events itself, and an idle pool
    // may have no thread yet.
    private const int OrdinaryBacklog = 16;

    // A pool that makes work wait for longer is not merely busy.
    private static readonly TimeSpan StarvationThreshold = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _overdue = new();
    private readonly TaskCompletionSource _stopsHost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeriodWork _work;
    private readonly IActingPeriod _period;
    private readonly Moment _toldAt;
    private readonly StopRule _rule;
    private readonly Action _lookIfDue;
    private readonly IExpiryTimer? _timer;

    // When the pool first had a thread on which the work could end. Null if the pool could start no thread.
    private readonly Task<Moment>? _served;
    private bool _wasExtended;
    private Moment? _nextLook;
    private volatile string? _problem;

    public WorkWatcher(PeriodWork work, IActingPeriod period)
    {
        (_work, _period, _toldAt) = (work, period, work.Time.Now());
        _rule = new(_toldAt, work.Grace, work.HasDefaultGrace, period.IsSimulated);
        _lookIfDue = LookIfDue;
        _served = NullAtThreadLimit(() => Task.Factory.StartNew(
            work.Time.Now, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default));
        _timer = NullAtThreadLimit(() => ExpiryThread.Create(work.Time, LookAtFirstAndThis));
        LookAt(_rule.FirstLook);
    }

    // Completes on a thread that the caller's code may block.
    public Task Overdue => _overdue.Task;

    public Task StopsHost => _stopsHost.Task;

    // The message of the TimeoutException. Null until the work is overdue.
    public string? Problem => _problem;

    // Known once the work is overdue.
    public bool MayEndProcess { get; private set; }

    public void Dispose()
    {
        _timer?.Dispose();
        _period.Calls.ForgetOverdue(_lookIfDue);
    }

    private static T? NullAtThreadLimit<T>(Func<T> start)
        where T : class
    {
        try
        {
            return start();
        }
        catch (Exception e) when (ThreadLimit.IsCauseOf(e))
        {
            return null;
        }
    }

    // Thousands of calls can become overdue at once, and the expiry thread needs seconds for them on a busy machine.
    // The first of them decides when the process ends, so its next look must not wait behind the others.
    private void LookAtFirstAndThis()
    {
        if (_period.Calls.LookAtFirstOverdue is { } lookAtFirst && lookAtFirst != _lookIfDue)
        {
            lookAtFirst();
        }

        Look();
    }

    private void LookIfDue()
    {
        Moment now = _work.Time.Now();
        bool isDue;
        lock (_lock)
        {
            isDue = _nextLook <= now;
        }

        // Without a timer, each look would begin another series of looks.
        if (isDue && _timer is not null)
        {
            Look();
        }
    }

    private void Look()
    {
        Moment now = _work.Time.Now();
        StopFacts facts = ReadFacts(now);
        (StopAction Action, Moment? NextLook) next;
        bool becomesOverdue;
        lock (_lock)
        {
            next = _rule.Decide(facts, now);
            _nextLook = next.NextLook;
            _wasExtended |= next.Action == StopAction.Wait;
            becomesOverdue = next.Action >= StopAction.Throw && _problem is null;
            if (becomesOverdue)
            {
                MayEndProcess = _rule.MayEndProcess(facts);
                _problem = DescribeProblem(facts, now);
            }
        }

        if (becomesOverdue && MayEndProcess)
        {
            FailureExit.ReplaceAbort(_work.Ended, FindReasonAtCrash);
        }

        if (MayEndProcess)
        {
            _period.Calls.OfferOverdue(_lookIfDue);
        }

        if (next.Action >= StopAction.StopHost)
        {
            _ = _stopsHost.TrySetResult();
        }

        if (next.Action == StopAction.EndProcess && _period.Calls.TryClaimExit())
        {
            FailureExit.Force(DescribeEnd(facts));
        }

        // The exception comes last, because the caller's code can block.
        LookAt(next.NextLook);
        if (becomesOverdue && ExpiryThread.IsCurrent)
        {
            _period.Calls.Threads.Run(_overdue.SetResult);
        }
        else if (becomesOverdue)
        {
            // A test has moved its clock, and expects the outcome when that call returns.
            _overdue.SetResult();
        }
    }

    private void LookAt(Moment? next)
    {
        if (next is not { } due)
        {
            Dispose();
        }
        else if (_timer is not null)
        {
            _timer.SetTo(due);
        }
        else
        {
            // The expiry thread has ended with the last monitor, and this process can start no other.
            Moment now = _work.Time.Now();
            Task.Delay(Moment.Later(due, now) - now, _work.Time).ConfigureAwait(false).GetAwaiter()
                .UnsafeOnCompleted(Look);
        }
    }

    private string? FindReasonAtCrash()
    {
        StopFacts facts = ReadFacts(_work.Time.Now());
        lock (_lock)
        {
            return _rule.EndsProcessAtCrash(facts) ? DescribeEnd(facts) : null;
        }
    }

    private string DescribeEnd(StopFacts facts) => facts.Host is null
        ? $"{_problem} The library ends this process (option ExitDelay)."
        : $"{_work.Service!.Name}: {_problem} The library ends this process (setting ExitDelay).";

    private StopFacts ReadFacts(Moment now)
    {
        HostFacts? host = _work.Service?.ReadHost();
        Moment servedAt = _served is { IsCompletedSuccessfully: true } ? _served.Result : now;
        return new(
            OthersMayAct: _work.RenewOrExpireAndCheckEnding(_period),
            HasEnded: _work.Ended.IsCompleted,
            WasQuorateAtDisposal: _work.Monitor is QuorumMonitor { WasQuorateAtDisposal: true },
            IsDebugged: _work.IsDebugged(),
            WaitedForPool: MonitorClock.IsReal(_work.Time) ? servedAt - _toldAt : TimeSpan.Zero,
            ExitDelay: host?.ExitDelay ?? _work.ExitDelay ?? StopRule.DefaultExitDelay,
            host);
    }

    // It runs when the grace ends. A moment later, the callers of other overdue work can have filled the pool's queue.
    private string DescribeProblem(StopFacts facts, Moment now)
    {
        // A loss can cut the longer grace short.
        TimeSpan had = _wasExtended && _work.HasDefaultGrace
            ? TimeSpan.FromSeconds(Math.Floor((now - _toldAt).TotalSeconds * 10) / 10)
            : _work.Grace;
        bool isStarved = (facts.WaitedForPool > _work.Grace / 2 && facts.WaitedForPool > StarvationThreshold)
            || ThreadPool.PendingWorkItemCount > ThreadPool.ThreadCount + OrdinaryBacklog;
        return $"The work still runs {Durations.FormatExact(had)} after {_period.Name} ended or it was cancelled. "
            + (isStarved && MonitorClock.IsReal(_work.Time)
                ? "The thread pool is starved, so the work may have had no thread on which to end. Find the code "
                + "that blocks threads of the pool."
                : "Make the work end sooner when its cancellation token is cancelled." + _work.Advice);
    }
}
