using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Watches work that has outlived its grace, and ends the process only to keep that work from acting beside another
// process. The TimeoutException is not enough, because the caller may catch it, or never await the call. Nor is it
// enough to stop a host: a foreground thread, or another service that is slow to stop, would keep the process alive.
// Needs no thread of the pool, because the work may block them all.
//
// The work is too late while others may act, now or within its grace. A host's service is also too late when the
// host's ShutdownTimeout has passed, because the process would otherwise keep its term forever.
internal sealed class ProcessEnd
{
    public static readonly TimeSpan DefaultDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _tooLate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeriodWork _work;
    private readonly IActingPeriod _period;
    private readonly ServiceOfWork? _service;
    private readonly TimeSpan _exitDelay;
    private readonly string _reason;
    private readonly Moment? _shutdownEnds;
    private readonly IExpiryTimer? _timer;
    private Moment? _tooLateSince;

    private ProcessEnd(PeriodWork work, IActingPeriod period, ServiceOfWork? service, TimeSpan delay, string problem)
    {
        _work = work;
        _period = period;
        _service = service;
        _exitDelay = delay;
        _reason = service is null
            ? $"{problem} The library ends this process (option ExitDelay)."
            : $"{service.Name}: {problem} The library ends this process (setting ExitDelay).";
        _shutdownEnds = service is null || service.ShutdownTimeout == Timeout.InfiniteTimeSpan
            ? null
            : work.Time.Now() - work.Grace + service.ShutdownTimeout;
        try
        {
            _timer = ExpiryThread.Create(work.Time, Check);
        }
        catch (Exception e) when (ThreadLimit.IsCauseOf(e))
        {
            // The expiry thread has ended with the last monitor, and this process can start no other.
        }
    }

    // Completes when the work is too late for the first time.
    public Task TooLate => _tooLate.Task;

    // A disposed monitor cannot say whether its node is quorate. That is no reason to end a program that only used it
    // for a while. A host, however, disposes its monitor because the process is to end.
    private bool IsReleased => _service is null && _work.Monitor?.Current.UnknownReason == QuorumUnknownReason.Stopped;

    public static void CheckDelay(TimeSpan delay)
    {
        if (delay != Timeout.InfiniteTimeSpan && (delay < TimeSpan.Zero || delay > TimeSpan.FromDays(1)))
        {
            throw new ArgumentException("ExitDelay must be between zero and a day, or never.");
        }
    }

    // Begins to watch. Returns null if the process is never to be ended, and no host waits for TooLate.
    public static ProcessEnd? Watch(PeriodWork work, IActingPeriod period, string problem)
    {
        ServiceOfWork? service = work.FindService?.Invoke();
        TimeSpan delay = period.IsSimulated ? Timeout.InfiniteTimeSpan : service?.ExitDelay ?? work.ExitDelay;
        if (service is null && delay == Timeout.InfiniteTimeSpan)
        {
            return null;
        }

        ProcessEnd end = new(work, period, service, delay, problem);
        end.Check();
        return end;
    }

    private void Check()
    {
        Moment now = _work.Time.Now();
        bool isTooLate = _work.RenewOrExpireAndCheckEnding(_period)
            || (now >= _shutdownEnds && _service!.HasShutdownTimeout());
        Moment? tooLateSince;
        lock (_lock)
        {
            tooLateSince = _tooLateSince = isTooLate ? _tooLateSince ?? now : null;
        }

        if (isTooLate)
        {
            _ = _tooLate.TrySetResult();
        }

        if (_work.Ended.IsCompleted || IsReleased || (TooLate.IsCompleted && _exitDelay == Timeout.InfiniteTimeSpan))
        {
            _timer?.Dispose();
        }
        else if (tooLateSince is { } since && now - since >= _exitDelay && !_work.IsDebugged())
        {
            if (_period.Calls.TryClaimExit())
            {
                FailureExit.Force(_reason);
            }
        }
        else if (_timer is null)
        {
            Task.Delay(Interval, _work.Time).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Check);
        }
        else
        {
            _timer.SetTo(now + Interval);
        }
    }
}

// The background service of a .NET host that some work belongs to.
// HasShutdownTimeout: whether that timeout applies now. If the host has not started the service, it applies only while
// the host is stopping.
internal sealed record ServiceOfWork(
    string Name, TimeSpan ExitDelay, TimeSpan ShutdownTimeout, Func<bool> HasShutdownTimeout);
