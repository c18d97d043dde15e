using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A lease of quorum that no other side of the cluster can have: QuorumAssurance.Leased.
// OutsideStartedBy: every lease of a node outside of the ring had started by then. Null if no node is outside.
internal readonly record struct QuorumLease(RingId Ring, NodeList Members, Moment End, Moment? OutsideStartedBy = null);

// One process in the group of the candidates.
internal readonly record struct CandidateId(NodeId Node, uint Process)
{
    public static CandidateId Of(CpgMember member) => new(member.NodeId, member.ProcessId);
}

// Decides when this process leads. It does no I/O, and has no lock, thread or clock: ElectionMember has them.
//
// Invariant: no two processes lead at the same time. A term ends at End, unless it is renewed before. It needs two
// things.
//
//  1. A lease of quorum on its node. Only nodes that are in one ring have one at the same time. So nobody needs to wait
//     for a process whose node is outside of the quorate ring.
//  2. The hold: a message of its own that came back, and was sent less than Hold ago. Processes in one ring read the
//     same messages in the same order. A candidate claims the lead only when it has read no message of a leader for
//     longer than Hold. Its claim counts only if no such message, and no other claim, was ordered between that moment
//     and the claim. So every message that could still hold another leader was sent more than Hold before.
//
// A message that came back need not have reached the other nodes (protocol-docs/cpg.md, "What a returned message
// proves"). Neither point needs that: a node that lacks a message reads no later one until its ring ends, and a term
// begins only with messages and a lease of the present ring.
//
// A lease duration makes both last longer (Extend), and makes candidates wait as much longer for both.
//
// A token is the clock's reading of its claim, and each later message of the same process has a later one. The last two
// messages of a node that is cut off can have reached nobody else. So a term begins only when enough of them came back:
// then whoever leads next has read one, and its token is higher, even if it was suspended meanwhile or has another
// clock. That fails if the next leader's whole side has lost these messages. Its token then comes from its own reading
// of the shared clock: docs/design.md, "Leaders".
//
// End is never further away than MaxRemaining. When a process has ended, corosync reports that, and the next leader
// only has to wait that long for writes that are still under way. corosync reports nothing about a process that is
// suspended.
internal sealed class ElectionRule(ElectionClock clock, LeaseDurations durations)
{
    // The share of a long lease that a leader leaves unused, because clocks run at different rates.
    private const double Drift = 0.02;

    public static readonly TimeSpan MaxRemaining = TimeSpan.FromSeconds(2);

    // The most time that a caller finds left of a term. It reads the clock after End, and so finds a little less than
    // MaxRemaining.
    public static readonly TimeSpan MaxSeenRemaining = MaxRemaining - TimeSpan.FromMilliseconds(1);

    // Added to a wait for another process, and taken off a long lease, because clocks run at different rates.
    public static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(100);

    public static readonly TimeSpan Hold = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    // How long before _goneBefore a candidate may claim the lead. A claim and the messages that confirm it take some
    // rounds of the totem token. Those may pass while this process still waits for leaders that have ended.
    private static readonly TimeSpan ToBeElected = TimeSpan.FromMilliseconds(500);

    // How many of its own messages must come back before this process begins a term: the claim, or a later message of
    // the same ring, and two more.
    private const int EnoughReturned = 3;

    // How long other candidates hold back their claims. The last leader then goes first when it can lead again, so that
    // the lead does not move when another node dies.
    private static readonly TimeSpan LastLeaderHeadStart = TimeSpan.FromMilliseconds(500);

    // Members that may still lead, and until when.
    private readonly Dictionary<CandidateId, Moment> _others = [];

    // For each node, until when a process that is gone may still have been leading.
    private readonly Dictionary<NodeId, Moment> _gone = [];

    // A leader may have ended in a ring that this node was not in, so that this process never heard of it. This is the
    // time by which the term of any such leader is over.
    private Moment _goneBefore;

    // This process's messages that have not come back yet, in order: when each was sent, and in which ring.
    private readonly Queue<(ulong Number, Moment At, RingId? Ring)> _sent = [];

    private CandidateId _self;
    private CandidateId? _lastLeader;
    private RingId? _ring;
    private NodeList _nodes;

    // Whether a leader has had a lease of the current ring. No two processes lead at the same time, so every term
    // outside of the ring was over by then, however long its lease was. Candidates then need not wait for those leases.
    private bool _isRingLed;
    private ulong _number;
    private bool _mustSend;
    private Moment _sentAt;
    private Moment? _freeSince;

    private Phase _phase;
    private ulong _claim;
    private bool _isContested;

