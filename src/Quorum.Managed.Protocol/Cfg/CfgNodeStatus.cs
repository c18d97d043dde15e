namespace Quorum.Managed.Protocol;

/// <summary>The state of a node and of the network links to it, as seen from the local node.</summary>
/// <param name="NodeId">The id of the node that this status describes.</param>
/// <param name="IsReachable">Whether at least one network link to the node works.</param>
/// <param name="IsRemote">
/// A flag named "remote", which is passed on unchanged from knet, corosync's network transport. This library does not
/// interpret it. It was false in all clusters that we tested.
/// </param>
/// <param name="IsExternal">
/// A flag named "external", which is passed on unchanged from knet, corosync's network transport. This library does not
/// interpret it. It was false in all clusters that we tested.
/// </param>
/// <param name="Links">
/// The configured network links to the node. With a network transport other than knet, the list is empty for a node
/// that corosync does not know.
/// </param>
/// <remarks>
/// <para>This type is immutable.</para>
/// <para>Source: corosync_cfg_node_status_get(3), protocol-docs/cfg.md, "NODESTATUSGET".</para>
/// </remarks>
public sealed record CfgNodeStatus(
    NodeId NodeId, bool IsReachable, bool IsRemote, bool IsExternal, IReadOnlyList<CfgLink> Links)
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"CfgNodeStatus {{ NodeId = {NodeId}, IsReachable = {IsReachable}, IsRemote = {IsRemote}, "
        + $"IsExternal = {IsExternal}, Links = [{string.Join(", ", Links ?? [])}] }}";
}

/// <summary>The state of one network link from the local node to a node of the cluster.</summary>
/// <param name="Number">The link's number, from 0 to 7.</param>
/// <param name="IsEnabled">Whether the link is enabled. It stays enabled when the other node is lost.</param>
/// <param name="IsConnected">
/// Whether the other node responds on this link. Only corosync's knet transport tests each link. With other transports,
/// the value is true until the node drops out of the membership.
/// </param>
/// <param name="Mtu">
/// The maximum size in bytes of a packet on the link. With corosync's knet transport, it is 65535 for the link from the
/// local node to itself.
/// </param>
/// <param name="Source">
/// The local address of the link. If corosync uses a transport other than knet, this is the other node's address
/// instead, and <see cref="Destination"/> is empty.
/// </param>
/// <param name="Destination">
/// The other node's address. If corosync uses a transport other than knet, it is empty, and <see cref="Source"/> has
/// that address.
/// </param>
/// <param name="IsDynamicallyConnected">
/// Whether the other node connected from an address that was not configured.
/// </param>
/// <remarks>Source: corosync_cfg_node_status_get(3), protocol-docs/cfg.md, "NODESTATUSGET".</remarks>
public readonly record struct CfgLink(
    int Number,
    bool IsEnabled,
    bool IsConnected,
    uint Mtu,
    string Source,
    string Destination,
    bool IsDynamicallyConnected = false);
