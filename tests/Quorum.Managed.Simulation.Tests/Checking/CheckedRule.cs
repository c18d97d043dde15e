using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises of one candidate to the others: docs/design.md, "Leaders". Each is a second safeguard behind the others,
// so a broken one hardly ever shows as two leaders. The build puts this type between ElectionMember and its rule
// (Planted/seams.txt), where it sees what the candidate has read and said. Its times are the machine's.
internal sealed class CheckedRule(ElectionClock clock)
{
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestTerm = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan SteadyTerm = TimeSpan.FromSeconds(10);

    // A candidate waits longer than others can lead, because clocks drift. It adds between these two.
    private static readonly TimeSpan LeastMargin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MostMargin = TimeSpan.FromMilliseconds(150);

    private readonly ElectionRule _rule = new(clock);

    // The clock in the file of its machine, when it has joined.
    private readonly long _atStartInFile = TokenFile.NumbersOn(Scheduler.Current!.Machine).AtStart;

    // Until when each member may lead, and for each node, a process that has gone.
    private readonly Dictionary<(NodeId Node, uint Process), Moment> _rivals = [];
    private readonly Dictionary<NodeId, Moment> _gone = [];
    private readonly Dictionary<ElectionMessage, (Moment At, RingId Ring)> _sent = [];

    private (NodeId Node, uint Process) _self;
    private (NodeId Node, uint Process)? _lastLeader;
    private (RingId Id, NodeList Nodes) _ring;
    private (ElectionMessage Message, Moment At) _said;
    private Claim? _claim;
    private bool _owesWord;
    private int _needlessWords;
    // The latest start of the machine that the readings of others allow.
    private long _heardAtStart;

    // When it read the oldest message on which it has not acted yet: by the true time.
    private Moment? _unseenSince;
    private long _highestClock;
    private long _highestToken;
    private Moment _leasedUntil;
    private Moment _termBegan;

    // Its clock when it last read a message.
    private (long AtStart, long HighestToken) _read;

    // Until when a leader that this candidate has never heard can lead.
    private Moment _unheardUntil;

    // The last time at which it could not claim, and the last at which it did not have to.
    private Moment _barredAt;
    private Moment _excusedAt;

    public bool IsCandidate
    {
        get => _rule.IsCandidate;
        set => _rule.IsCandidate = value;
    }

    public bool IsLeading => _rule.IsLeading;

    public long Token => _rule.Token;

    public bool HasLowToken => _rule.HasLowToken;

    private static SimulatedProcess? Process => Scheduler.Current;

    public void RingChanged(RingId ring, NodeList nodes, Moment now)
    {
        _rule.RingChanged(ring, nodes, now);
        bool isStrange = ring.Sequence > _ring.Id.Sequence + 4 || nodes.Without(_ring.Nodes).Count > 0;
        (_ring, _unheardUntil) = ((ring, nodes), isStrange ? now + LongestTerm : _unheardUntil);
        _claim?.MessagesBack = 0;
    }

    public void GroupChanged(CpgGroupChanged change, CpgMember self, Moment now)
    {
        _rule.GroupChanged(change, self, now);
        _self = (self.NodeId, self.ProcessId);
        foreach (CpgMember member in change.Left)
        {
            _lastLeader = _lastLeader == (member.NodeId, member.ProcessId) ? null : _lastLeader;
            if (_rivals.Remove((member.NodeId, member.ProcessId), out Moment end) && member.Reason != CpgReason.Leave)
            {
                end = member.Reason == CpgReason.ProcessDown && end > now + LongestTerm ? now + LongestTerm : end;
                _gone[member.NodeId] = Moment.Later(_gone.GetValueOrDefault(member.NodeId), end);
            }
        }

        bool isOwnJoin = change.Joined.Any(member => (member.NodeId, member.ProcessId) == _self);
        foreach (CpgMember member in isOwnJoin ? change.Members : change.Joined)
        {
            if ((member.NodeId, member.ProcessId) != _self && (isOwnJoin || member.Reason != CpgReason.Join))
            {
                NoteRival((member.NodeId, member.ProcessId), now);
            }
        }

        _owesWord |= change.Joined.Count > 0;
    }

    public void Read(CpgMember sender, ElectionMessage message, Moment now)
    {
        _rule.Read(sender, message, now);
        (NodeId, uint) member = (sender.NodeId, sender.ProcessId);
        Checker.Require(
            sender.ProcessId != Strangers.Noise
                && (sender.ProcessId == Strangers.NewerVersion) == (message.Word == ElectionWord.Unknown),
            $"{Process} takes a message of process {sender.ProcessId} for {message.Word}");
        _read = (clock.AtStart, clock.HighestToken);
        _unseenSince ??= Scheduler.Now;
        if (member == _self)
        {
            NoteReturn(message, now);
            return;
        }

        if (IsLeading && HasLowToken)
        {
            // It must step down.
            (Process as UserProcess)?.Node.Cluster.Disturb();
        }

        if (sender.ProcessId != Strangers.Liar)
        {
            _highestClock = Math.Max(_highestClock, message.Clock);
            long reading = Math.Max(message.Clock, message.HighestToken > _highestToken ? message.HighestToken : 0);
            _heardAtStart = Math.Max(_heardAtStart, reading - (now.Ticks / TimeSpan.TicksPerMillisecond));
            _highestToken = Math.Max(_highestToken, message.HighestToken);
        }

        if (message.Word == ElectionWord.Idle)
        {
            _rivals.Remove(member);
        }
        else if (message.Word != ElectionWord.Claim || !(_claim?.HeldUntil > now))
        {
            NoteRival(member, now);
            _lastLeader = message.Word == ElectionWord.Lead ? member : _lastLeader;
        }
    }

