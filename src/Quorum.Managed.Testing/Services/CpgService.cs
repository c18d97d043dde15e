using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed.Testing;

// cpg of one node: the groups as the node knows them, and its clients. All nodes of a cluster see messages and changes
// in the same order, because each one is delivered to all nodes while the cluster's mutex is held.
internal sealed class CpgService(NodeState node, SimulatedCluster cluster)
    : Service(
        WireLimits.CpgServiceName,
        static (service, connection) => new CpgSession((CpgService)service, connection))
{
    private readonly List<(string Group, CpgMember Member)> _members = [];

    // The requests of a frozen node's clients. They wait, because the node does not get the token.
    private readonly Queue<Action> _waiting = new();

    public NodeState Node => node;

    // The members of all groups, sorted by group, node and process.
    public IEnumerable<(string Group, CpgMember Member)> Members => _members
        .OrderBy(static entry => entry.Group, StringComparer.Ordinal)
        .ThenBy(static entry => entry.Member.NodeId)
        .ThenBy(static entry => entry.Member.ProcessId);

    private IEnumerable<CpgSession> Clients => Sessions.Cast<CpgSession>();

    private IEnumerable<CpgService> AllNodes => cluster.Services.OfType<CpgService>();

    public CpgMember[] MembersOf(string group) =>
        [.. Members.Where(entry => IsSame(entry.Group, group)).Select(static entry => entry.Member)];

    // Measured: a number is taken from the request on, even while the join waits for a ring.
    public bool HasClient(string group, uint process) => Clients.Any(session => session.Membership == (group, process));

    // Delivers to all nodes of the ring, as totem does.
    public void DeliverToRing(Action<CpgService> deliver)
    {
        if (node.IsFrozen)
        {
            _waiting.Enqueue(() => DeliverToRing(deliver));
            return;
        }

        foreach (CpgService other in AllNodes
            .Where(other => other.Node.IsInRing && other.Node.RingId == node.RingId).ToArray())
        {
            deliver(other);
        }
    }

    // Removes and adds members of a group; each has the reason for the change. Notifies the members, and the processes
    // that left.
    public void Change(string group, CpgMember[] left, CpgMember[] joined)
    {
        _members.RemoveAll(entry => IsSame(entry.Group, group) && left.Concat(joined).Any(
            member => member.NodeId == entry.Member.NodeId && member.ProcessId == entry.Member.ProcessId));
        _members.AddRange(joined.Select(member => (group, member with { Reason = CpgReason.None })));
        CpgMember[] members = MembersOf(group);
        Deliver(group, message =>
            new CpgChangedEvent(Encoding.UTF8.GetBytes(group), members, left, joined).WriteTo(message));
    }

    public void Deliver(string group, MessageWriter message)
    {
        foreach (CpgSession session in Clients.Where(session => IsSame(session.Group, group)))
        {
            session.Send(message);
        }
    }

    // The node's present ring.
    public int WriteRing(Span<byte> message) => new CpgRingEvent(node.RingId, node.Members).WriteTo(message);

    // Measured: a real daemon first reports the processes that left, then those that joined, and then the ring. Clients
    // without a group also get the ring.
    public override void OnMembership(NodeId[] joined, NodeId[] left)
    {
        foreach (IGrouping<string, CpgMember> lost in Members
            .Where(entry => left.Contains(entry.Member.NodeId) && entry.Member.NodeId != node.Id)
            .GroupBy(static entry => entry.Group, static entry => entry.Member, StringComparer.Ordinal).ToArray())
        {
            Change(lost.Key, [.. lost.Select(static member => member with { Reason = CpgReason.NodeDown })], []);
        }

        AddProcessesOf(joined);
        foreach (CpgSession session in Clients.Reverse())
        {
            session.Send(WriteRing);
        }

        while (!node.IsFrozen && _waiting.TryDequeue(out Action? wanted))
        {
            wanted();
        }
    }

    public override void OnStarted()
    {
        _members.Clear();
        _waiting.Clear();
        AddProcessesOf(node.Members);
    }

    private static bool IsSame(string? group, string other) => string.Equals(group, other, StringComparison.Ordinal);

    // Adds the processes of nodes that have joined the ring.
    private void AddProcessesOf(NodeId[] nodes)
    {
        foreach (IGrouping<string, CpgMember> group in AllNodes
            .Where(other => other != this && other.Node.IsUp && nodes.Contains(other.Node.Id))
            .SelectMany(static other => other.Clients)
            .Where(static session => session.Membership is not null)
            .GroupBy(
                static session => session.Membership!.Value.Group,
                static session => session.Self,
                StringComparer.Ordinal).ToArray())
        {
            CpgMember[] found = [.. group.Except(MembersOf(group.Key))];
            if (found.Length > 0)
            {
                Change(group.Key, [], [.. found.Select(static member => member with { Reason = CpgReason.NodeUp })]);
            }
        }
    }
}

