namespace Quorum.Managed.Protocol;

/// <summary>
/// Identifies one membership of the cluster, that is, one set of nodes that can reach each other. corosync calls a
/// membership a ring, and assigns a new ring id each time that it forms one.
/// </summary>
/// <param name="NodeId">The lowest node id in the membership.</param>
/// <param name="Sequence">
/// The sequence number of the membership. It increases, usually by four, with each new membership that a node takes
/// part in.
/// </param>
/// <remarks>
/// <para>
/// The two sides of a network partition can have the same sequence number and differ only in the node id. So always
/// compare both parts, as the equality operators of this type do.
/// </para>
/// <para>Source: quorum_model_initialize(3) (<c>struct quorum_ring_id</c>), protocol-docs/quorum-messages.md.</para>
/// </remarks>
public readonly record struct RingId(NodeId NodeId, ulong Sequence)
{
    /// <summary>
    /// Formats the ring id as corosync prints it, with the node id and the sequence number in hexadecimal.
    /// </summary>
    /// <returns>The formatted ring id, for example <c>1.d</c> for node 1 and sequence number 13.</returns>
    public override string ToString() => $"{NodeId.Value:x}.{Sequence:x}";
}
