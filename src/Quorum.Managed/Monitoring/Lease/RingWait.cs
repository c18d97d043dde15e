using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// How long the members of a new ring wait for the leases of nodes that it excludes: docs/lease.md, "The wait". It
// belongs to one connection, does no I/O and has no lock.
//
// Each ring begins with a wait that has no end. Shorten sets the end from what is known by then, and can only bring it
// forward. So a reading that fails or comes late costs time, and never lets two sides act.
internal sealed class RingWait
{
    // A node that had no exclusive ring waits this much longer. By then no other member still reports a ring without
    // it.
    private static readonly TimeSpan Newcomer = TimeSpan.FromSeconds(1);

    // If the new ring excludes no node, a member can still report the previous ring for this long.
    private static readonly TimeSpan Reporting = TimeSpan.FromSeconds(2);

    private Ring? _ring;
    private Ring? _previous;

    // Null until a yes of the newest ring has been judged.
    public Moment? End => _ring?.End;

    // The counters have not been read since the newest ring was reported.
    public bool WantsCounters => _ring is { Exit: null };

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

    // isCurrent: the reading began after the newest notification.
    public void CountersRead(TokenState counters, Moment readBy, bool isCurrent, TokenTiming timing)
    {
        if (_ring?.Exit is { } exit)
        {
            exit.Add(counters, readBy, timing);
        }
        else if (_ring is not null && isCurrent)
        {
            _ring.Exit = new RingExit(counters);
            _previous?.Exit?.Add(counters, readBy, timing);
            _ring.FollowsDirectly = _previous?.Exit?.IsFollowedBy(counters) == true;
        }
    }

    // The daemon has confirmed that the newest ring is quorate. longestLease: how long a lease of any node can run.
    public void Shorten(ConfiguredVotes votes, TimeSpan longestLease)
    {
        if (_ring is { } ring)
        {
            ring.IsExclusive = votes.IsExclusive(ring.Members);
            Moment end = EndOf(ring, votes, longestLease);
            ring.End = ring.End is { } known && known < end ? known : end;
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
    private Moment EndOf(Ring ring, ConfiguredVotes votes, TimeSpan longestLease)
    {
        bool excludesNobody = votes.AreAll(ring.Members) && !(_previous?.Members.Without(ring.Members).Count > 0);
        TimeSpan wait = excludesNobody && Reporting < longestLease ? Reporting : longestLease;
        if (_previous is not { IsExclusive: true, End: { } previousEnd })
        {
            return ring.ReportedAt + wait + Newcomer;
        }

        if (!ring.FollowsDirectly
            || ring.Change is not { } change
            || (change.Joined.Count > 0 && change.Left.Count > 0))
        {
            return Moment.Later(previousEnd, ring.ReportedAt + wait);
        }

        if (change.Left.Count == 0)
        {
            return previousEnd;
        }

        Moment end = Moment.Later(previousEnd, _previous.Exit!.LeftBy!.Value + longestLease);
        return _previous.Exit.LastTokenBy + longestLease + Newcomer is { } afterToken && afterToken < end
            ? afterToken
            : end;
    }

    // change: who has joined and left; null with model V0, which does not report that.
    private sealed record Ring(ulong Sequence, NodeList Members, NodeListChanged? Change, Moment ReportedAt)
    {
        public Moment? End { get; set; }

        // The ring is quorate, and has the majority. So no other ring can give leases while it lasts.
        public bool IsExclusive { get; set; }

        // This node was in no other ring between the previous one and this one.
        public bool FollowsDirectly { get; set; }

        public RingExit? Exit { get; set; }
    }
}
