namespace Quorum.Managed.Protocol;

/// <summary>
/// The information that corosync's votequorum service reports about one node, and about the votes of the current
/// members.
/// </summary>
/// <remarks>
/// <para>While the membership is changing, corosync reports the values from before the change.</para>
/// <para>This struct is immutable. Reading it allocates memory only for the name of a quorum device.</para>
/// <para>Source: votequorum_getinfo(3), protocol-docs/votequorum.md, "GETINFO".</para>
/// </remarks>
public readonly record struct VoteQuorumInfo
{
    /// <summary>The id of the node that this information describes.</summary>
    public NodeId NodeId { get; init; }

    /// <summary>Whether the node is a member, is dead or is leaving.</summary>
    public VoteQuorumNodeState State { get; init; }

    /// <summary>The number of votes that the node has.</summary>
    public uint Votes { get; init; }

    /// <summary>
    /// The total number of votes that the cluster has when all nodes are present, as expected by the node that you
    /// asked about (<see cref="NodeId"/>).
    /// </summary>
    public uint ExpectedVotes { get; init; }

    /// <summary>The highest number of votes that any current member expects the whole cluster to have.</summary>
    public uint HighestExpectedVotes { get; init; }

    /// <summary>
    /// The sum of the votes of all current members. A quorum device's votes are included only if the device votes for
    /// the node that you asked about (<see cref="NodeId"/>). So the sum can differ from node to node.
    /// </summary>
    public uint TotalVotes { get; init; }

    /// <summary>
    /// The number of votes that are needed for quorum. corosync stores only the lowest eight bits, so the number wraps
    /// around above 255.
    /// </summary>
    public uint Quorum { get; init; }

    /// <summary>
    /// The votequorum options that are in effect, and the state of quorum and of the quorum device. Bits that this
    /// library does not know are passed on unchanged.
    /// </summary>
    public VoteQuorumFlags Flags { get; init; }

    /// <summary>The number of votes that the quorum device has, or 0 if there is no device.</summary>
    public uint DeviceVotes { get; init; }

    /// <summary>
    /// The name of the quorum device, or an empty string if there is no device. It is null in
    /// <c>default(VoteQuorumInfo)</c>. Bytes that are not valid UTF-8 are replaced with U+FFFD.
    /// </summary>
    public string? DeviceName { get; init; }
}

/// <summary>The state of a node, as reported by corosync's votequorum service.</summary>
/// <remarks>
/// <para>If corosync sends a value that has no name in this enum, the value is passed on unchanged.</para>
/// <para>Source: votequorum_getinfo(3), protocol-docs/votequorum.md, "GETINFO".</para>
/// </remarks>
public enum VoteQuorumNodeState
{
    /// <summary>The state is not set. In a notification, the entry for the quorum device has this state.</summary>
    None = 0,

    /// <summary>The node is part of the current membership.</summary>
    Member = 1,

    /// <summary>
    /// The node is not a member now, but the local corosync has seen it at some time since it started.
    /// </summary>
    Dead = 2,

    /// <summary>
    /// The node is shutting down cleanly. This state lasts only for a moment, and occurs only with corosync's option
    /// <c>allow_downscale</c>.
    /// </summary>
    Leaving = 3,
}

/// <summary>The options and states that corosync's votequorum service reports.</summary>
/// <remarks>
/// <para>
/// The flags whose names begin with <c>Device</c> describe the node that you asked about. The other flags describe the
/// local corosync.
/// </para>
/// <para>If corosync sets a bit that has no name in this enum, the bit is passed on unchanged.</para>
/// <para>Source: votequorum_getinfo(3), votequorum(5), protocol-docs/votequorum.md, "Flags".</para>
/// </remarks>
[Flags]
public enum VoteQuorumFlags : uint
{
    /// <summary>No flag is set.</summary>
    None = 0,

    /// <summary>
    /// The option <c>two_node</c> is on, so one of two nodes is enough for quorum. By default, the option also turns on
    /// <see cref="WaitForAll"/>. The line "wait_for_all: 0" in corosync.conf prevents that.
    /// </summary>
    TwoNode = 1,

    /// <summary>
    /// The local node is quorate. While the membership is changing, this flag still shows the state from before the
    /// change. So do not use it to decide whether the node may act. Ask <c>QuorumConnection</c> instead.
    /// </summary>
    Quorate = 2,

    /// <summary>
    /// The option <c>wait_for_all</c> is on. A node that has just started or has lost quorum must wait before it can be
    /// quorate. The wait ends when all expected votes are present at the same time, or when the node joins nodes that
    /// are quorate.
    /// </summary>
    /// <remarks>If the cluster has a quorum device, joining quorate nodes does not always end the wait.</remarks>
    WaitForAll = 4,

    /// <summary>
    /// The option <c>last_man_standing</c> is on, so corosync lowers the expected number of votes after nodes are lost.
    /// </summary>
    LastManStanding = 8,

    /// <summary>
    /// The option <c>auto_tie_breaker</c> is on. If the cluster splits into equal halves, the half with a designated
    /// node stays quorate.
    /// </summary>
    AutoTieBreaker = 16,

    /// <summary>
    /// The option <c>allow_downscale</c> is on, so corosync lowers the expected number of votes when a node shuts down
    /// cleanly.
    /// </summary>
    AllowDownscale = 32,

    /// <summary>A quorum device is registered on the node.</summary>
    DeviceRegistered = 64,

    /// <summary>The node's quorum device is alive.</summary>
    DeviceAlive = 128,

    /// <summary>The quorum device currently gives its votes to the node.</summary>
    DeviceCastsVote = 256,

    /// <summary>
    /// The node's quorum device has the option <c>master_wins</c> on. The side of a partition that gets the device's
    /// vote is then quorate, no matter how many nodes the other side has.
    /// </summary>
    DeviceMasterWins = 512,

    /// <summary>
    /// The node's quorum device has published extra information (VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO). corosync
    /// 3.1.10 and older releases do not have this flag.
    /// </summary>
    DeviceHasExtraInfo = 1024,
}
