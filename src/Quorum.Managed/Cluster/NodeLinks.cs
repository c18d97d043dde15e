using System.Net;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What cfg reports about the nodes. Old daemons report the addresses but not the links. An address is null if
// cfg cannot report it.
internal sealed record NodeLinks(
    NodeId LocalNode,
    IReadOnlyDictionary<NodeId, IReadOnlyList<IPAddress?>> Addresses,
    IReadOnlyDictionary<NodeId, CfgNodeStatus>? Nodes,
    QuorumException? Problem) : IPartialResult
{
    // Whether this process sees the network that these addresses are in.
    public bool IsInOurNetwork { get; init; }

    public static async ValueTask<NodeLinks> ReadAsync(
        CfgConnection connection, NodeId[] nodes, CancellationToken cancellationToken)
    {
        NodeId local = await connection.GetLocalNodeIdAsync(cancellationToken).ConfigureAwait(false);
        Dictionary<NodeId, IReadOnlyList<IPAddress>> listed = [];
        Dictionary<NodeId, CfgNodeStatus> states = [];
        QuorumException? problem = null;
        CallMode mode = CallMode.Awaiting(cancellationToken);
        foreach (NodeId node in nodes)
        {
            if (await LinkAddresses.ReadListAsync(connection, node, mode).ConfigureAwait(false) is { } found)
            {
                listed[node] = found;
            }

            try
            {
                if (problem is null
                    && await connection.GetNodeStatusAsync(node, cancellationToken).ConfigureAwait(false) is { } status)
                {
                    states[node] = status;
                }
            }
            catch (QuorumException e) when (e.Error == CorosyncError.NotSupported)
            {
                problem = e;
            }
        }

        // The state of this node itself has only its first link, but the links to another node show all of them.
        IReadOnlyList<CfgLink> links = states.Values.MaxBy(static status => status.Links.Count)?.Links ?? [];
        IPAddress?[] own = problem is not null && listed.Values.Any(static list => list.Count > 1)
            ? await LinkAddresses.ReadOwnAsync(connection, mode).ConfigureAwait(false)
            : [.. links.Select(static link => LinkAddresses.Parse(link.Source))];
        Dictionary<NodeId, IReadOnlyList<IPAddress?>> addresses = [];
        foreach ((NodeId node, IReadOnlyList<IPAddress> list) in listed)
        {
            IReadOnlyList<CfgLink> toNode = states.GetValueOrDefault(node)?.Links ?? [];
            IPAddress?[] exact =
                node == local ? own : [.. toNode.Select(static link => LinkAddresses.Parse(link.Destination))];

            // Only knet has several links. Without knet, a link's source is the other node's address.
            addresses[node] = list.Count > 1 ? LinkAddresses.Correct(list, exact, own) : [.. list];
        }

        return new NodeLinks(local, addresses, problem is null ? states : null, problem)
        {
            IsInOurNetwork = LocalNetwork.IsSharedWith(connection),
        };
    }
}
