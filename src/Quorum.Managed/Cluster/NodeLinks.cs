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
        foreach (NodeId node in nodes)
        {
            if (await connection.GetNodeAddressesAsync(node, cancellationToken).ConfigureAwait(false) is { } found)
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
        IEnumerable<string> ownTexts = problem is not null && listed.Values.Any(static list => list.Count > 1)
            ? await connection.GetOwnLinkAddressesAsync(cancellationToken).ConfigureAwait(false)
            : states.Values.MaxBy(static status => status.Links.Count)?.Links.Select(static link => link.Source) ?? [];
        IPAddress?[] own = [.. ownTexts.Select(Parse)];
        Dictionary<NodeId, IReadOnlyList<IPAddress?>> addresses = [];
        foreach ((NodeId node, IReadOnlyList<IPAddress> list) in listed)
        {
            IPAddress?[] exact = node == local
                ? own
                : [.. states.GetValueOrDefault(node)?.Links.Select(static link => Parse(link.Destination)) ?? []];
            addresses[node] = list.Count > 1 ? Correct(list, exact, own) : [.. list];
        }

        return new NodeLinks(local, addresses, problem is null ? states : null, problem)
        {
            IsInOurNetwork = LocalNetwork.IsSharedWith(connection),
        };
    }

    // cfg's list has one address family for all links, and so garbles the addresses of the other family
    // (protocol-docs/cfg.md, "GET_NODE_ADDRS"). The texts of a link are exact. Without them, a listed address counts
    // only if it has the family of this node's address on that link, because a link has the same family on all nodes.
    private static IPAddress?[] Correct(IReadOnlyList<IPAddress> listed, IPAddress?[] exact, IPAddress?[] own) =>
    [
        .. listed.Select((address, link) => exact.ElementAtOrDefault(link)
            ?? (own.ElementAtOrDefault(link)?.AddressFamily == address.AddressFamily ? address : null)),
    ];

    // corosync adds a zone even to IPv6 addresses that need none, and it can be that of another interface.
    private static IPAddress? Parse(string text) =>
        IPAddress.TryParse(text.Split('%')[0], out IPAddress? address) ? address : null;
}
