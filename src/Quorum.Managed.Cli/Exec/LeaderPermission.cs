using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// The command may run while this process is the leader. exec holds the term until no process of the command is left.
// Only then may others lead. grace: from the command line; null means the election's default.
internal sealed class LeaderPermission(LeaderElection election, TimeSpan? grace, TimeSpan maxStaleness) : Permission
{
    private readonly CancellationTokenSource _stop = new();

    // Completes when this process leads.
    private Task<SharedTerm>? _next;
    private Action _changed = static () => { };

    // The term that a command may start with.
    private SharedTerm? _term;
    private Moment _now;
    private Moment? _end;

    public override string Subject => "leadership of " + election.Name;

    public override string Granted => "the leader of " + election.Name;

    public override string Missing => "not the leader of " + election.Name;

    public override bool IsHeld => _term is { Lasts: true } && (_end is null || _now < Deadlines.TermAt);

    // A term that is lost does not come back.
    public override bool IsDenied => !IsHeld;

    public override Moment ConfirmedAt => _now;

    // If Pacemaker chooses the leader, nobody else acts before this process has let go. Even so, an exec that hangs
    // must not keep the others waiting until this node is fenced.
    public override CommandDeadlines Deadlines => _end is { } end
        ? Plan.DeadlinesUntil(end)
        : new CommandDeadlines(_now + maxStaleness, CommandDeadlines.Never);

    public override Moment? Deadline => Deadlines.DeadAt;

    public override ulong Token => _term?.Term.Token ?? 0;

    public override int MissingCode => Error is null ? ExitCodes.NotQuorate : ExitCodes.Unknown;

    public override SafeHandle? GroupSocket => _term?.Term.GroupSocket;

    // A process that is suspended cannot let go. Pacemaker waits for it, and then has the node fenced.
    public override string? WhyNotSuspend => (_term ?? Next) is { Term.Expires: false }
        ? $"not suspended: this node would be fenced when Pacemaker moves {election.Name}"
        : null;

    // Why this process is not a candidate any more, or does not lead yet.
    private Exception? Error => _next?.Exception?.InnerException ?? election.Failure;

    // This process leads, and exec has not taken the term yet.
    private SharedTerm? Next => _next is { IsCompletedSuccessfully: true } next ? next.Result : null;

    private StopPlan Plan => StopPlan.ForTerm(grace, _term?.MinRemaining);

    public override void Start(Action changed)
    {
        _changed = changed;
        election.Changed += (_, _) => changed();
        Enter();
    }

    public override void Read(Moment now)
    {
        _now = now;
        _end = _term?.RenewOrExpire();
    }

    public override void Begin()
    {
        if (_term is null && Next is { } next)
        {
            _term = next;
            _next = null;
            Read(_now);
        }
    }

    // An elected term reports an end that is at most ElectionRule.MaxRemaining after the time at which it is asked. So
    // compare with _now, which was read before _end: a later time could make a healthy term look too short.
    public override bool CanStart(TimeSpan held) => _end is not { } end || Plan.CanStart(end - _now);

    // An elected term that is lost is never renewed. One that is only near its end may be.
    public override bool IsEnding(Moment next) =>
        base.IsEnding(next) || (_end is not null && _term is { Lasts: false });

    // The election's own message would name the grace that it was given, which includes KillTime.
    public override string? Refusal(Moment now)
    {
        InvalidOperationException? refused = _next?.Exception?.InnerException as InvalidOperationException;
        TimeSpan? least = (refused?.InnerException as ShortTermException)?.MinRemaining ?? _term?.MinRemaining;
        return StopPlan.ForTerm(grace, least).Refusal("the election " + election.Name) ?? refused?.Message;
    }

    public override void Release()
    {
        if (_term is { } gone)
        {
            // The term may have been given up only because its end was near.
            gone.StaysCandidate = gone.Lasts && !_stop.IsCancellationRequested;
            _term = null;
            gone.LeaveAndEndIfLast();
            Enter();
        }
    }

    public override WaitingReason? Waiting() => IsHeld ? null : WaitingReason.Of(Error, election.Leader, ToString());

    // If the term still lasts, a renewal came after the guard had acted.
    public override string WhyStopped() => _term?.Term.EndReason
        ?? (_term is not { Lasts: true } ? ToString()
            : _end is null ? "exec itself did not run within --max-staleness; this machine may be overloaded, or a CPU "
                + "limit may be used up"
            : "the term was not renewed in time; a longer --lease-duration or a shorter --grace leaves more time. "
                + "A CPU limit or a MemoryHigh= that is used up can also cause this");

    // The election also names this node just before and after a term, and while another process leads here.
    public override string ToString() => Error?.Message
        ?? election.Status.Wait
        ?? LeaderWait.StateOf(election)
            + (election.Leader is { IsThisNode: true } ? ", but this process does not" : "");

    // Returns when others may lead.
    public override void Dispose()
    {
        Withdraw();
        election.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _stop.Dispose();
    }

    // Gives up the term and the candidacy without blocking. The simulation calls it instead of Dispose.
    public void Withdraw()
    {
        // First, so that this process does not stand for election again.
        _stop.Cancel();
        Release();
        _ = _next?.ContinueWith(
            static next => next.Result.LeaveAndEndIfLast(),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion,
            TaskScheduler.Default);
    }

    private void Enter()
    {
        if (!_stop.IsCancellationRequested)
        {
            _next = Task.Run(async () =>
            {
                // The default grace is half of a short term, so the other half must hold KillTime. Otherwise each
                // node would win the lead and only then refuse, and "wait --leader" would exit with 0 on all of them.
                TimeSpan needed = (grace ?? StopPlan.KillTime) + StopPlan.KillTime;
                SharedTerm term = await election.EnterTermAsync(needed, _stop.Token);
                _ = term.Lost.UnsafeRegister(static changed => ((Action)changed!)(), _changed);
                _changed();
                return term;
            });
        }
    }
}