    // How many of this process's messages have come back in the current ring, counting from its claim.
    private int _returned;
    private Moment _heldFrom;
    private Moment _heldUntil;
    private Moment _leasedUntil;

    private enum Phase
    {
        // Does not lead.
        Idle,

        // The claim has not come back.
        Claiming,

        // The claim came first. But the term of a process that has ended may not be over yet.
        Elected,

        Leading,
    }

    // Whether this process wants to lead.
    public bool IsCandidate { get; set; }

    public bool IsLeading => _phase == Phase.Leading;

    // The fencing token of the present or the last claim.
    public long Token { get; private set; }

    // An earlier leader had a higher fencing token, so stores refuse this process's writes. The term must end cleanly.
    public bool HasLowToken => clock.HighestToken > Token;

    // The members of the ring that was read last.
    public NodeList Nodes => _nodes;

    // How long another process may lead after its last message.
    private TimeSpan HoldOfOthers => (durations.Longest > Hold ? durations.Longest : Hold) + Margin;

    // The least time that a healthy term has left, just before it is renewed. ofLease: the least time that its lease of
    // quorum has left; null if that is not known.
    public static TimeSpan MinRemaining(TimeSpan? ofLease) =>
        ofLease is { } least && least < MaxSeenRemaining ? least : MaxSeenRemaining;

    // The end of the term: when another process can lead if this one hears nothing more. Valid only while this process
    // leads.
    public Moment End(Moment now)
    {
        Moment end = _heldUntil < _leasedUntil ? _heldUntil : _leasedUntil;
        return end - now < MaxRemaining ? end : now + MaxRemaining;
    }

    public void RingChanged(RingId ring, NodeList nodes, Moment now)
    {
        // A leader may have ended just before, in a ring that this node was not in: in the last ring of a node that is
        // new here, or in one that this node has missed while its corosync was stalled.
        if (ring.Sequence > (_ring?.Sequence ?? 0) + RingWait.RingStep || nodes.Any(node => !_nodes.Contains(node)))
        {
            _goneBefore = now + MaxRemaining + Margin;
        }

        durations.RingChanged(nodes, isFirst: _ring is null);
        _ring = ring;
        _nodes = nodes;
        _isRingLed = false;
        _returned = 0;

        // The change can have lost the message that told the others this process's duration, or that it does not lead.
        _mustSend = true;
    }

    public void GroupChanged(CpgGroupChanged change, CpgMember self, Moment now)
    {
        foreach (CpgMember member in change.Left)
        {
            RecordLeft(member, now);
        }

        durations.GroupChanged(change, self);
        _self = CandidateId.Of(self);
        bool isFirst = change.Joined.Any(member => CandidateId.Of(member) == _self);
        // Records the members that may be leading without this process having heard them: those that come from another
        // side of a partition, and those that were in the group before this process (isFirst). A process that has just
        // joined the group cannot be the leader yet.
        foreach (CpgMember member in isFirst
            ? change.Members
            : change.Joined.Where(static member => member.Reason != CpgReason.Join))
        {
            if (CandidateId.Of(member) != _self)
            {
                RecordPossibleLeader(CandidateId.Of(member), now);
            }
        }

        _mustSend |= change.Joined.Count > 0;
    }

    public void Read(CpgMember sender, ElectionMessage message, Moment now)
    {
        if (CandidateId.Of(sender) == _self)
        {
            RecordReturned(message, now);
            return;
        }

        clock.Hear(message.Clock, now);
        clock.HearToken(message.HighestToken, now);
        durations.Hear(sender, message.Duration);
        _isRingLed |= message.LedRing == _ring?.Sequence && message.Duration >= durations.Longest;
        switch (message.Kind)
        {
            case ElectionMessageKind.Idle:
                _ = _others.Remove(CandidateId.Of(sender));
                break;
            case ElectionMessageKind.Claim when _phase is Phase.Elected or Phase.Leading && now < _heldUntil:
                // This claim does not count: its sender first reads the message that gives this process its hold.
                break;
            default:
                RecordPossibleLeader(CandidateId.Of(sender), now);
                _lastLeader = message.Kind == ElectionMessageKind.Lead ? CandidateId.Of(sender) : _lastLeader;
                break;
        }
    }