    public ElectionMessage? Step(Moment now, QuorumLease? lease)
    {
        bool led = _rule.IsLeading;
        bool mayLeadOn = led && now < _leasedUntil && now < _claim?.HeldUntil;
        ElectionMessage? next = _rule.Step(now, lease);
        NodeList? nodes =
            lease is { } held && held.Ring == _ring.Id && now < held.End ? held.Members : default(NodeList?);
        if (led)
        {
            CheckRenewal(mayLeadOn, lease);
        }
        else if (_claim is { HeldUntil: not null } claim)
        {
            CheckElected(claim, now, nodes, next);
            _leasedUntil = lease?.End ?? default;
        }
        else
        {
            Checker.Require(!_rule.IsLeading, $"{Process} leads without a claim that counts");
        }

        CheckClaim(now, nodes, next?.Word == ElectionWord.Claim);
        CheckWord(now, next);
        CheckFile();
        CheckPace();
        return next;
    }

    public void NotSent(ElectionMessage message)
    {
        _rule.NotSent(message);
        (_owesWord, _claim) = (true, message.Word == ElectionWord.Claim ? null : _claim);
    }

    public void Renew(Moment now, QuorumLease? lease)
    {
        bool led = _rule.IsLeading;
        bool mayLeadOn = led && now < _leasedUntil && now < _claim?.HeldUntil;
        _rule.Renew(now, lease);
        if (led)
        {
            CheckRenewal(mayLeadOn, lease);
        }
    }

    public Moment End(Moment now)
    {
        Moment end = _rule.End(now);
        Checker.Require(
            end <= _leasedUntil && end <= _claim?.HeldUntil && end <= now + LongestTerm,
            $"the term of {Process} outlasts its lease, its hold or 2 s");
        return end;
    }

    public void GiveUp()
    {
        // A process whose leases come late again and again leaves the group, so that another one leads.
        Checker.Require(
            !_rule.IsLeading || HasLowToken || (Process!.Machine.Uptime.Ticks - _termBegan.Ticks) > SteadyTerm.Ticks,
            $"{Process} gives up a short term, and stays first in line");
        _rule.GiveUp();
        EndClaim();
    }

    private static bool AreOver(IEnumerable<(NodeId Node, Moment End)> ends, NodeList nodes, Moment time) =>
        ends.All(one => one.End <= time || !nodes.Contains(one.Node));

    private void EndClaim() => (_owesWord, _claim) = (true, null);

    private void NoteRival((NodeId, uint) member, Moment now)
    {
        _rivals[member] = now + Hold;
        _claim?.IsContested = true;
        if (_claim is { HeldUntil: not null } && !_rule.IsLeading)
        {
            EndClaim();
        }
    }

    private void NoteReturn(ElectionMessage message, Moment now)
    {
        bool wasSent = _sent.Remove(message, out (Moment At, RingId Ring) sent);
        Checker.Require(wasSent, $"{Process} reads a message of its own that it has not sent");
        bool isOfRing = sent.Ring == _ring.Id;
        if (_claim is not { } claim)
        {
            return;
        }

        bool isClaim = message.Number == claim.Message.Number;
        if (isOfRing && (isClaim ? !claim.IsContested : message.Word == ElectionWord.Lead && now < claim.HeldUntil))
        {
            claim.HeldUntil = sent.At + Hold;
            _owesWord |= ++claim.MessagesBack < 3;
        }
        else if (isClaim)
        {
            EndClaim();
        }
    }

    private void CheckRenewal(bool mayLeadOn, QuorumLease? lease)
    {
        Checker.Require(mayLeadOn || !_rule.IsLeading, $"the term of {Process} goes on after its time was over");
        Checker.Require(!mayLeadOn || _rule.IsLeading, $"{Process} gives up a term that has time left");
        _leasedUntil = Moment.Later(lease?.End, _leasedUntil);
        if (!mayLeadOn)
        {
            EndClaim();
        }
    }

