using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed.Simulation.Tests;

// A connection to the process groups: protocol-docs/cpg.md.
internal sealed class CpgSession(Client client, Daemon daemon) : Session(client, daemon, Service.Cpg)
{
    private GroupMember? _self;
    private bool _isIn;
    private bool _hasLeft;
    private Queue<GroupMember> _listed = [];

    // The nodes of the last ring that the client has read, and when it last read of new ones.
    private NodeSet _nodes;
    private Moment _newNodesAt;

    // The nodes on which it last found leaders that Pacemaker has chosen.
    private NodeSet _leadersSeen;

    // The group whose messages it gets.
    public string? Group => _isIn && !_hasLeft ? _self?.Group : null;

    // If a connection closes now, real corosync can keep its process as a member forever.
    public bool IsJoining => _self is not null && !_isIn && !HasEnded;

    public bool IsOfLease => _self?.Group.StartsWith("quorum_managed.lease.", StringComparison.Ordinal) == true;

    public override bool IsPresence => _self?.Group == Pacemaker.Key;

    // Whether the client has found no Pacemaker here since its last claim.
    public bool MayClaim { get; set; }

    public bool HasClaimed { get; set; }

    public bool HasSeenLeader => _leadersSeen - _nodes != _leadersSeen
        && Scheduler.Now - Client.Process.WellSince > TimeSpan.FromSeconds(1)
        && Scheduler.Now - _newNodesAt > TimeSpan.FromSeconds(1);

    public byte[]? LastMessage { get; private set; }

    public Moment SentAt { get; private set; }

    public Moment JoinAskedAt { get; private set; }

    // How many messages the client has sent since it last read one, or a ring.
    public int Unanswered { get; private set; }

    // When it last read a message or a ring, and how many messages it has read in that ring.
    public (Moment At, int Messages) Heard { get; private set; }

    // The connections of other candidates that its daemon has shown to it as members.
    public HashSet<Session> Met { get; } = [];

    public void TellRing()
    {
        Ring ring = Daemon.Totem.Ring;
        Tell(
            to => new CpgRingEvent(ring.Id, ring.Members.Ids).WriteTo(to),
            () =>
            {
                (_nodes, _newNodesAt) = (ring.Members, _nodes.HasAll(ring.Members) ? _newNodesAt : Scheduler.Now);
                (Unanswered, Heard) = (default, (Scheduler.Now, 0));
            });
    }

    public void TellChange(GroupMember[] left, GroupMember[] joined, CpgReason reason)
    {
        if (_self is not { } self)
        {
            return;
        }

        bool isFirst = !_isIn && joined.Contains(self);
        _isIn |= isFirst;
        (CpgMember[] gone, CpgMember[] come) = (Of(left), Of(joined));
        if (_isIn && gone.Length + come.Length > 0)
        {
            Tell(to => new CpgChangedEvent(Name(self), Daemon.Groups.MembersOf(self.Group), gone, come).WriteTo(to));
            Met.UnionWith(Daemon.RingMates.SelectMany(static mate => mate.Sessions).OfType<CpgSession>().Where(other =>
                other._self is { } member && member.Group == UserProcess.Candidates
                && Daemon.Groups.All.Contains(member)));
        }

        if (isFirst)
        {
            TellRing();
        }

        CpgMember[] Of(GroupMember[] members) =>
            [.. members.Where(member => member.Group == self.Group).Select(member => member.With(reason))];
    }

    // taken: runs when the client reads the message.
    public void TellMessage(GroupMember sender, byte[] message, Action? taken = null)
    {
        if (Group == sender.Group)
        {
            NodeId node = new((uint)sender.Node);
            Tell(
                to => new CpgMessageEvent(Name(sender), node, sender.Process, message).WriteTo(to),
                sender == _self ? taken + NoteReturn : taken);
        }
    }

