namespace Quorum.Managed;

// How long a lease runs, how often it is renewed, and how long a ring waits for the leases of nodes that it excludes.
// All follow from the daemon's timeouts. Invariant: no node's lease is longer than any other node's wait, even while
// the nodes notice a change of the timeouts one after the other.
//
// reserve: only for an election, whose terms need that much of the lease to be left. The lease and the wait are then
// bounded, so that the invariant also holds between nodes that have different timeouts.
internal sealed class LeaseTiming(TimeSpan margin, TimeProvider time, TimeSpan? reserve = null)
{
    // The timeouts are read about this often, even if no message comes back. So a reload shortens a lease in time.
    public static readonly TimeSpan TimeoutsEvery = TimeSpan.FromMilliseconds(500);

    // How often the whole configuration is read again, because the quorum service does not report a reload.
    private static readonly TimeSpan ReadEvery = TimeSpan.FromSeconds(10);

    // After this time, all nodes have read a change of the timeouts.
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(30);

    // No bounded lease is longer than this, and no bounded wait is shorter. It is the consensus timeout of three nodes
    // at default timing, where the bound therefore costs nothing. All releases that share an election must agree on it.
    private static readonly TimeSpan Bound = TimeSpan.FromMilliseconds(4380);

    private Moment? _readAt;
    private TimeSpan _shortest;
    private TimeSpan _longest;
    private TimeSpan _shortestRetransmit;
    private Moment _changedAt;

    public TotemTokenTiming? Timing { get; private set; }

    // Why there can be no lease; null if there can.
    public QuorumException? Refusal { get; private set; }

    public bool IsDue => _readAt is not { } at || time.Now() - at >= ReadEvery;

    // When the last reading of the timeouts began. The daemon got any newer timeouts after that.
    public Moment AskedAt { get; private set; }

    // Questions can come a little early, so half of the interval is enough.
    public bool AreTimeoutsDue => time.Now() - AskedAt >= TimeoutsEvery / 2;

    // The timeouts are known, and were read after the newest notification.
    public bool IsCurrent => _readAt is not null && Timing is not null;

    public TimeSpan Lease => (IsShortened ? Bound : _shortest) - margin;

    public TimeSpan Wait => reserve is not null && _longest < Bound ? Bound : _longest;

    // What a lease has left just before it is renewed, at the least.
    public TimeSpan? MinRemaining => Lease - Renewal;

    // It does not depend on a user's margin, so all processes of a cluster send at the same moments. Only a lease that
    // the bound has shortened can need more.
    public TimeSpan? MessageInterval => Renewal / 1.8;

    private bool IsShortened => reserve is not null && _shortest > Bound;

    // How old a lease can get on a healthy cluster. A lease that the bound has shortened is renewed early enough to
    // leave a term all of its time, so that the bound lowers no limit of a grace or a step.
    private TimeSpan? Renewal => IsShortened && UsualRenewal > Lease - reserve ? Lease - reserve : UsualRenewal;

    // A pair is sent after 1.5 times token_retransmit. The rest is for its way, and allows for a token that is lost and
    // sent again. During a change, the shorter lease keeps the quicker renewal, so that a grace which fits before and
    // after a reload also fits in between.
    private TimeSpan? UsualRenewal => Timing is null ? null
        : _shortestRetransmit > TimeSpan.Zero && _shortestRetransmit * 2.7 < _shortest * 0.6 ? _shortestRetransmit * 2.7
        : _shortest * 0.6;

    public void ReadAgain() => _readAt = null;

    public void Read(DaemonConfiguration configuration)
    {
        Moment now = time.Now();
        _readAt = configuration.OnlyTiming ? _readAt : now;
        if (configuration.Timing is { } read && read != Timing)
        {
            bool isFirst = _longest == TimeSpan.Zero;
            _shortest = isFirst || read.Consensus < _shortest ? read.Consensus : _shortest;
            _longest = isFirst || read.Consensus > _longest ? read.Consensus : _longest;
            _shortestRetransmit =
                isFirst || read.Retransmit < _shortestRetransmit ? read.Retransmit : _shortestRetransmit;
            _changedAt = now;
        }
        else if (configuration.Timing is { } same && now - _changedAt > Spread + _longest)
        {
            _shortest = _longest = same.Consensus;
            _shortestRetransmit = same.Retransmit;
        }

        Timing = configuration.Timing;
        AskedAt = Timing is null ? AskedAt : configuration.AskedAt;
        Refusal = Renewal is not { } renewal ? LeaseErrors.NoTiming()
            : Lease <= renewal ? LeaseErrors.TooShort(_shortest, margin, renewal)
            : null;
    }
}
