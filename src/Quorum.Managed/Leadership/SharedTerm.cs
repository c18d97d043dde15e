using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// The terms of this process, one after the other. All calls that run work in an election share the current term.
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose handle nobody asked for owns nothing.")]
internal sealed class SharedTerms(string election, ILeaderSource source, IElectionReports reports)
{
    private readonly SemaphoreSlim _gate = new(1);
    private volatile SharedTerm? _last;
    private ulong _tokenAbove;

    // Whether a call waits for a term.
    public bool IsWanted => _gate.CurrentCount == 0;

    // Waits until this process leads. The caller leaves the term when it is done.
    public async Task<SharedTerm> EnterAsync(TimeSpan? grace, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_last is { } last)
            {
                if (last.TryEnter())
                {
                    return last;
                }

                await last.Ended.WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            Candidacy candidacy = new(Volatile.Read(ref _tokenAbove), grace, reports);
            return _last = new SharedTerm(
                election, await source.LeadAsync(candidacy, cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            reports.Waits(null);
            _gate.Release();
        }
    }

    // Resigns when the election is disposed, which cancels its calls. Completes when others may lead, or when work has
    // outlived its grace. The process must end then, so nothing may wait for that work.
    public async Task CloseAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        _gate.Release();
        Task resigned = ResignAsync(CancellationToken.None);
        await (_last is { } last ? Task.WhenAny(resigned, last.WorkOverdue) : resigned).ConfigureAwait(false);
    }

    // Stops the work of the current term, and completes when others may lead. If that work itself is the caller, it
    // completes at once, because the work would wait for its own end.
    public Task ResignAsync(CancellationToken cancellationToken)
    {
        if (_last is not { } last)
        {
            return Task.CompletedTask;
        }

        last.StopWork();
        return last.IsCalledByWork ? Task.CompletedTask : last.Ended.WaitAsync(cancellationToken);
    }

    // Handles a store's refusal of a term's fencing token: later terms need a token above highestSeen.
    //
    // A write of an earlier term can be refused late, because the store has seen the current term's token. So the
    // current term ends only if it is the refused one, or if its token is below highestSeen too. A late refusal that
    // names the current term's token does not raise the limit, because a key without uptime gives it again.
    public void Refuse(SharedTerm refused, ulong highestSeen)
    {
        ulong limit = _last is { } own && own != refused && own.Term.Token == highestSeen ? 0 : highestSeen;
        ulong before;
        while ((before = Volatile.Read(ref _tokenAbove)) < limit
            && Interlocked.CompareExchange(ref _tokenAbove, limit, before) != before)
        {
            // Another thread was told of a refusal at the same time.
        }

        if (_last is { } last && (last == refused || last.Term.Token < highestSeen))
        {
            last.Forfeit(
                $"a store has refused the fencing token {last.Term.Token}, because it has seen {highestSeen}. This "
                + "process leads again only with a higher token");
        }
    }
}

// A term with a count of the calls that use it, each until its work has ended. When the last call leaves, others may
// lead.
[SuppressMessage("Design", "CA1001", Justification = "The token outlives the term. A source without a timer owns nothing.")]
internal sealed class SharedTerm : IActingPeriod
{
    // The term whose work the present code belongs to, with everything that the work has started.
    private static readonly AsyncLocal<SharedTerm?> Working = new();

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _link;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _workOverdue = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _users = 1;
    private volatile bool _isForfeited;
    private volatile string? _reason;

    public SharedTerm(string election, ILeaderTerm term)
    {
        Name = $"the term of '{election}'";
        Term = term;
        Calls = new(term.Threads);
        _link = term.Lost.UnsafeRegister(static self => ((SharedTerm)self!).StopWork(), this);
    }

    public string Name { get; }

    public ILeaderTerm Term { get; }

    // Cancelled when the term is over (Term.Lost), when this process resigns, when a store has refused the token, and
    // when nobody uses the term any more. Its callbacks are the library's own, and do not block.
    public CancellationToken Lost => _lost.Token;

    public bool Lasts => !IsLost;

    public bool IsLost => _lost.IsCancellationRequested || Term.IsLost;

    public bool OthersMayAct => _isForfeited || Term.IsLost;

    // Why work of this term has been told to stop, as ILeaderTerm.EndReason. Null if this process has resigned.
    public string? EndReason => IsLost && !OthersMayAct
        ? null
        : _reason ?? Term.EndReason ?? (Term.IsLost ? "its term was lost" : "its term was not renewed in time");

    public bool IsSimulated => Term.IsSimulated;

    public TimeSpan? MinRemaining => Term.MinRemaining;

    // Keeps no cancellation tokens of finished work, because another process may lead when the work has finished.
    public FinishedWork? Finished => null;

    public RunningCalls Calls { get; }

    // Completes when others may lead.
    public Task Ended => _ended.Task;

    // Completes when some of its work has outlived its grace.
    public Task WorkOverdue => _workOverdue.Task;

    public bool IsCalledByWork => Working.Value == this;

    // Whether the work was stopped only because the term's end was near, and is to start again. Set it before the last
    // call leaves.
    public bool StaysCandidate { get; set; }

    public bool TryEnter()
    {
        lock (_lock)
        {
            if (_users == 0 || IsLost)
            {
                return false;
            }

            // The term goes on, so an earlier stop of its work no longer says why it ends.
            StaysCandidate = false;
            _users++;
            return true;
        }
    }

    public Moment? RenewOrExpire() => Term.RenewOrExpire();

    public Task RunWorkAsync(Func<Task> work)
    {
        Working.Value = this;
        return work();
    }

    // The last user gives the term back to its source, so that others may lead.
    public void LeaveAndEndIfLast()
    {
        lock (_lock)
        {
            if (--_users > 0)
            {
                return;
            }
        }

        _ = EndAsync();
    }

    // Tells the work to stop, and lets no further call enter. If the source has not lost the term, nobody else leads
    // yet.
    public void StopWork() => _lost.Cancel();

    // Stops the work while others may already act: the time of the term is over, or a store has seen the token of
    // another leader. reason: null if the source knows it.
    public void Forfeit(string? reason = null)
    {
        _reason ??= reason;
        _isForfeited = true;
        StopWork();
    }

    // Reports that work has outlived its grace. This ends only the election's wait for that work: the term lasts until
    // the work has left it.
    public void ReportOverdueWork() => _workOverdue.TrySetResult();

    private async Task EndAsync()
    {
        StopWork();
        await _link.DisposeAsync().ConfigureAwait(false);
        try
        {
            await Term.EndAsync(StaysCandidate).ConfigureAwait(false);
        }
        finally
        {
            // The next term, and whoever resigns, would otherwise wait forever.
            _ended.SetResult();
        }
    }
}
