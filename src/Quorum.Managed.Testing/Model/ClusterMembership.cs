using System.Net;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Forms the rings of a cluster, as totem's membership protocol would, and notifies the nodes that get a new ring. The
// node list never changes after the constructor. Everything else is read and changed only while the cluster's mutex is
// held.
internal sealed class ClusterMembership
{
    // The sequence of a real ring grows by this number with each membership.
    private const ulong SequenceStep = 4;

    private readonly SortedDictionary<NodeId, NodeState> _nodes = [];

    private readonly Lock _mutex;

    public ClusterMembership(IEnumerable<SimulatedNode> nodes, QuorumType quorumType, Lock mutex)
    {
        _mutex = mutex;
        foreach (SimulatedNode node in nodes)
        {
            if (node.Id.Value == 0 || node.Votes < 0 || !_nodes.TryAdd(node.Id, new NodeState(node)))
            {
                throw new ArgumentException(
                    $"Node {node.Id}: node ids must be unique and above 0, and votes must not be negative.",
                    nameof(nodes));
            }
        }

        if (_nodes.Count is 0 or > WireLimits.MaxNodes)
        {
            throw new ArgumentException($"A cluster must have 1 to {WireLimits.MaxNodes} nodes.", nameof(nodes));
        }

        if (_nodes.Values.Sum(static node => (long)node.Votes) > QuorumRule.MostVotes)
        {
            throw new ArgumentException(
                $"The nodes have more than {QuorumRule.MostVotes} votes together.", nameof(nodes));
        }

        Quorum = new QuorumRule(quorumType, _nodes.Values);
        Quorum.Configure(new SimulatedQuorum());
        NodeId[] all = Nodes;
        // The sequence number is the one that real nodes reach if they start one after the other. The first ring of a
        // single new node has number 5.
        ulong sequence = 1 + (SequenceStep * (ulong)all.Length);
        foreach (NodeState node in _nodes.Values)
        {
            node.EnterRing(all, sequence);
        }

        Quorum.Decide([.. _nodes.Values]);
    }

    public NodeId[] Nodes => [.. _nodes.Keys];

    public QuorumRule Quorum { get; }

    public bool IsPartitioned { get; private set; }

    // For a cluster whose nodes are all in one ring.
    public void Configure(SimulatedQuorum options)
    {
        Quorum.Configure(options);
        Quorum.MergeExpectedVotes([.. _nodes.Values]);
        CountVotes();
    }

    public NodeState Find(uint node) => _nodes.TryGetValue(new NodeId(node), out NodeState? state)
        ? state
        : throw new ArgumentException(
            $"There is no node {node}; the nodes are {string.Join(", ", _nodes.Keys)}.", nameof(node));

    public void Start(NodeState node)
    {
        if (!node.IsUp)
        {
            Restart(node);
        }
    }

    public void Stop(NodeState node, bool orderly)
    {
        if (node.IsUp)
        {
            StopDaemon(node, orderly);
            if (orderly && Quorum.Options.AllowDownscale)
            {
                foreach (NodeState member in node.Members.Select(id => _nodes[id]).Where(static node => node.IsInRing))
                {
                    member.ExpectedVotes -= node.Votes;
                }
            }

            FormRings();
        }
    }

    // A node's first ring after its start has itself as its only member.
    public void Restart(NodeState node)
    {
        bool wasUp = node.IsUp;
        if (wasUp)
        {
            StopDaemon(node, orderly: true);
        }

        node.IsUp = true;
        node.ForgetRings();
        Quorum.Reset(node);
        EnterOwnRing(node);
        node.Servers.ForEach(static server => server.OnStarted());
        FormRings(restarted: wasUp ? node : null);
    }

    // The other nodes lose this node. It keeps the ring and the quorum that it has.
    public void Freeze(NodeState node)
    {
        if (node.IsInRing)
        {
            node.IsFrozen = true;
            node.Servers.ForEach(static server => server.OnRunning());
            FormRings();
        }
    }