// cpg's session of one client. Measured with corosync 3.1.7: protocol-docs/cpg.md.
internal sealed class CpgSession(CpgService service, SimulatorConnection connection) : Session(connection)
{
    // The most iterators of one client. If there are more, the oldest one is dropped, because its client has never
    // ended it.
    private const int MostIterators = 64;

    private readonly SortedDictionary<ulong, ((string Group, CpgMember Member)[] Entries, int Next)> _iterators = [];
    private CpgJoinRequest? _join;
    private RingId? _fragmentsBegan;
    private ulong _lastIterator;
    private bool _hasLeft;

    // The client gets the group's events from the join on, even after it has left.
    public string? Group => _join?.Group;

    public (string Group, uint Process)? Membership =>
        _join is { } join && !_hasLeft ? (join.Group, join.ProcessId) : null;

    public CpgMember Self => new(service.Node.Id, _join!.Value.ProcessId);

    public override MessageWriter? Answer(int requestId, ReadOnlySpan<byte> request) => requestId switch
    {
        _ when requestId == CpgMulticastRequest.Id => Send(CpgMulticastRequest.Read(request)),
        _ when requestId == CpgFragmentRequest.Id =>
            new StatusResponse(CpgFragmentRequest.ResponseId, Send(CpgFragmentRequest.Read(request))).WriteTo,
        _ when requestId == CpgMembershipRequest.Id => new CpgMembershipResponse(
            CorosyncError.Ok, service.MembersOf(CpgMembershipRequest.Read(request).Group)).WriteTo,
        _ when requestId == CpgLocalGetRequest.Id =>
            new CpgLocalGetResponse(CorosyncError.Ok, service.Node.Id).WriteTo,
        _ when requestId == CpgIterInitRequest.Id =>
            new CpgIterInitResponse(CorosyncError.Ok, Begin(CpgIterInitRequest.Read(request))).WriteTo,
        _ when requestId == CpgIterNextRequest.Id => Next(CpgIterNextRequest.Read(request).Handle).WriteTo,
        _ when requestId == CpgIterFinalizeRequest.Id => new StatusResponse(
            CpgIterFinalizeRequest.ResponseId,
            _iterators.Remove(CpgIterFinalizeRequest.Read(request).Handle)
                ? CorosyncError.Ok
                : CorosyncError.Library).WriteTo,
        _ when requestId == CpgJoinRequest.Id =>
            new StatusResponse(CpgJoinRequest.ResponseId, Join(CpgJoinRequest.Read(request))).WriteTo,
        _ when requestId == CpgLeaveRequest.Id =>
            new StatusResponse(CpgLeaveRequest.ResponseId, Leave(CpgLeaveRequest.Read(request))).WriteTo,
        _ when requestId == CpgFinalizeRequest.Id =>
            new StatusResponse(CpgFinalizeRequest.ResponseId, CorosyncError.Ok).WriteTo,
        _ => StatusResponse.Refusal.WriteTo,
    };

    // A message has no answer. The client would take an error for the answer to its next request.
    public override bool CanFail(int requestId, ReadOnlySpan<byte> request) => requestId != CpgMulticastRequest.Id;

    // In a clean shutdown, the processes leave their groups before the node leaves the ring. A killed daemon reports
    // nothing.
    public override void OnClosed(bool orderly)
    {
        if (orderly && Membership is { } membership)
        {
            LeaveFor(CpgReason.ProcessDown, membership.Group);
        }
    }

