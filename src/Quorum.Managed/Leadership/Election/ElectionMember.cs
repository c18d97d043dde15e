using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// This process as a member of an election's group: gives ElectionRule the group's events, and sends the messages that
// the rule returns. It lives until it is disposed or its connection ends. Its loops run on the renewal thread
// (docs/design.md, "Threads").
internal sealed class ElectionMember : IAsyncDisposable
{
    // How often the rule looks at the time. It also does so after each event.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(1);

    // How long this process stays in the group when it has no term and is no candidate. After a term that has lapsed, a
    // process that wants to lead again calls LeadAsync at once.
    private static readonly TimeSpan RejoinTimeout = TimeSpan.FromSeconds(1);

    // If the lease is renewed late, the work can be stopped although the term still runs. After a term that has lasted
    // longer than this, the process stays in the group to lead again. After a shorter term it leaves the group, so that
    // a process whose renewals are often late hands leadership to another one.
    private static readonly TimeSpan ShortestSteadyTerm = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly string _name;
    private readonly TimeProvider _time;
    private readonly PacemakerPresence? _pacemaker;
    private readonly CpgConnection _group;
    private readonly ElectionLease _lease;
    private readonly ElectionMemory _memory;
    private readonly ElectionClock _clock;
    private readonly ElectionRule _rule;
    private readonly LeaseDurations _durations;
    private readonly ElectionExplainer _explainer;
    [SuppressMessage("Usage", "CA2213", Justification = "The loops may still use it. Once cancelled, it owns nothing.")]
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    private volatile Action<IOException>? _reportMemory;

    // Wakes the send loop. It is set by the first event after a step of the rule, or by PoolCheck.
    private Signal _heard = new();
    private Candidacy? _candidacy;
    private TaskCompletionSource<ElectionTerm>? _wanted;
    private ElectionTerm? _term;
    private Moment _termBegan;
    private Moment _candidateUntil;

    private ElectionMember(
        string name,
        TimeProvider time,
        PacemakerPresence? pacemaker,
        CpgConnection group,
        ElectionLease lease,
        ElectionMemory memory,
        LeaseDurations durations)
    {
        _name = name;
        _time = time;
        _pacemaker = pacemaker;
        _group = group;
        _lease = lease;
        _memory = memory;
        _durations = durations;
        _candidateUntil = time.Now();
        _clock = memory.Recall(time.GetUtcNow(), time.Now());
        _rule = new ElectionRule(_clock, durations);
        _explainer = new ElectionExplainer(name, lease, _rule, durations, time);
        // Write the file now, so that a full /dev/shm cannot make a later write fail.
        memory.Keep(_clock);
        _running = Task.Run(RunAsync, CancellationToken.None);

        // Observes the exception of the loops. After a term that has lapsed, nobody may be left to ask why the
        // connection has ended.
        _ = _running.ContinueWith(
            static ended => ended.Exception,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    // Why this process cannot save the last fencing token for the next process of its node; null if it can.
    public IOException? MemoryProblem => _memory.Problem;

    public TimeSpan MinRemaining => ElectionRule.MinRemaining(_lease.MinRemaining);

    // Whether the connection is still open.
    public bool IsRunning => !_running.IsCompleted && !_stop.IsCancellationRequested;

    private bool IsConnected => _group.Ipc.IsPeerConnected;

    public bool IsSimulated => _group.Ipc.IsSimulated;

    public SafeHandle? GroupSocket => LeaderSources.GroupSocketOf(_group);

    // Connects, and joins the group of the candidates. pacemaker: watches for Pacemaker, whose appearance ends the
    // election; null if the election goes on beside Pacemaker.
    public static async Task<ElectionMember> JoinAsync(
        string name,
        LeaderElectionOptions options,
        ElectionConnector connector,
        TimeProvider time,
        PacemakerPresence? pacemaker,
        LeaseDurations durations,
        Action<Exception?> report,
        CancellationToken cancellationToken)
    {
        CpgConnection group = await connector.ConnectGroupsAsync(cancellationToken).ConfigureAwait(false);

        // The lease's monitor starts between connecting and joining. It must not start before corosync has admitted
        // this process, because it makes connection attempts of its own. Nor should it start after the join, which
        // waits while corosync forms a ring: during that time the monitor learns what it need not wait for later.
        ElectionLease lease = new(options.Connection, time, connector.Configuration);
        try
        {
            await connector.JoinAsync(group, ElectionGroups.Candidates(name), report, cancellationToken)
                .ConfigureAwait(false);
            return new ElectionMember(
                name,
                time,
                pacemaker,
                group,
                lease,
                ElectionMemory.Open(options.Connection.SharedMemoryDirectory, name),
                durations);
        }
        catch
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    // Calls the handler now if there is a MemoryProblem. A write can fail later too, so it is also called at each step.
    public void ReportMemoryTo(Action<IOException> handler)
    {
        ReportMemory(handler);
        _reportMemory = handler;
    }

    // Makes this process a candidate, and waits for its term. Returns null if this process leaves the group first.
    // Throws the reason if the connection ends.
    public async Task<ElectionTerm?> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        TaskCompletionSource<ElectionTerm> wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_clock.LeavesHigher(candidacy.TokenAbove, _time.Now()))
            {
                throw new InvalidOperationException(
                    $"Something that '{_name}' writes to has seen the fencing token {candidacy.TokenAbove}. No "
                    + "election can give a higher one, because tokens are below 2^63. Find out who wrote it, and lower "
                    + "the highest token that is stored there.");
            }

            _clock.HearToken((long)candidacy.TokenAbove, _time.Now());
            _candidacy = candidacy;
            _wanted = wanted;
            _rule.IsCandidate = true;
        }

        await (await Task.WhenAny(wanted.Task, _running).WaitAsync(cancellationToken).ConfigureAwait(false))
            .ConfigureAwait(false);
        return wanted.Task.IsCompleted ? await wanted.Task.ConfigureAwait(false) : null;
    }

