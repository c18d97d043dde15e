using System.Text.Json.Serialization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// An immutable overview of the whole cluster, as corosync on one node sees it. It contains the quorum state, the vote
/// counts, and each node's name, votes, addresses and network links.
/// </summary>
/// <remarks>
/// <para>
/// A view has four parts, each from one of corosync's services: quorum, votequorum (votes), cmap (configuration) and
/// cfg (network links). The parts are read at slightly different times, so one part can show the cluster before a
/// membership change and another part after it.
/// </para>
/// <para>
/// If a part cannot be read, its data is left out and is never replaced by older data. <see cref="Parts"/> gives the
/// reason.
/// </para>
/// <para>
/// Use a view for display and reports only. To decide whether work may run, use a <see cref="QuorumMonitor"/>.
/// </para>
/// </remarks>
public sealed record ClusterView
{
    /// <summary>The time at which the library started to read this view.</summary>
    public DateTimeOffset Taken { get; init; }

    /// <summary>
    /// The name of the cluster, or <see langword="null"/> if it has no name or corosync's configuration could not be
    /// read.
    /// </summary>
    public string? ClusterName { get; init; }

    /// <summary>
    /// The network transport that corosync.conf specifies, such as <c>knet</c>, <c>udpu</c> or <c>udp</c>. The value is
    /// <see langword="null"/> if the file specifies none, or if corosync's configuration could not be read.
    /// </summary>
    public string? Transport { get; init; }

    /// <summary>
    /// The id of the node from which this view was read. The value is <see langword="null"/> if none of corosync's cfg,
    /// cmap and votequorum services reported it.
    /// </summary>
    public NodeId? LocalNode { get; init; }

    /// <summary>
    /// Whether corosync's quorum service reported the local node as quorate, or <see langword="null"/> if that service
    /// could not be read.
    /// </summary>
    public bool? Quorate { get; init; }

    /// <summary>
    /// Indicates whether corosync has a quorum provider. Without a provider, corosync counts no votes and always
    /// reports quorum. The value is <see langword="null"/> if corosync's quorum service could not be read.
    /// </summary>
    public QuorumType? QuorumType { get; init; }

    /// <summary>
    /// The ring id, which is corosync's identifier of the current membership. The value is <see langword="null"/> if
    /// corosync's quorum service could not be read.
    /// </summary>
    /// <remarks>
    /// The value is also <see langword="null"/> with model V0, the older quorum API that corosync before 3.1.0 uses.
    /// </remarks>
    public RingId? RingId { get; init; }

    /// <summary>
    /// The vote counts of the current membership, or <see langword="null"/> if corosync's votequorum service could not
    /// be read.
    /// </summary>
    public ClusterVotes? Votes { get; init; }

    /// <summary>All nodes that are listed in corosync.conf or are currently members, sorted by node id.</summary>
    public IReadOnlyList<ClusterNode> Nodes { get; init; } = [];

    /// <summary>
    /// The status of each corosync service from which this view was read (quorum, votequorum, cmap and cfg). Each entry
    /// shows when the service was read, or why it could not be read.
    /// </summary>
    public IReadOnlyList<ClusterPart> Parts { get; init; } = [];

    /// <summary>The entries of <see cref="Parts"/> for the corosync services that could not be read.</summary>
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

    // Why this cluster's answer "quorate" cannot be relied upon: it has more votes than corosync counts. Normally null.
    internal string? TooManyVotes =>
        ConfiguredVotes is { IsCountable: false } configured ? ConfiguredVotes.TooMany(configured.MostVotes)
        : Votes is { Expected: > (uint)ConfiguredVotes.MostExpected } votes ? ConfiguredVotes.TooMany(votes.Expected)
        : null;

    /// <summary>
    /// Explains why the current members are or are not quorate, what would restore quorum, and which nodes can leave
    /// without a loss of quorum. It uses only the data in this view, and does not contact corosync.
    /// </summary>
    /// <returns>The explanation.</returns>
    public QuorumExplanation Explain() => new(this);

    /// <summary>
    /// Returns the status of one part of this view, which shows when that part was read or why it could not be read.
    /// </summary>
    /// <param name="kind">The part whose status to return.</param>
    /// <returns>The status of the part.</returns>
    /// <exception cref="ArgumentException">The view has no part of this kind.</exception>
    public ClusterPart Part(ClusterPartKind kind) =>
        Parts.FirstOrDefault(part => part.Kind == kind)
        ?? throw new ArgumentException($"There is no part {kind}.", nameof(kind));

