using System.Runtime.InteropServices;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed.Protocol;

/// <summary>Identifies a process that is or was a member of a group of corosync's cpg service.</summary>
/// <param name="NodeId">The id of the node on which the process runs.</param>
/// <param name="ProcessId">
/// The process id that the process specified when it joined the group. By convention, it is the operating system's pid.
/// Two members of a group on the same node never have the same process id.
/// </param>
/// <param name="Reason">
/// The reason why the process joined or left the group. It is set only in the lists of processes that joined or left.
/// In a list of current members, it is <see cref="CpgReason.None"/>.
/// </param>
/// <remarks>
/// <para>
/// Two values are equal if they have the same node id and process id, regardless of <see cref="Reason"/>. So you can
/// search for a member in a list of processes that left.
/// </para>
/// <para>In memory, this struct has the same layout as in a message.</para>
/// <para>Source: cpg_initialize(3) (<c>struct cpg_address</c>), protocol-docs/cpg.md, "Members".</para>
/// </remarks>
[StructLayout(LayoutKind.Explicit, Size = CpgLayout.Member.Size)]
public readonly record struct CpgMember(
    [field: FieldOffset(CpgLayout.Member.Node)] NodeId NodeId,
    [field: FieldOffset(CpgLayout.Member.Process)] uint ProcessId,
    [field: FieldOffset(CpgLayout.Member.Reason)] CpgReason Reason = CpgReason.None)
{
    /// <summary>
    /// Determines whether this value and another one identify the same process. <see cref="Reason"/> is ignored.
    /// </summary>
    /// <param name="other">The value to compare with.</param>
    /// <returns><see langword="true"/> if both the node ids and the process ids are equal.</returns>
    public bool Equals(CpgMember other) => NodeId == other.NodeId && ProcessId == other.ProcessId;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(NodeId, ProcessId);
}

/// <summary>The reason why a process joined or left a group.</summary>
/// <remarks>
/// <para>If corosync sends a value that has no name in this enum, the value is passed on unchanged.</para>
/// <para>Source: cpg_initialize(3) (<c>cpg_reason_t</c>), protocol-docs/cpg.md, "Members".</para>
/// </remarks>
public enum CpgReason
{
    /// <summary>No reason is given, as in a list of current members (CPG_REASON_UNDEFINED).</summary>
    None = 0,

    /// <summary>The process joined the group (CPG_REASON_JOIN).</summary>
    Join = 1,

    /// <summary>The process left the group voluntarily (CPG_REASON_LEAVE).</summary>
    Leave = 2,

    /// <summary>
    /// The process's node dropped out of the cluster's membership (CPG_REASON_NODEDOWN). The process may still be
    /// running on the other side of a network partition.
    /// </summary>
    NodeDown = 3,

    /// <summary>
    /// The process's node joined the cluster's membership, and the process was already in the group on that node
    /// (CPG_REASON_NODEUP). This happens when a network partition heals.
    /// </summary>
    NodeUp = 4,

    /// <summary>
    /// The process's connection to corosync ended before the process had left the group (CPG_REASON_PROCDOWN). The
    /// process may have exited, but it may also still be running. This reason is also reported if corosync on the
    /// process's node shuts down cleanly.
    /// </summary>
    ProcessDown = 5,
}

/// <summary>
/// The position of a fragment within a long group message. The numeric values are those of the protocol.
/// </summary>
/// <remarks>Source: protocol-docs/cpg.md, "PARTIAL_MCAST".</remarks>
public enum CpgFragmentPart
{
    /// <summary>The value is not set. The protocol does not use this value.</summary>
    None = 0,

    /// <summary>
    /// The first fragment of a message. If an earlier message from the same sender is still incomplete, that message is
    /// discarded.
    /// </summary>
    First = 1,

    /// <summary>A fragment between the first and the last one.</summary>
    Middle = 2,

    /// <summary>The last fragment of a message. A fragmented message always has at least two fragments.</summary>
    Last = 3,
}