    // Renews the term, and returns its end: the time at which another process can lead if this one hears nothing more.
    // Ends a term whose time is over.
    public Moment RenewOrExpire(ElectionTerm term)
    {
        lock (_lock)
        {
            Moment now = Renew().Now;
            if (term == _term && _rule.IsLeading && EndIfConnected(now) is { } end)
            {
                return term.LastEnd = end;
            }

            if (!term.IsLost)
            {
                term.Lose(_explainer.WhyNotRenewed(IsConnected));
            }

            return term.LastEnd;
        }
    }

    // Why the current term is near its end. If it has less time left than a healthy term, this is why it was not
    // renewed. Otherwise it is a recent pause of this process, or null if there was none: after a pause, a renewal can
    // come just after the work was told to stop, and the pause is still the reason.
    public string? WhyEnding()
    {
        lock (_lock)
        {
            Moment now = _time.Now();
            return _rule.End(now) - now < MinRemaining ? _explainer.WhyNotRenewed(IsConnected) : _explainer.Pause;
        }
    }

    // Withdraws this process as a candidate after the work of the term has ended. staysCandidate: the work was stopped
    // only because the term was about to end, so the caller will ask to lead again. Returns whether this process may
    // stay in the group. It may if the term no longer holds the others back, because it has run out or was given up.
    public bool EndCandidacy(ElectionTerm term, bool staysCandidate)
    {
        lock (_lock)
        {
            Moment now = Renew().Now;
            _rule.IsCandidate = false;
            _candidacy = null;
            _candidateUntil = now;
            if (staysCandidate && term == _term && _rule.IsLeading && now - _termBegan > ShortestSteadyTerm)
            {
                _rule.GiveUp();
            }

            return term != _term || !_rule.IsLeading;
        }
    }