    // Ends a term whose time is over, and begins one. Returns what to send at once, if anything.
    public ElectionMessage? Step(Moment now, QuorumLease? lease)
    {
        Renew(now, lease);
        if (_phase == Phase.Idle && IsCandidate)
        {
            _freeSince = IsLeadFree(now, lease) ? _freeSince ?? now : null;
        }

        switch (_phase)
        {
            case Phase.Idle when IsCandidate && MayClaim(now):
                _phase = Phase.Claiming;
                _isContested = false;
                _claim = _number + 1;
                Token = clock.Read(now);
                return NextMessage(ElectionMessageKind.Claim, now);
            case Phase.Claiming when now - _sentAt > Hold:
                // A change of the ring can lose the claim.
                GiveUp();
                break;
            case Phase.Elected
                when !MayBeginWith(lease, now) || now >= _heldUntil || !IsCandidate || clock.HighestToken >= Token:
                GiveUp();
                break;
            case Phase.Elected when _returned >= EnoughReturned && AreGoneLeadersOver(now, lease!.Value):
                _phase = Phase.Leading;
                clock.HearToken(Token, now);
                _leasedUntil = lease.Value.End;
                _mustSend = true;
                break;
            default:
                break;
        }

        _isRingLed |= IsLeading && IsOfRing(lease, now);
        bool holds = _phase is Phase.Elected or Phase.Leading;
        return _phase != Phase.Claiming && (_mustSend || (holds && now - _sentAt >= HeartbeatInterval))
            ? NextMessage(holds ? ElectionMessageKind.Lead : ElectionMessageKind.Idle, now)
            : null;
    }

    // Called if a message that Step returned could not be sent.
    public void NotSent(ElectionMessage message)
    {
        _mustSend = true;
        if (message.Kind == ElectionMessageKind.Claim)
        {
            GiveUp();
        }
    }

    // Renews the term up to the end of the lease, or ends it if its time is over. A term whose time was over once is
    // never renewed.
    public void Renew(Moment now, QuorumLease? lease)
    {
        if (_phase != Phase.Leading)
        {
            return;
        }

        if (now >= _heldUntil || now >= _leasedUntil)
        {
            GiveUp();
        }
        else if (lease is { } running && running.End > _leasedUntil)
        {
            _leasedUntil = running.End;
        }
    }

    // Extends the term while nothing renews it, up to the lease duration after the last renewal. It extends by at most
    // the short lengths (Hold, and the monitor's lease), counted from allReadAt, when no event of the group was waiting
    // to be read. A candidate that has joined since then waits that long in any case, whatever its own duration.
    public void Extend(Moment now, Moment allReadAt, LeaseFacts lease)
    {
        Renew(now, null);
        if (_phase == Phase.Leading && lease.ProvedAt is { } provedAt)
        {
            TimeSpan duration = (durations.Shortest * (1 - Drift)) - Margin;
            _heldUntil = Moment.Later(_heldUntil, Moment.Earlier(_heldFrom + duration, allReadAt + Hold));
            _leasedUntil = Moment.Later(_leasedUntil, Moment.Earlier(provedAt + duration, allReadAt + lease.Length));
        }
    }

    // Limits the term to one lease length from now. This has an effect only after a reload has shortened the lease.
    public void Limit(Moment now, TimeSpan leaseLength) =>
        _leasedUntil = Moment.Earlier(_leasedUntil, now + leaseLength);

    // Why this candidate does not lead yet. A wait is ordinary unless a lease duration makes it long.
    public (string Reason, bool IsOrdinary) WhyWaiting(QuorumLease? lease, Moment? provedAt, Moment now)
    {
        if (!IsOfRing(lease, now))
        {
            return (ElectionReasons.NoLease, true);
        }

        ((NodeId node, _), Moment until) = _others
            .Where(other => lease!.Value.Members.Contains(other.Key.Node))
            .DefaultIfEmpty()
            .MaxBy(static other => other.Value.Ticks);
        if (now < until)
        {
            // No message gets through while a ring forms, so the silence counts only up to the last proof.
            Moment heardAt = until - HoldOfOthers;
            return provedAt - heardAt > Hold + Margin
                ? (ElectionReasons.SilentLeader(node, durations.Longest), false)
                : (ElectionReasons.PossibleLeader(node), true);
        }

        return !MayBeginWith(lease, now) ? (ElectionReasons.OutsideLeader(durations.Longest), false)
            : (AreGoneLeadersOver(now, lease!.Value) ? ElectionReasons.Electing : ElectionReasons.EndedLeader, true);
    }

    // Gives up the claim or the term. Others may lead from now on, so call it only if no work of the term runs, or if
    // the time of the term is over.
    public void GiveUp()
    {
        _phase = Phase.Idle;
        _mustSend = true;
    }

