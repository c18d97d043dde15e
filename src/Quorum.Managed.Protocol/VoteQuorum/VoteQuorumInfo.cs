namespace Quorum.Managed.Protocol;

/// <summary>What votequorum reports about one node, and about the votes of the partition.</summary>
/// <remarks>
/// During a change of membership these are the values from before the change. An immutable value. It allocates memory
/// only for the name of a quorum device. Source: votequorum_getinfo(3), protocol-docs/votequorum.md, "GETINFO".
/// </remarks>
public readonly record struct VoteQuorumInfo
{
    /// <summary>The node.</summary>
    public NodeId NodeId { get; init; }

    /// <summary>Whether it is a member.</summary>
    public VoteQuorumNodeState State { get; init; }

    /// <summary>The node's votes.</summary>
    public uint Votes { get; init; }

    /// <summary>The expected votes, as this node knows them.</summary>
    public uint ExpectedVotes { get; init; }

    /// <summary>The highest expected votes that any member has.</summary>
    public uint HighestExpectedVotes { get; init; }

    /// <summary>
    /// The votes of all members, and those of the quorum device if the node asked about casts them. So it can differ
    /// from node to node.
    /// </summary>
    public uint TotalVotes { get; init; }

    /// <summary>
    /// The votes that are needed for quorum. The daemon keeps only eight bits, so the number wraps above 255.
    /// </summary>
    public uint Quorum { get; init; }

    /// <summary>The flags, with bits that this library does not know.</summary>
    public VoteQuorumFlags Flags { get; init; }

    /// <summary>The votes of the quorum device; 0 when there is none.</summary>
    public uint DeviceVotes { get; init; }

    /// <summary>
    /// The name of the quorum device; empty when there is none, and null in the default value. Bytes that are not UTF-8
    /// appear as U+FFFD.
    /// </summary>
    public string? DeviceName { get; init; }
}

/// <summary>What votequorum knows about a node. A daemon can send other numbers; they are kept.</summary>
/// <remarks>Source: votequorum_getinfo(3), protocol-docs/votequorum.md, "GETINFO".</remarks>
public enum VoteQuorumNodeState
{
    /// <summary>Not set. The state of a quorum device in a notification.</summary>
    None = 0,

    /// <summary>The node is a member of the partition.</summary>
    Member = 1,

    /// <summary>The node was seen after the daemon started, but is not a member now.</summary>
    Dead = 2,

    /// <summary>
    /// The node is shutting down cleanly. This state lasts only for a moment, and exists only with
    /// <c>allow_downscale</c>.
    /// </summary>
    Leaving = 3,
}

/// <summary>
/// Flags of votequorum. The flags up to <see cref="AllowDownscale"/> are those of the daemon that was asked. The others
/// are those of the node that the question was about. A daemon can send other bits; they are kept.
/// </summary>
/// <remarks>Source: votequorum_getinfo(3), votequorum(5), protocol-docs/votequorum.md, "Flags".</remarks>
[Flags]
public enum VoteQuorumFlags : uint
{
    /// <summary>No flag.</summary>
    None = 0,

    /// <summary>One vote of two is enough (<c>two_node</c>). It implies <see cref="WaitForAll"/>.</summary>
    TwoNode = 1,

    /// <summary>
    /// The partition is quorate. During a change of membership this is the value from before the change. To find out
    /// whether the node may act, ask QuorumConnection.
    /// </summary>
    Quorate = 2,

    /// <summary>After a start there is no quorum until all nodes were seen (<c>wait_for_all</c>).</summary>
    WaitForAll = 4,

    /// <summary>Expected votes shrink when nodes are lost (<c>last_man_standing</c>).</summary>
    LastManStanding = 8,

    /// <summary>One half of an even split stays quorate (<c>auto_tie_breaker</c>).</summary>
    AutoTieBreaker = 16,

    /// <summary>Expected votes shrink when nodes shut down cleanly (<c>allow_downscale</c>).</summary>
    AllowDownscale = 32,

    /// <summary>A quorum device is registered on the node.</summary>
    DeviceRegistered = 64,

    /// <summary>The node's quorum device is alive.</summary>
    DeviceAlive = 128,

    /// <summary>The node's quorum device casts its vote.</summary>
    DeviceCastsVote = 256,

    /// <summary>The node's quorum device wins against any number of nodes (<c>master_wins</c>).</summary>
    DeviceMasterWins = 512,

    /// <summary>
    /// The node's quorum device has published extra information (VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO). corosync
    /// 3.1.10 and older releases do not have this flag.
    /// </summary>
    DeviceHasExtraInfo = 1024,
}
