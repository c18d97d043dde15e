using System.Text.Json.Serialization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The whole cluster, as the corosync of one node sees it: nodes with names, votes, addresses and links, the votes of
/// the partition, and quorum. Immutable.
/// </summary>
/// <remarks>
/// <para>
/// It is put together from four services. Each part is read at its own moment, so one part can show the cluster before
/// a change of membership and another part after it. A part that cannot be read is missing, and <see cref="Parts"/>
/// says why; nothing old stands in for it.
/// </para>
/// <para>It is for people and for reports. Whether a workload may run is for <see cref="QuorumMonitor"/> to say.</para>
/// </remarks>
public sealed record ClusterView
{
    /// <summary>When reading it began.</summary>
    public DateTimeOffset Taken { get; init; }

    /// <summary>
    /// The name of the cluster; <see langword="null"/> without one, or when the configuration is missing.
    /// </summary>
    public string? ClusterName { get; init; }

    /// <summary>The transport in corosync.conf: <c>knet</c>, <c>udpu</c>, <c>udp</c>; otherwise null.</summary>
    public string? Transport { get; init; }

    /// <summary>
    /// The node whose corosync was asked; <see langword="null"/> if neither cfg nor cmap nor votequorum answered.
    /// </summary>
    public NodeId? LocalNode { get; init; }

    /// <summary>
    /// Whether the partition is quorate, as the quorum service said; <see langword="null"/> when that is missing.
    /// </summary>
    public bool? Quorate { get; init; }

    /// <summary>Whether votes are counted at all; <see langword="null"/> when the quorum service is missing.</summary>
    public QuorumType? QuorumType { get; init; }

    /// <summary>
    /// The ring; <see langword="null"/> when the quorum service is missing, or older than corosync 3.1.0.
    /// </summary>
    public RingId? RingId { get; init; }

    /// <summary>The votes; <see langword="null"/> when votequorum is missing.</summary>
    public ClusterVotes? Votes { get; init; }

    /// <summary>The nodes that are configured or members, in the order of their ids.</summary>
    public IReadOnlyList<ClusterNode> Nodes { get; init; } = [];

    /// <summary>The four parts, each with its time or the reason why it is missing.</summary>
    public IReadOnlyList<ClusterPart> Parts { get; init; } = [];

    /// <summary>The parts that could not be read.</summary>
    public IEnumerable<ClusterPart> Missing => Parts.Where(static part => part.IsMissing);

    // The votes in corosync.conf's node list; null if the configuration or its node list is missing.
    internal ConfiguredVotes? ConfiguredVotes { get; init; }

    // Null when the configuration is missing.
    internal VoteSettings? VoteSettings { get; init; }

    // Null when the configuration is missing.
    internal EncryptionSetting? Encryption { get; init; }

    // Null when the timeouts or the votes of corosync.conf are not known.
    internal uint? SettingsHash { get; init; }

    // Null when they cannot be compared.
    internal ConfigVersions? ConfigVersions { get; init; }

    // Whether a refused reload has deleted a part of the configuration.
    internal ConfigurationState ConfigurationState { get; init; }

    // Members that run under another id than corosync.conf gives them. A reload changes the node list, but not the id
    // of a running corosync. Such a machine is in the view twice: as a member without a name, and as an absent node.
    internal NodeList RenumberedMembers { get; init; }

    // Why no yes of this cluster can be relied upon: it has more votes than corosync counts. Normally null.
    internal string? TooManyVotes =>
        ConfiguredVotes is { IsCountable: false } configured ? ConfiguredVotes.TooMany(configured.MostVotes)
        : Votes is { Expected: > (uint)ConfiguredVotes.MostExpected } votes ? ConfiguredVotes.TooMany(votes.Expected)
        : null;

    /// <summary>
    /// Says why the members are quorate or not, what brings quorum back, and which nodes may leave. It asks nobody: the
    /// answer follows from this view.
    /// </summary>
    /// <returns>The explanation.</returns>
    public QuorumExplanation Explain() => new(this);

    /// <summary>One of the parts.</summary>
    /// <param name="kind">Which.</param>
    /// <returns>The part.</returns>
    /// <exception cref="ArgumentException">There is no such part.</exception>
    public ClusterPart Part(ClusterPartKind kind) =>
        Parts.FirstOrDefault(part => part.Kind == kind)
        ?? throw new ArgumentException($"There is no part {kind}.", nameof(kind));

