using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// How long the members of a new ring wait for the leases of nodes that it excludes: docs/lease.md, "The wait". It
// belongs to one connection, does no I/O and has no lock.
//
// Each ring begins with a wait that has no end. Shorten sets the end from what is known by then, and can only bring it
// forward. So a reading that fails or comes late costs time, and never lets two sides act.
internal sealed class RingWait
{
    // corosync gives a new ring the highest number that any of its nodes knows, plus this.
    public const ulong RingStep = 4;

    // A node that had no exclusive ring waits this much longer. By then no other member still reports a ring without
    // it.
    private static readonly TimeSpan Newcomer = TimeSpan.FromSeconds(1);

    // If the new ring excludes no node, a member can still report the previous ring for this long.
    private static readonly TimeSpan Reporting = QuorumMonitorOptions.DefaultMaxStaleness;

    private Ring? _ring;
    private Ring? _previous;

    // Null until an answer "quorate" for the newest ring has been judged.
    public Moment? End => _ring?.End;

    // The counters have not been read since the newest ring was reported.
    public bool WantsCounters => _ring is { Gatherings: null };

    // A reading has shown that this node has left the newest ring. Further readings cannot shorten a wait.
    public bool HasLeft => _ring is { LeftBy: not null };

    // Null before the first ring.
    public OutsideLeases? Outside => _ring is { } ring ? new(ring.Sequence, ring.OutsideStartedBy) : null;

    public void Notified(QuorumNotification notification, Moment now)
    {
        switch (notification)
        {
            case NodeListChanged list:
                Report(list.RingId.Sequence, list.Members, list, now);
                break;
            case QuorumChanged quorum:
                Report(quorum.RingId.Sequence, quorum.Members, null, now);
                _ring!.IsExclusive &= quorum.Quorate;
                break;
            case QuorumChangedV0 quorum:
                Report(quorum.RingSequence, quorum.Members, null, now);
                _ring!.IsExclusive &= quorum.Quorate;
                break;
            default:
                break;
        }
    }

    // isCurrent: the reading began after the newest notification, so the forming of that ring is counted in it.
    //
    // Only a counter that has grown is evidence. An operator can clear the statistics at any moment. That can hide a
    // gathering, but it cannot feign one.
    public void CountersRead(TotemTokenState counters, Moment readBy, bool isCurrent)
    {
        if (_ring is { } ring && isCurrent)
        {
            ring.LeftBy ??= counters.GatherEntered > ring.Gatherings ? readBy : null;
            ring.Gatherings = counters.GatherEntered;
        }
    }

    // The daemon has confirmed that the newest ring is quorate. longestLease: how long a lease of any node can run.
    public void Shorten(ConfiguredVotes votes, TimeSpan longestLease)
    {
        if (_ring is { } ring)
        {
            ring.IsExclusive = votes.IsExclusive(ring.Members);
            bool excludesNobody = votes.AreAll(ring.Members) && !(_previous?.Members.Without(ring.Members).Count > 0);
            (Moment end, Moment? startedBy) = Judge(ring, excludesNobody, longestLease);
            ring.End = Moment.Earlier(ring.End, end);
            ring.OutsideStartedBy = excludesNobody || ring.OutsideStartedBy is null ? null : startedBy;
        }
    }

    private void Report(ulong sequence, NodeList members, NodeListChanged? change, Moment now)
    {
        // The numbers of one node's rings only grow. The quorum notification of a ring can follow the next node list.
        if (_ring is null || sequence > _ring.Sequence)
        {
            _previous = _ring;
            _ring = new Ring(sequence, members, change, now);
        }
    }

    // The rows of the table in docs/lease.md, in their order.
    private (Moment End, Moment? OutsideStartedBy) Judge(Ring ring, bool excludesNobody, TimeSpan longestLease)
    {
        TimeSpan wait = excludesNobody && Reporting < longestLease ? Reporting : longestLease;
        if (_previous is not { IsExclusive: true, End: { } previousEnd })
        {
            return (ring.ReportedAt + wait + Newcomer, ring.ReportedAt);
        }

        if (ring.Sequence - _previous.Sequence >= 2 * RingStep
            || ring.Change is not { } change
            || (change.Joined.Count > 0 && change.Left.Count > 0))
        {
            return (Moment.Later(previousEnd, ring.ReportedAt + wait), ring.ReportedAt);
        }

        if (change.Left.Count == 0)
        {
            return (previousEnd, _previous.OutsideStartedBy);
        }

        Moment leftBy = _previous.LeftBy ?? ring.ReportedAt;
        return (Moment.Later(previousEnd, leftBy + longestLease), leftBy);
    }

    // change: who has joined and left; null with model V0, which does not report that.
    private sealed record Ring(ulong Sequence, NodeList Members, NodeListChanged? Change, Moment ReportedAt)
    {
        public Moment? End { get; set; }

        // The ring is quorate, and has the majority. So no other ring can give leases while it lasts.
        public bool IsExclusive { get; set; }

        public Moment? OutsideStartedBy { get; set; } = ReportedAt;

        // How often the daemon had begun to form a ring, at the last reading.
        public ulong? Gatherings { get; set; }

        // This node had left the ring by then. Null while no reading shows that.
        public Moment? LeftBy { get; set; }
    }
}

// Every lease of a node outside of this ring had started by StartedBy, which is null if no node is outside. An election
// with a longer lease counts its longer wait from there.
internal readonly record struct OutsideLeases(ulong RingSequence, Moment? StartedBy);