    // Leaves the group, which tells the others that this process does not lead.
    public async ValueTask LeaveAsync()
    {
        try
        {
            await _group.LeaveAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is QuorumException or InvalidOperationException)
        {
            // The other members then learn of it when the connection ends.
        }

        await DisposeAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync()
    {
        try
        {
            await RenewalThread.Enter(MonitorClock.IsReal(_time));
            Task watching = _pacemaker?.WatchAsync(_group, _stop.Token) ?? Task.CompletedTask;
            Task reading = new ElectionReader(_group, _time, Read, ExtendTerm).RunAsync(Tick, _stop.Token);
            Task sending = SendLoopAsync(_stop.Token);
            Task first = await Task.WhenAny(reading, sending).ConfigureAwait(false);

            // The following steps need the thread pool, and the work must not wait for that.
            LoseTerm();
            await _stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(reading, sending, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first.ConfigureAwait(false);
        }
        finally
        {
            await RenewalThread.Leave();

            // These are disposed in reverse order, so the group is first. All three are disposed even if LoseTerm or
            // one of the disposals throws.
            await using ConfiguredAsyncDisposable lease = _lease.ConfigureAwait(false);
            using ElectionMemory memory = _memory;
            await using ConfiguredAsyncDisposable group = _group.ConfigureAwait(false);
            LoseTerm();
        }
    }

    // Ends the term because this connection is ending. corosync reports that to the others, who may lead
    // ElectionRule.MaxRemaining later.
    private void LoseTerm()
    {
        lock (_lock)
        {
            _term?.Lose(ElectionReasons.Disconnected);
            _term = null;
        }
    }

    private void ExtendTerm(Moment allReadAt)
    {
        lock (_lock)
        {
            if (!_lease.IsDenied && _lease.Facts is { } lease)
            {
                _rule.Extend(_time.Now(), allReadAt, lease);
            }
        }
    }

    private void Read(CpgNotification notification)
    {
        lock (_lock)
        {
            switch (notification)
            {
                case CpgMessage message when ElectionMessage.Read(message.Data.Span) is { } said:
                    _rule.Read(message.Sender, said, _time.Now());
                    _memory.Keep(_clock);
                    break;
                case CpgGroupChanged change:
                    _rule.GroupChanged(change, _group.Self!.Value, _time.Now());
                    break;
                case CpgRingChanged ring:
                    _rule.RingChanged(ring.RingId, ring.Members, _time.Now());
                    break;
                default:
                    break;
            }
        }

        WakeSendLoop();
    }

    private void WakeSendLoop()
    {
        lock (_lock)
        {
            _heard.Set();
        }
    }

    private async Task SendLoopAsync(CancellationToken cancellationToken)
    {
        ClaimObstacle obstacles = new(_name, _group, _pacemaker, ReadRing);
        PoolCheck pool = new(_time, WakeSendLoop);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await RenewalThread.Enter(MonitorClock.IsReal(_time));
            ElectionMessage? next;
            lock (_lock)
            {
                _heard = _heard.IsSet ? new() : _heard;
                (QuorumLease? lease, Moment now) = Renew();
                if (!_rule.IsCandidate && _term is null && now - _candidateUntil > RejoinTimeout)
                {
                    return;
                }

                RefuseGrace();
                next = _rule.Step(now, lease);
                BeginOrEndTerm();
                _explainer.Stepped(now, isCandidate: _wanted is not null);
            }

            bool isClaim = next is { Kind: ElectionMessageKind.Claim };
            QuorumException? obstacle = isClaim
                ? await obstacles.FindAsync(cancellationToken).ConfigureAwait(false)
                : null;
            if (next is { } message
                && (obstacle is not null || (isClaim && !pool.TryPass())
                    || !await TrySendAsync(message, cancellationToken).ConfigureAwait(false)))
            {
                lock (_lock)
                {
                    _rule.NotSent(message);
                }
            }

            _explainer.Report(_candidacy?.Reports, obstacle);
            ReportMemory(_reportMemory);
            Task tick = Task.Delay(obstacle is null ? Tick : SendTimeout, _time, cancellationToken);
            _ = await Task.WhenAny(tick, _heard.WaitAsync()).ConfigureAwait(false);
        }
    }

    private void ReportMemory(Action<IOException>? handler)
    {
        if (MemoryProblem is { } problem)
        {
            handler?.Invoke(problem);
        }
    }

    // Renews or ends the rule's term, and returns the lease and the time that it has used. The lease must be read
    // before the time. Otherwise a process that is suspended between the two would get a lease from after its stall
    // with a time from before it. It would renew a term that had ended meanwhile, and so go on to lead after another
    // leader.
    private (QuorumLease? Lease, Moment Now) Renew()
    {
        QuorumLease? lease = _lease.Current;
        Moment now = _time.Now();
        _rule.Renew(now, lease);
        if (_lease.Facts is { } facts)
        {
            _rule.Limit(now, facts.Length);
        }

        // A reload can bring the end forward. A term that lapses then must not name the end that it had before.
        if (_term is not null && _rule.IsLeading)
        {
            _term.LastEnd = Moment.Earlier(_term.LastEnd, _rule.End(now));
        }

        return (lease, now);
    }

    // The end of the term; null if the connection has ended. corosync reports that to the others at once, and they wait
    // only for ElectionRule.MaxRemaining from then. This process's loops may be held up, and notice it later. So the
    // connection is checked here, after the time was read.
    private Moment? EndIfConnected(Moment now) => IsConnected ? _rule.End(now) : null;

    private NodeList ReadRing()
    {
        lock (_lock)
        {
            return _rule.Nodes;
        }
    }

    // Fails the wait for a term if the work's grace cannot fit into a term. It does so as soon as the cluster's
    // timeouts are known, or are known to give no lease. If it waited for the term, each leader would throw, on one
    // node after the other. If it failed any earlier, the message would name a grace that is refused next.
    private void RefuseGrace()
    {
        if (_wanted is { } wanted && _candidacy is { Grace: { } grace }
            && (_lease.MinRemaining is not null || _lease.Problem is not null)
            && PeriodWork.GraceTooLong($"the term of '{_name}'", grace, MinRemaining, ElectionRule.MaxSeenRemaining)
                is { } error)
        {
            _wanted = null;
            _rule.IsCandidate = false;
            wanted.SetException(new InvalidOperationException(error.Message, new ShortTermException(MinRemaining)));
        }
    }

    // Creates or ends the ElectionTerm when the rule has begun or ended a term. The ElectionTerm is also lost when a
    // higher fencing token becomes known, and when Pacemaker appears. In those two cases the rule keeps the lead until
    // the work has ended.
    private void BeginOrEndTerm()
    {
        if (!_rule.IsLeading)
        {
            _term?.Lose(_explainer.WhyNotRenewed(IsConnected));
            _term = null;
        }
        else if (_term is not null)
        {
            if (_rule.HasLowToken || _pacemaker is { Appeared.IsCancellationRequested: true })
            {
                _term.Lose(_rule.HasLowToken ? ElectionReasons.LowToken : ElectionReasons.PacemakerAppeared);
            }
        }
        else if (_wanted is not null && _rule.HasLowToken)
        {
            // This process was elected again while the work of its last term still ran, and that work then learnt of a
            // higher fencing token. So the new term's fencing token is too low.
            _rule.GiveUp();
        }
        else if (_wanted is { } wanted && EndIfConnected(_time.Now()) is { } end)
        {
            _memory.Keep(_clock);
            _termBegan = _time.Now();
            _term = new ElectionTerm(this, (ulong)_rule.Token, _time.GetUtcNow(), end);
            _wanted = null;
            wanted.SetResult(_term);
        }
    }

    // Returns whether the message was sent. Gives up after SendTimeout, because a message that has to wait longer is
    // old when it arrives.
    private async Task<bool> TrySendAsync(ElectionMessage message, CancellationToken cancellationToken)
    {
        using CancellationTokenSource late = new(SendTimeout, _time);
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await _group.SendAsync(message.ToBytes(), limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (
            e is OperationCanceledException or QuorumException
            && e is not QuorumConnectionClosedException
            && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (InvalidOperationException e) when (e is not ObjectDisposedException)
        {
            // This process is leaving the group. An exception would end its connection, and the others would then wait
            // as they do after a crash.
            return false;
        }
    }
}
