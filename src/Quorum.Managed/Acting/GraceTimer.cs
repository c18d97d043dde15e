using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// The grace of work that has just been told to stop. The expiry thread times it, because the work may fill the thread
// pool.
internal sealed class GraceTimer : IDisposable
{
    // A lease can end together with the grace. The library has then just queued some events itself, and an idle pool
    // may have no thread yet.
    private const int OrdinaryBacklog = 16;

    // How often to check again while the grace is extended: for a debugger, or because nobody else may act.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    // A pool that makes work wait for longer is not merely busy.
    private static readonly TimeSpan StarvationThreshold = TimeSpan.FromMilliseconds(100);

    // What work with a default grace gets while nobody else may act. It is a .NET host's default ShutdownTimeout.
    private static readonly TimeSpan PlannedGrace = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _over = new();
    private readonly PeriodWork _work;
    private readonly IActingPeriod _period;
    private readonly Moment _began;
    private readonly IExpiryTimer? _timer;

    // When the pool first had a thread on which the work could end.
    private readonly Task<Moment> _served;

    // Noted when the grace ends. A moment later, the callers of other overdue work can have filled the queue.
    private volatile bool _hadBacklog;

    private volatile bool _wasExtended;

    public GraceTimer(PeriodWork work, IActingPeriod period)
    {
        _work = work;
        _period = period;
        _began = work.Time.Now();
        _served = Queue(work.Time.Now);
        Over = _over.Task;
        try
        {
            _timer = ExpiryThread.Create(work.Time, Check);
        }
        catch (Exception e) when (ThreadLimit.IsCauseOf(e))
        {
            // The expiry thread has ended with the last monitor, and this process can start no other.
            Over = Task.Delay(work.Grace, work.Time);
        }

        if (work.Grace != Timeout.InfiniteTimeSpan)
        {
            _timer?.SetTo(_began + work.Grace);
        }
    }

    // Completes on a thread that the caller's code may block.
    public Task Over { get; }

    private Moment ServedAt => _served.IsCompletedSuccessfully ? _served.Result : _work.Time.Now();

    private TimeSpan GraceWhileAlone => _work.HasDefaultGrace ? PlannedGrace : _work.Grace;

    public TimeoutException CreateException()
    {
        // A loss can cut the longer grace short.
        TimeSpan had = _wasExtended && _work.HasDefaultGrace
            ? TimeSpan.FromSeconds(Math.Floor((_work.Time.Now() - _began).TotalSeconds * 10) / 10)
            : _work.Grace;
        TimeSpan waited = ServedAt - _began;
        bool isStarved = (waited > _work.Grace / 2 && waited > StarvationThreshold) || _hadBacklog;
        return new TimeoutException(
            $"The work still runs {Durations.FormatExact(had)} after {_period.Name} ended or it was cancelled. "
            + (isStarved && MonitorClock.IsReal(_work.Time)
                ? "The thread pool is starved, so the work may have had no thread on which to end. Find the code "
                + "that blocks threads of the pool."
                : "Make the work end sooner when its cancellation token is cancelled."));
    }

    public void Dispose() => _timer?.Dispose();

    private static Task<Moment> Queue(Func<Moment> read)
    {
        try
        {
            return Task.Factory.StartNew(
                read, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default);
        }
        catch (Exception e) when (ThreadLimit.IsCauseOf(e))
        {
            // The pool needs another thread, and can start none.
            return new TaskCompletionSource<Moment>().Task;
        }
    }

    private void Check()
    {
        Moment now = _work.Time.Now();
        _hadBacklog = ThreadPool.PendingWorkItemCount > ThreadPool.ThreadCount + OrdinaryBacklog;

        // Work cannot end while it stands at a breakpoint. A test, however, may wait for just this exception.
        bool isDebugged = _work.IsDebugged() && !_period.IsSimulated;

        // While nobody else may act, as at a planned stop, the time in the pool's queue does not count. If a host stops
        // the work's service, the host waits instead, for its own ShutdownTimeout.
        Moment since = MonitorClock.IsReal(_work.Time) ? ServedAt : _began;
        bool hasTimeIfAlone = !_work.ServiceStopping.IsCancellationRequested && now - since < GraceWhileAlone;
        if (isDebugged || (hasTimeIfAlone && !_work.RenewOrExpireAndCheckEnding(_period)))
        {
            _wasExtended = true;
            _timer?.SetTo(now + Interval);
        }
        else if (ExpiryThread.IsCurrent)
        {
            _period.Calls.Threads.Run(() => _over.TrySetResult());
        }
        else
        {
            // A test has moved its clock, and expects the outcome when that call returns.
            _ = _over.TrySetResult();
        }
    }
}