    /// <summary>
    /// Reads a view of the cluster. The method connects to corosync's quorum, votequorum, cmap and cfg services, reads
    /// each of them once, and closes the connections.
    /// </summary>
    /// <param name="options">The options for all four connections, or <see langword="null"/> for the defaults.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// The view. A service that cannot be read causes no exception, and is listed in <see cref="Missing"/> instead.
    /// </returns>
    /// <exception cref="ArgumentException">An option is out of range or otherwise invalid.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <remarks>
    /// <para>
    /// The timeouts in the options apply separately to each attempt to connect and to each request, so they can add up
    /// if corosync hangs. To limit the time of the whole call, use a cancellation token.
    /// </para>
    /// <para>
    /// If you pass a <see cref="QuorumConnectionOptions"/>, its <see cref="QuorumConnectionOptions.Model"/>,
    /// <see cref="QuorumConnectionOptions.FallBackToV0"/> and <see cref="QuorumConnectionOptions.AssumeModelV1"/> apply
    /// to the connection to the quorum service. All other properties that a derived type adds to
    /// <see cref="CorosyncConnectionOptions"/> are ignored.
    /// </para>
    /// </remarks>
    public static async ValueTask<ClusterView> ReadAsync(
        CorosyncConnectionOptions? options = null, CancellationToken cancellationToken = default)
    {
        ClusterViewReader reader = new(options);
        await using (reader.ConfigureAwait(false))
        {
            return await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"ClusterView {{ Taken = {Taken}, ClusterName = {ClusterName}, Transport = {Transport}, "
        + $"LocalNode = {LocalNode}, Quorate = {Quorate}, QuorumType = {QuorumType}, RingId = {RingId}, "
        + $"Votes = {Votes}, Nodes = {ListText.Of(Nodes)}, Parts = {ListText.Of(Parts)}, "
        + $"Missing = {ListText.Of(Missing.Select(static part => part.Kind))} }}";
}

/// <summary>An immutable description of one node in a <see cref="ClusterView"/>.</summary>
public sealed record ClusterNode
{
    /// <summary>The node's id.</summary>
    public NodeId Id { get; init; }

    /// <summary>Whether this is the node from which the view was read.</summary>
    public bool IsLocal { get; init; }

    /// <summary>
    /// The node's name in corosync.conf, or <see langword="null"/> if it has no name or corosync's configuration could
    /// not be read.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// The node's network addresses, one for each link. The list is empty if no address is known.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Each entry is normally the IP address that corosync reports. The addresses are correct even if some links use
    /// IPv4 and others use IPv6.
    /// </para>
    /// <para>
    /// If corosync cannot report an address, the entry comes from corosync.conf, and can therefore be a host name. If
    /// it is not available there either, the entry is left out.
    /// </para>
    /// </remarks>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>
    /// The number of votes that the node has. The value is <see langword="null"/> if corosync's votequorum service does
    /// not know the node or could not be read.
    /// </summary>
    public uint? Votes { get; init; }

    /// <summary>
    /// The flags that corosync's votequorum service reports for the node. The value is <see langword="null"/> if that
    /// service does not know the node or could not be read.
    /// </summary>
    /// <remarks>
    /// The flags whose names begin with <c>Device</c>, such as <see cref="VoteQuorumFlags.DeviceRegistered"/>, describe
    /// the quorum device on that node.
    /// </remarks>
    public VoteQuorumFlags? VoteFlags { get; init; }

    /// <summary>Indicates whether the node is currently a member of the cluster, as seen from the local node.</summary>
    public ClusterNodeState State { get; init; }

    /// <summary>
    /// Whether at least one network link from the local node to this node works, or <see langword="null"/> if the
    /// status of the links could not be read. The local node itself counts as reachable.
    /// </summary>
    public bool? IsReachable { get; init; }

    /// <summary>
    /// The network links from the local node to this node, or <see langword="null"/> if their status could not be read.
    /// </summary>
    public IReadOnlyList<CfgLink>? Links { get; init; }

    // Its addresses as corosync.conf spells them. cfg reports a link-local address without its zone.
    internal IReadOnlyList<string> ConfiguredAddresses { get; init; } = [];

    // For an absent node: why no link to it can work, if this machine's kernel knows a reason.
    internal LinkFault? LinkFault { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"ClusterNode {{ Id = {Id}, IsLocal = {IsLocal}, Name = {Name}, Addresses = {ListText.Of(Addresses)}, "
        + $"Votes = {Votes}, VoteFlags = {VoteFlags}, State = {State}, IsReachable = {IsReachable}, "
        + $"Links = {ListText.Of(Links)} }}";
}

/// <summary>
/// Indicates whether a node in a <see cref="ClusterView"/> is currently a member of the cluster, as seen from the local
/// node.
/// </summary>
public enum ClusterNodeState
{
    /// <summary>
    /// It is not known whether the node is a member, because neither corosync's quorum service nor its votequorum
    /// service could be read.
    /// </summary>
    Unknown = 0,

    /// <summary>The node is in the same membership as the local node.</summary>
    Member = 1,

    /// <summary>The node is not a member. It is down, is cut off from the local node, or has never joined.</summary>
    Absent = 2,

    /// <summary>
    /// The node is still a member, but is shutting down cleanly. corosync reports this only briefly, and only with its
    /// option <c>allow_downscale</c>.
    /// </summary>
    Leaving = 3,
}

/// <summary>The vote counts of the membership that the local node belongs to. Instances are immutable.</summary>
/// <param name="Expected">The number of votes that the local node expects the whole cluster to have.</param>
/// <param name="HighestExpected">The highest number of votes that any member expects the cluster to have.</param>
/// <param name="Total">The sum of the members' votes, plus the quorum device's votes if it casts them.</param>
/// <param name="Quorum">The number of votes needed for quorum.</param>
/// <param name="Flags">
/// The flags that corosync's votequorum service reports. They can include bits that <see cref="VoteQuorumFlags"/> does
/// not define.
/// </param>
/// <param name="DeviceVotes">The number of votes that the quorum device has, or 0 if there is no device.</param>
/// <param name="DeviceName">The name of the quorum device, or an empty string if there is no device.</param>
/// <remarks>
/// During a membership change, corosync still reports the previous values, including the flag
/// <see cref="VoteQuorumFlags.Quorate"/>. To find out whether the node may act, use a <see cref="QuorumMonitor"/>, or
/// at least <see cref="ClusterView.Quorate"/>. The values are those of votequorum_getinfo(3).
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

/// <summary>
/// Indicates when the data from one corosync service was read, or why it could not be read. That data is one part of a
/// <see cref="ClusterView"/> or a <see cref="QuorumSnapshot"/>. Instances are immutable.
/// </summary>
/// <param name="Kind">The kind of data that was requested.</param>
/// <param name="ReadAt">
/// The time at which the library started to read the data, or <see langword="null"/> if the data is missing. The data
/// was correct at that time or later.
/// </param>
/// <param name="Error">
/// The error that kept some or all of the data from being read, or <see langword="null"/> if there was no error.
/// </param>
public sealed record ClusterPart(
    ClusterPartKind Kind,
    DateTimeOffset? ReadAt,
    [property: JsonConverter(typeof(ErrorJsonConverter<QuorumException>))] QuorumException? Error)
{
    /// <summary>
    /// Whether the data from this corosync service is missing, because it could not be read or has not been read yet.
    /// </summary>
    public bool IsMissing => ReadAt is null;

    /// <summary>Returns how long ago the data from this corosync service was read.</summary>
    /// <param name="now">The current time, from the same clock that the view or snapshot was read with.</param>
    /// <returns>The age of the data, or <see langword="null"/> if the data is missing.</returns>
    public TimeSpan? AgeAt(DateTimeOffset now) => now - ReadAt;
}

/// <summary>
/// Identifies a part of a <see cref="ClusterView"/>. Each part comes from a different corosync service.
/// </summary>
public enum ClusterPartKind
{
    /// <summary>No part is specified.</summary>
    None = 0,

    /// <summary>The quorum state, the ring id and the members, which come from corosync's quorum service.</summary>
    Quorum = 1,

    /// <summary>
    /// The votes, which come from corosync's votequorum service. That service exists only if corosync has a quorum
    /// provider.
    /// </summary>
    Votes = 2,

    /// <summary>
    /// The cluster's name and its configured nodes, which come from corosync's configuration service (cmap).
    /// </summary>
    Configuration = 3,

    /// <summary>
    /// The nodes' addresses and network links, which come from corosync's cfg service. The status of the links is
    /// available only with corosync 3.1.1 or later.
    /// </summary>
    Links = 4,
}