    // The node first forms a ring of its own, as a real node does after it has lost the others. Then it joins the nodes
    // that it can reach.
    public void Thaw(NodeState node)
    {
        if (!node.IsFrozen)
        {
            return;
        }

        node.IsFrozen = false;
        node.Servers.ForEach(static server => server.OnRunning());
        NodeId[] left = [.. node.Members.Where(member => member != node.Id)];
        EnterOwnRing(node);
        node.Notify(service => service.OnMembership([], left));
        node.Notify(static service => service.OnQuorum());
        FormRings();
    }

    // Nodes that are in none of the groups form their own partition. Without any group, the partition ends.
    public void Partition(IReadOnlyCollection<uint>[] groups)
    {
        NodeState[][] partitions = [.. groups.Select(group => group.Select(Find).ToArray())];
        NodeState[] named = [.. partitions.SelectMany(static nodes => nodes)];
        if (named.Distinct().Count() != named.Length)
        {
            throw new ArgumentException("A node can be in one group only.", nameof(groups));
        }

        IsPartitioned = groups.Length > 0;
        foreach (NodeState node in _nodes.Values)
        {
            node.Partition = Array.FindIndex(partitions, nodes => nodes.Contains(node));
        }

        FormRings();
    }

    public void SetExpectedVotes(int votes)
    {
        Quorum.SetExpectedVotes(votes);
        foreach (NodeState node in _nodes.Values.Where(static node => node.IsInRing))
        {
            node.Notify(static service => service.OnExpectedVotes());
        }

        CountVotes();
    }

    // Applies a changed quorum rule to the rings that exist.
    public void CountVotes()
    {
        NodeState[] nodes = [.. _nodes.Values.Where(static node => node.IsInRing)];
        bool[] before = [.. nodes.Select(static node => node.Quorate)];
        foreach (IGrouping<RingId, NodeState> ring in nodes.GroupBy(static node => node.RingId))
        {
            Quorum.Decide([.. ring]);
        }

        foreach ((NodeState node, bool wasQuorate) in nodes.Zip(before))
        {
            if (node.Quorate != wasQuorate)
            {
                node.Notify(static service => service.OnQuorum());
            }
        }
    }

    private static void StopDaemon(NodeState node, bool orderly)
    {
        node.IsUp = false;
        node.IsFrozen = false;
        node.Servers.ForEach(server => server.OnStopped(orderly));
    }

    // Gives a new ring to every partition whose nodes are not exactly the members of their present ring. The node list
    // is notified before quorum, in the order of the real daemon.
    private void FormRings(NodeState? restarted = null)
    {
        foreach (IGrouping<int, NodeState> partition in
            _nodes.Values.Where(static node => node.IsInRing).GroupBy(static node => node.Partition).ToArray())
        {
            NodeState[] nodes = [.. partition];
            NodeId[] members = [.. nodes.Select(static node => node.Id)];
            if (!nodes.Contains(restarted) && nodes.All(node => node.Members.AsSpan().SequenceEqual(members)))
            {
                continue;
            }

            ulong sequence = nodes.Max(static node => node.Sequence) + SequenceStep;
            Quorum.MergeExpectedVotes(nodes);
            Quorum.Decide(nodes);
            bool hasLost = false;
            foreach (NodeState node in nodes)
            {
                NodeId? returned = node == restarted ? null : restarted?.Id;
                NodeId[] joined = Difference(members, node.Members, returned);
                NodeId[] left = Difference(node.Members, members, returned);
                hasLost |= left.Length > 0;
                node.EnterRing(members, sequence);
                node.Notify(service => service.OnMembership(joined, left));
                node.Notify(static service => service.OnQuorum());
            }

            if (hasLost && Quorum.LastManStanding)
            {
                _ = ForgetLostVotesAsync(nodes, nodes[0].RingId);
            }
        }

        if (Quorum.DeviceVotes > 0)
        {
            // The device may have moved to or from a partition whose nodes stay the same, so count again.
            CountVotes();
        }
    }

