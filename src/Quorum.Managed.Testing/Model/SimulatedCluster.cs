using System.Net;
using System.Text;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

/// <summary>
/// An in-memory model of a corosync cluster, in which your test can start, stop and partition nodes. It calculates
/// memberships and quorum as corosync does.
/// </summary>
/// <remarks>
/// <para>
/// Clients connect to a <see cref="QuorumSimulator"/>, which shows them the cluster as one node sees it. Several
/// simulators can share a cluster, each for a different node.
/// </para>
/// <para>
/// All members are thread-safe, and each call is one atomic change. When a call returns, its notifications have been
/// sent or queued in the right order, but clients may not have received them yet.
/// </para>
/// </remarks>
public sealed class SimulatedCluster
{
    private readonly ClusterMembership _membership;

    /// <summary>Creates a cluster in which all nodes are up and can reach each other.</summary>
    /// <param name="nodes">The nodes. There must be 1 to 384 of them, each with a different id.</param>
    /// <param name="quorumType">
    /// How quorum is decided. Defaults to <see cref="QuorumType.Set"/>, which counts votes. With
    /// <see cref="QuorumType.Free"/>, the cluster has no quorum provider and is always quorate.
    /// </param>
    /// <exception cref="ArgumentNullException"><paramref name="nodes"/> is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="quorumType"/> is not a valid quorum type.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// The number of nodes is out of range, a node id is 0 or is used twice, or a node's votes or addresses are not
    /// valid. A node must have 1 to 8 addresses. Votes must not be negative, and their sum must not exceed one billion.
    /// </exception>
    public SimulatedCluster(IEnumerable<SimulatedNode> nodes, QuorumType quorumType = QuorumType.Set)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        if (quorumType is not (QuorumType.Set or QuorumType.Free))
        {
            throw new ArgumentOutOfRangeException(nameof(quorumType), quorumType, "The type must be Free or Set.");
        }

        // One node above the limit is enough to refuse a sequence, however long it is.
        SimulatedNode[] all = [.. nodes.Take(WireLimits.MaxNodes + 1)];
        if (Array.Exists(all, static node => node.Addresses is { Count: 0 or > 8 }))
        {
            throw new ArgumentException("A node must have 1 to 8 addresses.", nameof(nodes));
        }