    private void LeaveFor(CpgReason reason, string group)
    {
        CpgMember self = Self with { Reason = reason };
        service.DeliverToRing(other => other.Change(group, left: [self], joined: []));
    }

    private CorosyncError Join(CpgJoinRequest join)
    {
        if (_join is { } before)
        {
            return _hasLeft && !string.Equals(before.Group, join.Group, StringComparison.Ordinal)
                ? CorosyncError.Busy
                : CorosyncError.Exist;
        }

        CpgMember self = new(service.Node.Id, join.ProcessId);
        if (service.MembersOf(join.Group).Contains(self) || service.HasClient(join.Group, join.ProcessId))
        {
            return CorosyncError.Exist;
        }

        _join = join;
        service.DeliverToRing(
            other => other.Change(join.Group, left: [], joined: [self with { Reason = CpgReason.Join }]));
        if (join.TellRing)
        {
            Send(service.WriteRing);
        }

        return CorosyncError.Ok;
    }

    // Measured: if the name or number differs from the join's, the answer is the same, but nothing happens.
    private CorosyncError Leave(CpgLeaveRequest leave)
    {
        if (Membership is not { } membership)
        {
            return CorosyncError.NotExist;
        }

        if (membership == (leave.Group, leave.ProcessId))
        {
            _hasLeft = true;
            LeaveFor(CpgReason.Leave, leave.Group);
        }

        return CorosyncError.Ok;
    }

    // There is no answer. A message from a client without a group is silently dropped.
    private MessageWriter? Send(CpgMulticastRequest request)
    {
        if (Membership is (var group, var process))
        {
            byte[] bytes = request.Message.ToArray();
            Multicast(group, message => new CpgMessageEvent(
                Encoding.UTF8.GetBytes(group), service.Node.Id, process, bytes).WriteTo(message));
        }

        return null;
    }

    private CorosyncError Send(CpgFragmentRequest request)
    {
        if (Membership is not (var group, var process))
        {
            return CorosyncError.NotExist;
        }

        // Measured: once a first part was sent, it stays valid until the ring changes, even for later messages.
        RingId ring = service.Node.RingId;
        if (request.Part != CpgFragmentPart.First && _fragmentsBegan != ring)
        {
            return CorosyncError.Interrupt;
        }

        _fragmentsBegan = ring;
        (uint total, CpgFragmentPart part, byte[] bytes) = (request.Total, request.Part, request.Bytes.ToArray());
        Multicast(group, message => new CpgFragmentEvent(
            Encoding.UTF8.GetBytes(group), service.Node.Id, process, total, part, bytes).WriteTo(message));
        return CorosyncError.Ok;
    }

    private void Multicast(string group, MessageWriter message) =>
        service.DeliverToRing(other => other.Deliver(group, message));

    private ulong Begin(CpgIterInitRequest request)
    {
        IEnumerable<(string Group, CpgMember Member)> entries = request.Type switch
        {
            CpgIterationType.Names =>
                service.Members.Select(static entry => (entry.Group, default(CpgMember))).Distinct(),
            CpgIterationType.OneGroup => service.MembersOf(request.Group).Select(member => (request.Group, member)),
            _ => service.Members,
        };
        _iterators[++_lastIterator] = ([.. entries], 0);
        if (_iterators.Count > MostIterators)
        {
            _ = _iterators.Remove(_iterators.Keys.First());
        }

        return _lastIterator;
    }

    // Measured: after the end the iterator begins again.
    private CpgIterNextResponse Next(ulong handle)
    {
        if (!_iterators.TryGetValue(handle, out var iterator))
        {
            return new CpgIterNextResponse(CorosyncError.Library);
        }

        (var entries, int next) = iterator;
        bool isOver = next == entries.Length;
        _iterators[handle] = (entries, isOver ? 0 : next + 1);
        return isOver
            ? new CpgIterNextResponse(CorosyncError.NoSections)
            : new CpgIterNextResponse(CorosyncError.Ok, entries[next].Group, entries[next].Member);
    }
}