    // The nodes that are in one ring and not in the other. A node that restarted before the others noticed is in both
    // rings, and counts as both joined and left.
    private static NodeId[] Difference(NodeId[] nodes, NodeId[] without, NodeId? returned) =>
        [.. nodes.Where(node => node == returned || !without.Contains(node))];

    // last_man_standing: the votes of a ring that stays quorate become the expected ones. Nobody is notified.
    private async Task ForgetLostVotesAsync(NodeState[] nodes, RingId ring)
    {
        await Task.Delay(Quorum.Options.LastManStandingWindow, Quorum.Options.TimeProvider).ConfigureAwait(false);
        lock (_mutex)
        {
            if (Array.TrueForAll(nodes, node => node.IsInRing && node.RingId == ring && node.Quorate))
            {
                Array.ForEach(nodes, node => node.ExpectedVotes = nodes.Length);
                Quorum.Decide(nodes);
            }
        }
    }

    private void EnterOwnRing(NodeState node)
    {
        node.EnterRing([node.Id], node.Sequence + SequenceStep);
        Quorum.Decide([node]);
    }
}

// One node of a cluster. It is read and written only while the cluster's mutex is held.
internal sealed class NodeState(SimulatedNode node)
{
    public NodeId Id => node.Id;

    public int Votes => node.Votes;

    public string Name { get; } = node.Name ?? $"node{node.Id}";

    public IReadOnlyList<IPAddress> Addresses { get; } = node.Addresses ?? [AddressOf(node.Id)];

    // The numbers of links that are cut at this node.
    public HashSet<int> CutLinks { get; } = [];

    // The nodes that the daemon has seen since it started.
    public SortedSet<NodeId> Known { get; } = [];

    public bool IsUp { get; set; } = true;

    // A frozen node no longer shares a ring with others, but does not know that.
    public bool IsFrozen { get; set; }

    public bool IsInRing => IsUp && !IsFrozen;

    // The number of the partition that the node is in. Nodes of one partition receive each other's messages.
    public int Partition { get; set; }

    // The highest sequence of any ring that the node was a member of. A real node keeps it on disk across restarts.
    public ulong Sequence { get; private set; }

    public RingId RingId { get; private set; }

    public NodeId[] Members { get; private set; } = [];

    // The members of the previous ring.
    public NodeId[] FormerMembers { get; private set; } = [];

    public bool Quorate { get; set; }

    // The members of the last ring in which the node was quorate since its start.
    public NodeId[] LastQuorate { get; set; } = [];

    public int ExpectedVotes { get; set; }

    // The votes of all members of the node's ring, and of the device.
    public int TotalVotes { get; set; }

    public int NeededVotes { get; set; }

    public bool HasDeviceVotes { get; set; }

    public List<SimulatorServer> Servers { get; } = [];

    // A new process has not seen any other node yet. Only the sequence number is kept on disk.
    public void ForgetRings()
    {
        Known.Clear();
        Members = [];
    }

    // The representative, whose number is in the ring id, is the member with the lowest number.
    public void EnterRing(NodeId[] members, ulong sequence)
    {
        FormerMembers = Members;
        Members = members;
        Known.UnionWith(members);
        Sequence = sequence;
        RingId = new RingId(members[0], sequence);
    }

    // What knet finds out about a link by pinging the other end. The node itself always answers.
    public bool IsConnectedTo(NodeState other, int link) =>
        other == this
        || (IsInRing && other.IsInRing && Partition == other.Partition
            && link < Addresses.Count && link < other.Addresses.Count
            && !CutLinks.Contains(link) && !other.CutLinks.Contains(link));

    public void Notify(Action<Service> notify) => Servers.ForEach(server => server.Services.ForEach(notify));

    // 10.0.0.0 plus the node's number.
    private static IPAddress AddressOf(NodeId id) =>
        new([10, (byte)(id.Value >> 16), (byte)(id.Value >> 8), (byte)id.Value]);
}