    // Its claim came first, and its term has not begun. nodes: those of its lease; null without a lease of this ring.
    private void CheckElected(Claim claim, Moment now, NodeList? nodes, ElectionMessage? next)
    {
        if (nodes is not { } leased || now >= claim.HeldUntil || !IsCandidate
            || clock.HighestToken > claim.Message.Clock || _highestToken >= claim.Message.Clock)
        {
            Checker.Require(!_rule.IsLeading, $"{Process} leads without a lease, a hold, a wish or a high token");
            EndClaim();
            return;
        }

        bool IsDue(TimeSpan margin) => claim.MessagesBack >= 3 && now >= _unheardUntil + margin
            && AreOver(_gone.Select(static one => (one.Key, one.Value)), leased, now - margin);
        Checker.Require(
            !_rule.IsLeading || IsDue(LeastMargin),
            $"{Process} leads before the others know its token, or while a process that has gone can still lead");
        Checker.Require(_rule.IsLeading || !IsDue(MostMargin), $"{Process} is elected, and its term does not begin");
        Checker.Require(
            !_rule.IsLeading || (Token == claim.Message.Clock && next?.HighestToken == Token),
            $"{Process} does not announce the token of its claim");
        (_owesWord, _termBegan) = (_owesWord || _rule.IsLeading, now);
    }

    private void CheckClaim(Moment now, NodeList? nodes, bool claims)
    {
        bool IsFree(TimeSpan margin) => nodes is { } leased
            && AreOver(_rivals.Select(static one => (one.Key.Node, one.Value)), leased, now - margin);
        bool waits = IsCandidate && _claim is null
            && _said.Message.Word is not (ElectionWord.Claim or ElectionWord.Lead);
        _barredAt = waits && !IsFree(LeastMargin) ? now : _barredAt;
        TimeSpan headStart = _lastLeader is null || _lastLeader == _self ? TimeSpan.Zero : HeadStart;
        Checker.Require(
            !claims || (IsCandidate && _claim is null && IsFree(LeastMargin)),
            $"{Process} claims the lead without a wish or a lease, or while another process can lead");
        Checker.Require(!claims || now - _barredAt >= headStart, $"{Process} does not let the last leader go first");

        // The first step that finds the lead free begins the head start.
        bool isDue = waits && IsFree(MostMargin) && now + HeadStart >= _unheardUntil + MostMargin;
        _excusedAt = !isDue ? default : _excusedAt == default ? now : _excusedAt;
        Checker.Require(claims || !isDue || now - _excusedAt < headStart, $"{Process} does not claim a free lead");
    }

    private void CheckWord(Moment now, ElectionMessage? next)
    {
        if (_claim is { HeldUntil: null } && now - _said.At > Hold)
        {
            // A new ring has lost the claim.
            EndClaim();
        }

        bool holds = _claim is { HeldUntil: not null };
        if (next is not { } message)
        {
            Checker.Require(
                _claim is { HeldUntil: null } || !(_owesWord || (holds && now - _said.At >= Heartbeat)),
                $"{Process} does not tell the others whether it leads");
            return;
        }

        Checker.Require(holds == (message.Word == ElectionWord.Lead), $"{Process} says {message.Word}, which is wrong");
        _needlessWords = message.Word != ElectionWord.Idle || _owesWord ? 0 : _needlessWords + 1;
        Checker.Require(_needlessWords < 3, $"{Process} says again and again that it does not lead");
        Checker.Require(
            message.Clock > Math.Max(_highestClock, message.HighestToken) && message.Clock >= _said.Message.Clock
                && message.HighestToken >= _highestToken && message.Clock < Strangers.MadeUpToken,
            $"{Process} passes on a clock or a token that is not the highest one that it has heard");
        Checker.Require(
            message.Clock > _heardAtStart + (now.Ticks / TimeSpan.TicksPerMillisecond) || _heardAtStart == 0,
            $"the clock of {Process} has not run on from the highest reading that it has heard");
        _claim = message.Word == ElectionWord.Claim ? new Claim(message) : _claim;
        _lastLeader = holds ? _self : _lastLeader;
        (_said, _owesWord, _sent[message]) = ((message, now), false, (now, _ring.Id));
    }

    private void CheckPace()
    {
        Checker.Require(
            _unseenSince is not { } since || Process is not UserProcess process
                || !process.IsUndisturbedSince(since - Hold)
                || Scheduler.Now - since < TimeSpan.FromMilliseconds(40),
            $"{Process} acts on a message only {Scheduler.Now - _unseenSince} after it has read it");
        _unseenSince = null;
    }

    // The next process of this node begins with all that this one has read.
    private void CheckFile()
    {
        if (Process is UserProcess { Machine.FileTrouble: FileTrouble.None } process
            && !process.World.Setup.HasTwoElections)
        {
            (long atStart, long highestToken) = TokenFile.NumbersOn(process.Machine);
            Checker.Require(
                atStart >= _read.AtStart && highestToken >= _read.HighestToken,
                $"the file of {process} is behind what it has read");
            Checker.Require(
                (ulong)clock.HighestToken >= process.TokenInFile && clock.AtStart >= _atStartInFile,
                $"{process} does not know the token or the clock in its file");
        }
    }

    // One attempt to lead, until it is given up or its term has ended.
    private sealed class Claim(ElectionMessage message)
    {
        public ElectionMessage Message => message;

        public bool IsContested { get; set; }

        // Null until the claim has come back.
        public Moment? HeldUntil { get; set; }

        // In the present ring.
        public int MessagesBack { get; set; }
    }
}