    // Whether all these times have passed. Those of nodes outside of the lease's ring do not count, because nodes
    // outside of the quorate ring have no lease.
    private static bool AreOver<T>(
        Dictionary<T, Moment> ends, Func<T, NodeId> nodeOf, Moment now, QuorumLease lease)
        where T : notnull =>
        ends.All(entry => entry.Value <= now || !lease.Members.Contains(nodeOf(entry.Key)));

    private bool AreGoneLeadersOver(Moment now, QuorumLease lease) =>
        now >= _goneBefore && AreOver(_gone, static node => node, now, lease);

    // Whether the lease still runs, and is of the ring whose messages and members were read last. A lease says nothing
    // about other rings.
    private bool IsOfRing(QuorumLease? lease, Moment now) => lease is { } one && one.Ring == _ring && now < one.End;

    // Whether a new term may rest on this lease: it is of the current ring, and no leader can be left outside of that
    // ring. A lease of quorum begins when the short leases outside of its ring are over. Longer leases must be over
    // too, and before the claim: the claim's confirmation then shows that no later ring has renewed them.
    private bool MayBeginWith(QuorumLease? lease, Moment now) =>
        IsOfRing(lease, now)
        && (_isRingLed || lease!.Value.OutsideStartedBy is not { } started || now >= started + durations.Longest);

    // Whether the lease allows a new term, and no other member of the group may still lead. The lead also counts as
    // free only from shortly before _goneBefore, because members that were here before can begin a term earlier than
    // one that has just come.
    private bool IsLeadFree(Moment now, QuorumLease? lease) =>
        now + ToBeElected >= _goneBefore
        && MayBeginWith(lease, now)
        && AreOver(_others, static other => other.Node, now, lease!.Value);

    private bool MayClaim(Moment now) =>
        _freeSince is { } since && (_lastLeader is null || _lastLeader == _self || now - since >= LastLeaderHeadStart);

    private void RecordPossibleLeader(CandidateId member, Moment now)
    {
        _others[member] = now + HoldOfOthers;
        _isContested = true;
        if (_phase == Phase.Elected)
        {
            GiveUp();
        }
    }

    private void RecordLeft(CpgMember member, Moment now)
    {
        CandidateId key = CandidateId.Of(member);
        _lastLeader = _lastLeader == key ? null : _lastLeader;
        if (!_others.Remove(key, out Moment until) || member.Reason == CpgReason.Leave)
        {
            // A leader leaves the group only after its work has ended, so nobody has to wait for it.
            return;
        }

        // Shortens the wait for a process that has ended, or was lost with its node. A lost process may be alive. But
        // MayBeginWith waits for it while the node is away, and corosync reports it as a member again before it reports
        // the node's return. Nothing of that kind is known about a reason that only a newer corosync has, so the full
        // wait stays for such a reason.
        if (member.Reason is CpgReason.ProcessDown or CpgReason.NodeDown)
        {
            until = Moment.Earlier(until, now + MaxRemaining + Margin);
        }

        _gone[member.NodeId] = _gone.TryGetValue(member.NodeId, out Moment before) && before > until ? before : until;
    }

    private void RecordReturned(ElectionMessage message, Moment now)
    {
        // Finds when and in which ring this message was sent. Earlier entries are skipped, because a change of the ring
        // can lose messages. A message from an earlier ring does not count, because nodes that have just joined may not
        // get what was sent before.
        (ulong Number, Moment At, RingId? Ring) sent = default;
        while (sent.Number < message.Number && _sent.TryDequeue(out sent))
        {
        }

        bool counts = sent.Number == message.Number && sent.Ring == _ring;
        if (message.Kind == ElectionMessageKind.Lead && counts && now < _heldUntil)
        {
            _heldFrom = sent.At;
            _heldUntil = Moment.Later(_heldUntil, sent.At + Hold);
            _mustSend |= ++_returned < EnoughReturned;
        }
        else if (_phase == Phase.Claiming && message.Number == _claim)
        {
            if (!counts || _isContested)
            {
                GiveUp();
                return;
            }

            _phase = Phase.Elected;
            _heldFrom = sent.At;
            _heldUntil = sent.At + Hold;
            _returned = 1;
            _mustSend = true;
        }
    }

    private ElectionMessage NextMessage(ElectionMessageKind kind, Moment now)
    {
        _sentAt = now;
        _mustSend = false;
        _lastLeader = kind == ElectionMessageKind.Lead ? _self : _lastLeader;
        _sent.Enqueue((++_number, now, _ring));
        ulong ledRing = _isRingLed ? _ring!.Value.Sequence : 0;
        return new ElectionMessage(kind, _number, clock.Read(now), clock.HighestToken, durations.Own, ledRing);
    }
}