        _membership = new ClusterMembership(all, quorumType, Mutex);
        Nodes = [.. _membership.Nodes];
    }

    /// <summary>
    /// Creates a cluster with the nodes 1 to <paramref name="count"/>, which are all up and have one vote each.
    /// </summary>
    /// <param name="count">The number of nodes. Must be between 1 and 384.</param>
    /// <exception cref="ArgumentException"><paramref name="count"/> is less than 1 or greater than 384.</exception>
    public SimulatedCluster(int count)
        : this(Enumerable.Range(1, Math.Max(0, count)).Select(static id => new SimulatedNode((uint)id)))
    {
    }

    /// <summary>The name of the cluster. Defaults to <c>simulated</c>.</summary>
    /// <remarks>This corresponds to <c>cluster_name</c> in corosync.conf(5).</remarks>
    public string ClusterName { get; init; } = "simulated";

    /// <summary>
    /// The options that decide which nodes are quorate, as in the <c>quorum</c> section of corosync.conf. Defaults to
    /// corosync's own defaults, which require a majority of the votes.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// An option is not valid, or cannot be used with this cluster's nodes or with another option.
    /// </exception>
    /// <remarks>See votequorum(5).</remarks>
    public SimulatedQuorum Quorum
    {
        get => _membership.Quorum.Options;
        init => _membership.Configure(value);
    }

    /// <summary>
    /// Whether the cluster counts votes (<see cref="QuorumType.Set"/>) or is always quorate
    /// (<see cref="QuorumType.Free"/>).
    /// </summary>
    public QuorumType QuorumType => _membership.Quorum.Type;

    /// <summary>The ids of all configured nodes in ascending order, including the nodes that are down.</summary>
    public IReadOnlyList<NodeId> Nodes { get; }

    /// <summary>
    /// The total number of votes that the cluster expects. A group of nodes normally needs more than half of these
    /// votes to be quorate. By default, this is the sum of the votes of all nodes and of the quorum device, if there is
    /// one.
    /// </summary>
    /// <remarks>
    /// Nodes can expect different numbers, for example with <see cref="SimulatedQuorum.LastManStanding"/>. This
    /// property then returns the largest number. See <c>expected_votes</c> in votequorum(5).
    /// </remarks>
    public int ExpectedVotes => Locked(() => Nodes.Max(node => Find(node.Value).ExpectedVotes));

    /// <summary>Whether a network partition that was created with <see cref="Partition"/> is still in effect.</summary>
    public bool IsPartitioned => Locked(() => _membership.IsPartitioned);

    // Protects the cluster and every server of its nodes. A change and its notifications are therefore one step. The
    // caller of each internal member holds it.
    internal Lock Mutex { get; } = new();

    // Buffers for the request that is being handled, and for the message that is being written.
    internal byte[] RequestBuffer => field ??= new byte[WireLimits.CpgMaxMessageSize];

    internal byte[] MessageBuffer => field ??= new byte[WireLimits.LargestCpgEventSize];

    internal QuorumRule Rule => _membership.Quorum;

    // The services of all nodes that have a simulator.
    internal IEnumerable<Service> Services =>
        Nodes.SelectMany(node => Find(node.Value).Servers).SelectMany(static server => server.Services);

    /// <summary>Returns the membership and the quorum state as one node currently sees them.</summary>
    /// <param name="node">The node's id.</param>
    /// <returns>The node's view.</returns>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    public SimulatedView View(uint node) => Locked(() =>
    {
        NodeState state = Find(node);
        return new SimulatedView(state.Id, state.IsUp, state.RingId, [.. state.Members], state.Quorate);
    });

    /// <summary>
    /// Starts corosync on a node that is down. The node's simulator accepts connections again. The node first forms a
    /// membership of its own, and then joins the nodes that it can reach.
    /// </summary>
    /// <param name="node">The node's id. Nothing happens if the node is already up.</param>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    /// <exception cref="IOException">The address of the node's simulator is already in use.</exception>
    public void Join(uint node) => Change(node, _membership.Start);

    /// <summary>
    /// Shuts down corosync on a node cleanly, as SIGTERM does. The node's clients are disconnected, its files are
    /// removed, and the other nodes form a membership without it.
    /// </summary>
    /// <param name="node">The node's id. Nothing happens if the node is already down.</param>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    public void Leave(uint node) => Change(node, state => _membership.Stop(state, orderly: true));

    /// <summary>
    /// Kills corosync on a node, as SIGKILL does. The node's clients are disconnected, and the other nodes form a
    /// membership without it. Its shared-memory files and any socket files are left behind.
    /// </summary>
    /// <param name="node">The node's id. Nothing happens if the node is already down.</param>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    /// <seealso cref="Leave"/>
    public void Kill(uint node) => Change(node, state => _membership.Stop(state, orderly: false));

    /// <summary>
    /// Shuts down corosync on a node cleanly, and starts it again before the other nodes notice. The node's clients are
    /// disconnected. The other nodes see a single membership change, in which the node has both left and joined.
    /// </summary>
    /// <param name="node">The node's id. If the node is down, it is started as with <see cref="Join"/>.</param>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    /// <exception cref="IOException">The address of the node's simulator is already in use.</exception>
    public void Restart(uint node) => Change(node, _membership.Restart);

    /// <summary>
    /// Freezes a node's view of the cluster, while the other nodes form a membership without it. The node still answers
    /// requests, but keeps reporting its last state, even if that state is "quorate". Its clients' leases expire,
    /// because the node no longer receives the totem token. Call <see cref="Thaw"/> to end this condition.
    /// </summary>
    /// <param name="node">The node's id. Nothing happens if the node is down or already frozen.</param>
    /// <remarks>
    /// <para>
    /// Real corosync gives such outdated answers when it continues after being suspended. Like corosync, the simulator
    /// records the pause in its statistics, under <c>stats.schedmiss.0</c>.
    /// </para>
    /// <para>
    /// A frozen node reports its old state until you call <see cref="Thaw"/>. Real corosync corrects its state by
    /// itself, and a monitor relies on that. It usually does so within its consensus timeout, but can take one totem
    /// token timeout longer.
    /// </para>
    /// <para>
    /// While real corosync is suspended, it does not answer at all. To simulate that too, inject
    /// <see cref="SimulatorFault.Hang"/>.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    public void Freeze(uint node) => Change(node, _membership.Freeze);

    /// <summary>
    /// Returns a node to normal operation after <see cref="Freeze"/>. The node first forms a membership of its own, and
    /// then joins the nodes that it can reach.
    /// </summary>
    /// <param name="node">The node's id. Nothing happens if the node is not frozen.</param>
    /// <exception cref="ArgumentException">The cluster has no such node.</exception>
    public void Thaw(uint node) => Change(node, _membership.Thaw);

    /// <summary>
    /// Splits the network into groups of nodes that cannot reach each other. The nodes that you do not list form one
    /// additional group. This call replaces any earlier partition.
    /// </summary>
    /// <param name="groups">
    /// The node ids of each group, for example <c>Partition([1, 2], [3])</c>. A node may be listed only once.
    /// </param>
    /// <exception cref="ArgumentNullException"><paramref name="groups"/> is null.</exception>
    /// <exception cref="ArgumentException">
    /// A listed node does not exist or is listed twice. The cluster is not changed.
    /// </exception>
    public void Partition(params IReadOnlyCollection<uint>[] groups)
    {
        ArgumentNullException.ThrowIfNull(groups);
        lock (Mutex)
        {
            _membership.Partition(groups);
        }
    }

    /// <summary>Ends the network partition, so that all running nodes can reach each other again.</summary>
    public void Heal() => Partition();

    /// <summary>
    /// Disconnects or reconnects one network link of a node. The nodes at both ends report the link's new state, but
    /// the membership does not change.
    /// </summary>
    /// <param name="node">The node's id.</param>
    /// <param name="link">
    /// The link's number, from 0 to 7. A node has one link for each of its <see cref="SimulatedNode.Addresses"/>, so by
    /// default it has only link 0.
    /// </param>
    /// <param name="connected">
    /// <see langword="true"/> to reconnect the link, or <see langword="false"/> to disconnect it.
    /// </param>
    /// <exception cref="ArgumentException">The cluster has no such node, or the node has no such link.</exception>
    /// <remarks>
    /// Clients see the link's state in corosync's cfg service and in its statistics. The simulator assumes that the
    /// node can use another link, even if you disconnect all of them. To cut a node off, use <see cref="Partition"/>.
    /// </remarks>
    public void SetLink(uint node, int link, bool connected) => Change(node, state =>
    {
        if (link < 0 || link >= state.Addresses.Count)
        {
            throw new ArgumentOutOfRangeException(nameof(link), link, "The node has no such link.");
        }

        _ = connected ? state.CutLinks.Remove(link) : state.CutLinks.Add(link);
    });

    /// <summary>
    /// Sets the total number of votes that the cluster expects, as <c>corosync-quorumtool -e</c> does. Nodes that gain
    /// or lose quorum notify their clients. The membership does not change.
    /// </summary>
    /// <param name="votes">
    /// The expected votes. Must be at least 1. Unlike the real tool, the simulator also accepts a number that makes the
    /// cluster lose quorum.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="votes"/> is less than 1.</exception>
    /// <remarks>
    /// With <see cref="SimulatedQuorum.ExpectedVotesTracking"/> or <see cref="SimulatedQuorum.AllowDownscale"/>, this
    /// method cannot lower the expected votes.
    /// </remarks>
    public void SetExpectedVotes(int votes)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(votes);
        lock (Mutex)
        {
            _membership.SetExpectedVotes(votes);
        }
    }

    /// <summary>
    /// Forces the nodes to be quorate or not quorate regardless of their votes, on all sides of a partition. Nodes that
    /// gain or lose quorum notify their clients. The membership does not change.
    /// </summary>
    /// <param name="quorate">
    /// The state to force from now on, or <see langword="null"/> to let the votes decide again.
    /// </param>
    /// <remarks>
    /// In a real cluster, a quorum device can cause such a change. A frozen node keeps its state, and a cluster with
    /// <see cref="QuorumType.Free"/> always stays quorate.
    /// </remarks>
    public void SetQuorate(bool? quorate)
    {
        lock (Mutex)
        {
            _membership.Quorum.Forced = quorate;
            _membership.CountVotes();
        }
    }

    // The node is the same object for the whole life of the cluster.
    internal NodeState Find(uint node) => _membership.Find(node);

    // Takes the mutex, so the caller must not hold it.
    internal T Locked<T>(Func<T> read)
    {
        lock (Mutex)
        {
            return read();
        }
    }

    private void Change(uint node, Action<NodeState> change)
    {
        lock (Mutex)
        {
            change(Find(node));
        }
    }
}