    /// <summary>Connects to the four services, reads them once, and closes the connections.</summary>
    /// <param name="options">
    /// How to connect to each; <see langword="null"/> for the defaults. Only what is common to all services counts.
    /// </param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>The view. A service that cannot be reached is a missing part, and not an exception.</returns>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public static async ValueTask<ClusterView> ReadAsync(
        CorosyncConnectionOptions? options = null, CancellationToken cancellationToken = default)
    {
        ClusterViewReader reader = new(options);
        await using (reader.ConfigureAwait(false))
        {
            return await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}

/// <summary>One node of a <see cref="ClusterView"/>. Immutable.</summary>
public sealed record ClusterNode
{
    /// <summary>The node's id.</summary>
    public NodeId Id { get; init; }

    /// <summary>Whether it is the node whose corosync was asked.</summary>
    public bool IsLocal { get; init; }

    /// <summary>
    /// Its name in corosync.conf; <see langword="null"/> without one, or when the configuration is missing.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// Its addresses, one for each link: those that cfg reports, or else those in corosync.conf. Empty when neither is
    /// known.
    /// </summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>Its votes; <see langword="null"/> when votequorum does not know the node, or is missing.</summary>
    public uint? Votes { get; init; }

    /// <summary>
    /// What votequorum reports about the node. The flags from <see cref="VoteQuorumFlags.DeviceRegistered"/> on say
    /// what its quorum device does. <see langword="null"/> whenever <see cref="Votes"/> is.
    /// </summary>
    public VoteQuorumFlags? VoteFlags { get; init; }

    /// <summary>Whether it is a member.</summary>
    public ClusterNodeState State { get; init; }

    /// <summary>
    /// Whether a link to it works; <see langword="null"/> when the links are missing. The local node is reachable.
    /// </summary>
    public bool? IsReachable { get; init; }

    /// <summary>The links to it; <see langword="null"/> when they are missing.</summary>
    public IReadOnlyList<CfgLink>? Links { get; init; }

    // Its addresses as corosync.conf spells them. cfg reports a link-local address without its zone.
    internal IReadOnlyList<string> ConfiguredAddresses { get; init; } = [];

    // For an absent node: why no link to it can work, if this machine's kernel knows a reason.
    internal LinkFault? LinkFault { get; init; }
}

/// <summary>Whether a node of a <see cref="ClusterView"/> is a member.</summary>
public enum ClusterNodeState
{
    /// <summary>No service has answered.</summary>
    Unknown = 0,

    /// <summary>The node is a member of the partition that this node is in.</summary>
    Member = 1,

    /// <summary>The node is not a member. It is down, cut off, or was never seen.</summary>
    Absent = 2,

    /// <summary>The node is a member and is shutting down cleanly.</summary>
    Leaving = 3,
}

/// <summary>The votes of the partition that this node is in. Immutable.</summary>
/// <param name="Expected">The expected votes, as this node has them.</param>
/// <param name="HighestExpected">The highest expected votes that any member has.</param>
/// <param name="Total">The votes of the members, and of the quorum device if it casts them.</param>
/// <param name="Quorum">The votes that are needed.</param>
/// <param name="Flags">The flags, with bits that this library does not know.</param>
/// <param name="DeviceVotes">The votes of the quorum device; 0 when there is none.</param>
/// <param name="DeviceName">The name of the quorum device; empty when there is none.</param>
/// <remarks>
/// During a change of membership these are the old values, and so is the flag for quorate. To find out whether the node
/// may act, use <see cref="ClusterView.Quorate"/>, or better a <see cref="QuorumMonitor"/>. Source:
/// votequorum_getinfo(3).
/// </remarks>
public sealed record ClusterVotes(
    uint Expected,
    uint HighestExpected,
    uint Total,
    uint Quorum,
    VoteQuorumFlags Flags,
    uint DeviceVotes,
    string DeviceName)
{
    internal static ClusterVotes Of(in VoteQuorumInfo info) => new(
        info.ExpectedVotes,
        info.HighestExpectedVotes,
        info.TotalVotes,
        info.Quorum,
        info.Flags,
        info.DeviceVotes,
        info.DeviceName ?? "");
}

/// <summary>One part of a <see cref="ClusterView"/>: when it was read, or why it is missing. Immutable.</summary>
/// <param name="Kind">What the part describes.</param>
/// <param name="ReadAt">
/// When reading it began. What it says was true then or later. <see langword="null"/> when it is missing.
/// </param>
/// <param name="Error">Why it is missing, or why only a part of it is there; otherwise <see langword="null"/>.</param>
public sealed record ClusterPart(
    ClusterPartKind Kind,
    DateTimeOffset? ReadAt,
    [property: JsonConverter(typeof(ErrorJsonConverter<QuorumException>))] QuorumException? Error)
{
    /// <summary>Whether the part could not be read.</summary>
    public bool IsMissing => ReadAt is null;

    /// <summary>How old the part is.</summary>
    /// <param name="now">The present time, by the clock that the view was made with.</param>
    /// <returns>The age; <see langword="null"/> when the part is missing.</returns>
    public TimeSpan? AgeAt(DateTimeOffset now) => now - ReadAt;
}

/// <summary>
/// What a part of a <see cref="ClusterView"/> describes. Each part comes from one of corosync's services.
/// </summary>
public enum ClusterPartKind
{
    /// <summary>Not set.</summary>
    None = 0,

    /// <summary>Quorum, the ring and the members, from the quorum service.</summary>
    Quorum = 1,

    /// <summary>Votes, from votequorum. It does not exist without a quorum provider.</summary>
    Votes = 2,

    /// <summary>The name of the cluster and its configured nodes, from cmap.</summary>
    Configuration = 3,

    /// <summary>Addresses and links, from cfg. Links need corosync 3.1.1.</summary>
    Links = 4,
}