    protected override int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer)
    {
        if (id == CpgIterInitRequest.Id)
        {
            string group = CpgIterInitRequest.Read(request).Group;
            _listed = new(Daemon.Groups.All.Where(member => group.Length == 0 || member.Group == group)
                .OrderBy(static member => member.Group, StringComparer.Ordinal));
            return new CpgIterInitResponse(CorosyncError.Ok, 1).WriteTo(answer);
        }

        if (id == CpgIterNextRequest.Id)
        {
            return (_listed.TryDequeue(out GroupMember next)
                ? new CpgIterNextResponse(CorosyncError.Ok, next.Group, next.With(CpgReason.None))
                : new CpgIterNextResponse(CorosyncError.NoSections)).WriteTo(answer);
        }

        if (id == CpgMulticastRequest.Id)
        {
            byte[] message = CpgMulticastRequest.Read(request).Message.ToArray();
            ElectionMessageKind? kind = Client.Candidate == this ? ElectionMessage.Read(message)?.Kind : null;
            Checker.Sends(this, message);
            (LastMessage, SentAt) = (message, Scheduler.Now);
            if (kind == ElectionMessageKind.Claim)
            {
                Checker.Claims(this);
                (Client.NewNodesBeforeClaimAt, Client.MessagesBack) = (_newNodesAt, 0);
            }

            (GroupMember sender, Moment now) = (_self!.Value, Scheduler.Now);

            Daemon.Totem.Send(daemon => Deliver(daemon, sender, message, kind, now), kind is not null || IsOfLease);
            if (kind == ElectionMessageKind.Lead)
            {
                Daemon.Node.Cluster.Note(Occasion.LeaderSpeaks, Daemon.Node);
            }

            return -1;
        }

        string? asked = id == CpgMembershipRequest.Id ? CpgMembershipRequest.Read(request).Group : null;
        if (asked == Pacemaker.Controllers && Daemon.Groups.MembersOf(asked).Length == 0)
        {
            Client.HasFoundNoPacemaker = MayClaim = true;
        }

        if (asked == Pacemaker.Key)
        {
            _leadersSeen = NodeSet.Of(Daemon.Groups.MembersOf(asked).Select(static member => (int)member.NodeId.Value));
        }

        if (asked == UserProcess.Candidates)
        {
            int[] nodes = [.. Daemon.Groups.MembersOf(UserProcess.Candidates)
                .Select(static member => (int)member.NodeId.Value).Where(_nodes.Has)];
            WhenAnswerIsTaken(() => Client.NoteCandidates(nodes));
        }

        return id == CpgLocalGetRequest.Id
            ? new CpgLocalGetResponse(CorosyncError.Ok, new NodeId((uint)Daemon.Node.Id)).WriteTo(answer)
            : asked is not null
                ? new CpgMembershipResponse(CorosyncError.Ok, Daemon.Groups.MembersOf(asked)).WriteTo(answer)
            : id == CpgJoinRequest.Id
                ? new StatusResponse(CpgJoinRequest.ResponseId, Join(CpgJoinRequest.Read(request))).WriteTo(answer)
            : id == CpgLeaveRequest.Id
                ? new StatusResponse(CpgLeaveRequest.ResponseId, Leave(CpgReason.Leave)).WriteTo(answer)
            : id == CpgIterFinalizeRequest.Id
                ? new StatusResponse(CpgIterFinalizeRequest.ResponseId, CorosyncError.Ok).WriteTo(answer)
            : new StatusResponse(CpgFinalizeRequest.ResponseId, CorosyncError.Ok).WriteTo(answer);
    }

    protected override void OnSent(int id)
    {
        if (id == CpgMulticastRequest.Id && IsOfLease)
        {
            Checker.SendsForLease(this);
            Unanswered++;
        }
    }

    protected override void OnEnded()
    {
        if (_self is { } self && !_hasLeft)
        {
            Client.Process.World.Checker.ClosesWithoutLeave(this);
            Daemon.Groups.Leave(self, CpgReason.ProcessDown);
        }
    }

    private static byte[] Name(GroupMember member) => Encoding.UTF8.GetBytes(member.Group);

    private void NoteReturn()
    {
        (Unanswered, Heard) = (default, (Scheduler.Now, Heard.Messages + 1));
        HasWorked |= Heard.Messages >= 4;
    }

    private CorosyncError Join(CpgJoinRequest request)
    {
        GroupMember self = new(request.Group, Daemon.Node.Id, request.ProcessId);
        if (Daemon.Sessions.OfType<CpgSession>().Any(other => other._self == self && !other.HasEnded))
        {
            return CorosyncError.Exist;
        }

        if (Daemon.Groups.All.Contains(self))
        {
            return CorosyncError.TryAgain;
        }

        (_self, JoinAskedAt) = (self, Scheduler.Now);
        if (request.Group == UserProcess.Candidates)
        {
            (Client.TokenHeard, Client.Joins, Client.Candidate) = (0, Client.Joins + 1, this);
            Daemon.Node.Cluster.Note(Occasion.CandidateJoins, Daemon.Node);
        }

        Client.Process.ConnectedAt = IsOfLease ? Scheduler.Now : Client.Process.ConnectedAt;
        Client.Process.World.Checker.Joins(this);
        if (IsOfLease || (Client.IsElection && request.Group == UserProcess.Board) || Client.Candidate == this)
        {
            BeginsToServe(
                IsOfLease ? Tests.Purpose.Lease
                : Client.Candidate == this ? Tests.Purpose.Candidacy
                : Tests.Purpose.Board);
        }

        Daemon.Groups.Join(_self.Value);
        Daemon.Node.Cluster.Note(Occasion.JoinAsked, Daemon.Node);
        return CorosyncError.Ok;
    }

    private CorosyncError Leave(CpgReason reason)
    {
        if (_self is not { } self || _hasLeft || !_isIn)
        {
            return IsJoining ? CorosyncError.Busy : CorosyncError.NotExist;
        }

        _hasLeft = true;
        Daemon.Groups.Leave(self, reason);
        return CorosyncError.Ok;
    }

    private void Deliver(Daemon daemon, GroupMember sender, byte[] message, ElectionMessageKind? kind, Moment sentAt)
    {
        if (daemon == Daemon && kind == ElectionMessageKind.Claim)
        {
            Client.ClaimAudience =
            [
                .. daemon.RingMates.SelectMany(static mate => mate.Sessions).OfType<CpgSession>()
                    .Where(session => session.Group == sender.Group)
                    .Select(static session => (session.Client, session.Client.Joins)),
            ];
        }

        foreach (Session session in daemon.Sessions)
        {
            bool holds = session == this && kind is ElectionMessageKind.Claim or ElectionMessageKind.Lead;
            (session as CpgSession)?.TellMessage(
                sender,
                message,
                holds ? () => (Client.HeldSince, Client.MessagesBack) = (sentAt, Client.MessagesBack + 1)
                : kind == ElectionMessageKind.Lead ? () => session.Client.LeadersHeard.Add(this)
                : null);
        }
    }
}