/// <summary>The configuration of one node of a <see cref="SimulatedCluster"/>.</summary>
/// <param name="Id">The node's id. Must be at least 1.</param>
/// <param name="Votes">The node's number of votes. Defaults to 1, as in corosync. Must not be negative.</param>
/// <remarks>
/// This type is immutable. The cluster's constructor validates the values. They correspond to a node's <c>nodeid</c>
/// and <c>quorum_votes</c> in corosync.conf(5).
/// </remarks>
public readonly record struct SimulatedNode(NodeId Id, int Votes = 1)
{
    /// <summary>Creates a node whose id is given as an integer instead of a <see cref="NodeId"/>.</summary>
    /// <param name="id">The node's id. Must be at least 1.</param>
    /// <param name="votes">The node's number of votes. Defaults to 1. Must not be negative.</param>
    public SimulatedNode(uint id, int votes = 1)
        : this(new NodeId(id), votes)
    {
    }

    /// <summary>
    /// The node's name. Defaults to <see langword="null"/>, which means a name such as <c>node1</c>, formed from the
    /// node's id.
    /// </summary>
    /// <remarks>This corresponds to a node's <c>name</c> in corosync.conf(5).</remarks>
    public string? Name { get; init; }

    /// <summary>
    /// The node's IP addresses, one for each of its 1 to 8 network links. Defaults to <see langword="null"/>, which
    /// means a single address that is derived from the node's id. The addresses are only reported to clients, and
    /// nothing listens at them.
    /// </summary>
    /// <remarks>They correspond to a node's <c>ring0_addr</c> to <c>ring7_addr</c> in corosync.conf(5).</remarks>
    public IReadOnlyList<IPAddress>? Addresses { get; init; }

    // For the generated ToString, which would show only the type of the list.
    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            Invariant.Numbers,
            $"Id = {Id}, Votes = {Votes}, Name = {Name}, Addresses = {ListText.Of(Addresses)}");
        return true;
    }
}

/// <summary>
/// The membership and the quorum state as one node of a <see cref="SimulatedCluster"/> sees them at one moment.
/// </summary>
/// <param name="Node">The id of the node whose view this is.</param>
/// <param name="IsUp">
/// Whether corosync is running on the node. If it is not, the other properties show what the node saw last.
/// </param>
/// <param name="RingId">The ring id, which identifies the node's membership.</param>
/// <param name="Members">The ids of the members in ascending order, including the node itself.</param>
/// <param name="Quorate">Whether the node reports that it is quorate.</param>
/// <remarks>This type is immutable.</remarks>
public sealed record SimulatedView(NodeId Node, bool IsUp, RingId RingId, IReadOnlyList<NodeId> Members, bool Quorate)
{
    /// <summary>Formats the view as one line of text.</summary>
    /// <returns>A text such as <c>node 1: 1.d [1 2 3] quorate</c> or <c>node 1: down</c>.</returns>
    public override string ToString() => IsUp
        ? $"node {Node}: {RingId} [{string.Join(' ', Members)}] {(Quorate ? "quorate" : "not quorate")}"
        : $"node {Node}: down";
}
