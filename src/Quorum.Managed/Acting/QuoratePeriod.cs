namespace Quorum.Managed;

// A quorate period. It has two cancellation tokens, one for the work that the library runs and one for users, so that a
// user's blocking callback cannot delay the end of the work.
internal sealed class QuoratePeriod(MonitorCore core, Moment began, QuoratePeriod? before) : IActingPeriod
{
    // The period before, if the cancellation of its tokens may still be under way.
    private readonly QuoratePeriod? _before = before is { HasEnded: false } ? before : null;
    private readonly LazyToken _work = new();
    private readonly LazyToken _users = new();
    private volatile bool _isClosed;

    public string Name => core.LeaseEnd is null ? "the quorate period" : "the lease of quorum";

    public Moment Began => began;

    public bool Lasts => core.Period == this && !_isClosed;

    public CancellationToken Lost => _work.Token;

    public bool IsLost => _isClosed;

    public bool IsSimulated { get; } = core.IsSimulated;

    public TimeSpan? MinRemaining => core.Facts.MinLeaseRemaining;

    public FinishedWork Finished { get; } = new();

    public RunningCalls Calls { get; } = new(ThisProcess.LossThreads);

    // The pause of this process that has ended the period, if one has. It is set before Lost is cancelled.
    public ProcessPause? EndedBy { get; set; }

    // For QuorumMonitor.QuorumLost.
    public CancellationToken Users => _users.Token;

    // Whether this period and all earlier ones have ended. A reader may still hold the token of an earlier period.
    public bool HasEnded => _users.IsCancelled && _before is not { HasEnded: false };

    // The monitor renews its lease by itself.
    public Moment? RenewOrExpire() => core.LeaseEnd;

    // Does not wait: HasEnded may become true only a moment later. isLost: false if the monitor is only being stopped.
    // The cancellation tokens of finished work are then not cancelled, because their callbacks can be emergency stops,
    // and quorum was not lost.
    public void Close(bool isLost, Action<Exception>? unobservedError)
    {
        _isClosed = true;
        try
        {
            // Readers of the state wait for this token, so it must not queue behind the callbacks of running calls.
            if (_users.Close() is { } users)
            {
                LossThreads.CancelOnOwnThread(users, unobservedError);
            }
        }
        finally
        {
            if (_work.Close() is { } work)
            {
                Calls.Threads.RunOwn(() => TellWork(work, isLost, unobservedError));
            }
        }
    }

    // Finished work comes last, because it can have very many tokens. The thread that closes the period has no time for
    // them: it holds the monitor's lock, and can be the one that ends all leases and terms of this process.
    private void TellWork(CancellationTokenSource work, bool isLost, Action<Exception>? unobservedError)
    {
        TokenCanceller.Cancel(work, unobservedError);
        if (!isLost)
        {
            return;
        }

        SpinWait spin = default;
        while (!_users.IsCancelled)
        {
            spin.SpinOnce();
        }

        Finished.Lose(unobservedError);
    }

    // A token that nobody has taken has no callbacks, and needs no thread to cancel it. That matters if hundreds of
    // monitors lose quorum at once, because on a busy machine each start of a thread takes milliseconds.
    private sealed class LazyToken
    {
        private CancellationTokenSource? _source;

        public CancellationToken Token => LazyInitializer.EnsureInitialized(ref _source, static () => new()).Token;

        public bool IsCancelled => Volatile.Read(ref _source) is { IsCancellationRequested: true };

        // Returns the source that the caller must cancel. Null if nobody has taken the token, which is then cancelled.
        public CancellationTokenSource? Close()
        {
            CancellationTokenSource cancelled = new();
            cancelled.Cancel();
            return Interlocked.CompareExchange(ref _source, cancelled, null);
        }
    }
}
