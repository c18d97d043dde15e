namespace Quorum.Managed;

// The lease of one monitor: docs/lease.md. MessageProof gives its start, LeaseTiming its length, and RingWait says when
// a new ring may use it. It does no I/O and has no lock. QuorumEvaluator owns it.
//
// Invariant: while a lease of this node runs, no leased monitor becomes Quorate in a ring without this node. A lease
// runs for less than consensus from a time after which every member was still in the ring. In a ring that may exclude a
// node, no leased monitor becomes Quorate before consensus has passed since the ring's members left the ring before.
// For an election, which has a reserve, LeaseTiming bounds both times.
internal sealed class NodeLease(TimeSpan margin, TimeProvider time, TimeSpan? reserve = null)
{
    private readonly LeaseTiming _timing = new(margin, time, reserve);
    private RingWait _wait = new();
    private RingProof? _proof;
    private Moment? _provedAt;
    private QuorumException? _statisticsError;
    private QuorumException? _groupError;

    // A daemon gives no lease before it has shown statistics, because corosync 2.x has none.
    private bool _hasStatistics;

    // Null before the first lease.
    public Moment? End { get; private set; }

    public bool IsRunning => End is { } end && time.Now() < end;

    // Nodes that the newest ring excludes may still have a lease.
    public bool IsWaiting => _wait.End is not { } end || time.Now() < end;

    // When the wait of the newest ring ends; null while that is not known.
    public Moment? WaitEnd => _wait.End;

    // Why the lease cannot be renewed; null if it can.
    public QuorumException? Refusal => DaemonRefusal ?? _groupError;

    // Why there is no lease. Only valid while no lease runs.
    public QuorumUnknownReason ReasonForNone =>
        Refusal is not null ? QuorumUnknownReason.LeaseUnavailable
        : End is null ? QuorumUnknownReason.Settling
        : QuorumUnknownReason.LeaseExpired;

    public TimeSpan? MinRemaining => DaemonRefusal is null ? _timing.MinRemaining : null;

    // How often a pair of messages is wanted; null if this daemon is to get no messages.
    public TimeSpan? MessageInterval => DaemonRefusal is null ? _timing.MessageInterval : null;

    // Null while the timeouts are not known.
    public LeaseFacts? Facts =>
        _timing.Timing is { } timing ? new(_timing.Lease, _provedAt, _wait.Outside, timing) : null;

    public bool WantsConfiguration => _timing.IsDue;

    public bool WantsTimeouts => End is not null && _timing.AreTimeoutsDue;

    // The counters only shorten the wait of the next ring. While messages come back in time, no ring is being formed.
    public bool WantsCounters => _statisticsError is not null || _wait.WantsCounters || MayLeaveRing;

    // How soon the daemon must be asked again. The sooner a reading shows that this node has left its ring, the sooner
    // the wait of the next ring ends.
    public TimeSpan? ProbeInterval =>
        MessageInterval / (MayLeaveRing ? 24 : 2) is var interval && interval > LeaseTiming.TimeoutsEvery
            ? LeaseTiming.TimeoutsEvery
            : interval;

    private QuorumException? DaemonRefusal => _statisticsError ?? _timing.Refusal;

    // A proof is late, and no reading has shown yet that this node has left its ring.
    private bool MayLeaveRing =>
        MessageInterval is { } interval
        && !_wait.HasLeft
        && _groupError is null
        && (_proof is not { } proof || time.Now() - proof.Start > interval * 1.25);

    // A new connection, to a daemon of which nothing is known.
    public void Connected()
    {
        _wait = new RingWait();
        _proof = null;
        End = _provedAt = null;
        _statisticsError = _groupError = null;
        _hasStatistics = false;
        _timing.ReadAgain();
    }

    public void Notified(QuorumNotification notification)
    {
        _wait.Notified(notification, time.Now());
        _timing.ReadAgain();
    }

    // A monitor that connects after a reload waits only by the new timeouts, so a running lease gets the new length.
    // That counts from the last reading of the old timeouts. From the old proof, it could be over at once on a healthy
    // node.
    public void ConfigurationRead(DaemonConfiguration configuration)
    {
        (Moment beforeReload, TimeSpan oldLength) = (_timing.AskedAt, _timing.Lease);
        _timing.Read(configuration);
        if (End is not null && _timing.Lease < oldLength)
        {
            End = Moment.Earlier(End, beforeReload + _timing.Lease);
        }
    }

    // isCurrent: the reading began after the newest notification.
    public void CountersRead(TotemTokenReading reading, bool isCurrent)
    {
        if (reading.IsUnavailable)
        {
            _statisticsError = LeaseErrors.NoStatistics();
        }
        else if (reading.State is { } counters)
        {
            _statisticsError = null;
            _hasStatistics = true;
            _wait.CountersRead(counters, reading.ReceivedAt, isCurrent);
        }
    }

    // The daemon has answered "quorate" to a question that was sent after the newest notification.
    public void Confirmed(ConfiguredVotes? votes)
    {
        if (votes is not null && _timing.IsCurrent)
        {
            _wait.Shorten(votes, _timing.Wait);
        }
    }

    public void ProofRead(ProofResult result)
    {
        _proof = result.Proof ?? _proof;
        _groupError = result.Error is { } error ? LeaseErrors.NoGroup(error) : null;
    }

    // The ring is quorate and exclusive. A proof of a later ring must not count: that ring may lack the majority.
    public void Renew(ulong ringSequence)
    {
        if (_proof is { } proof && proof.Ring.Sequence == ringSequence && _hasStatistics && DaemonRefusal is null)
        {
            End = Moment.Later(End, proof.Start + _timing.Lease);
            _provedAt = proof.Start;
        }
    }
}

// What an election needs to give its leader a longer lease than the monitor's. Length: of the monitor's lease.
// ProvedAt: the start of the newest proof in a quorate and exclusive ring, however old; null if there is none.
internal readonly record struct LeaseFacts(
    TimeSpan Length, Moment? ProvedAt, OutsideLeases? Outside, TotemTokenTiming Timing);
