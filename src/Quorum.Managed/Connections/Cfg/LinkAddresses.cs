using System.Net;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed;

// Finds the true addresses of a node. cfg's list has one address family for all links, and so garbles the addresses of
// the other family (protocol-docs/cfg.md, "GET_NODE_ADDRS"). The texts of a link are exact.
internal static class LinkAddresses
{
    // Null if corosync does not know the node. mayAskStatus: the daemon is known not to be a corosync 2.x.
    public static async ValueTask<IReadOnlyList<IPAddress>?> ReadAsync(
        CfgConnection cfg, NodeId node, bool mayAskStatus, CallMode mode)
    {
        IReadOnlyList<IPAddress>? listed = await ReadListAsync(cfg, node, mode).ConfigureAwait(false);
        if (listed is not { Count: > 1 })
        {
            return listed;
        }

        bool isLocal = node == default || node ==
            (await cfg.RequestAsync<LocalGetRequest, LocalGetResponse>(default, mode).ConfigureAwait(false)).NodeId;
        if (!isLocal && mayAskStatus
            && await ReadDestinationsAsync(cfg, node, mode).ConfigureAwait(false) is [_, ..] exact)
        {
            return exact;
        }

        // In a cluster of one node, corosync has a text only for the first link.
        IPAddress?[] own = await ReadOwnAsync(cfg, mode).ConfigureAwait(false);
        return
        [
            .. Correct(listed, isLocal ? own : [], own)
                .Select((address, link) => address ?? (link >= own.Length && !LooksGarbled(listed[link])
                    ? listed[link]
                    : null))
                .OfType<IPAddress>(),
        ];
    }

    // cfg's list. With udpu and a node list without ids, cfg lists the address of the only link twice.
    public static async ValueTask<IReadOnlyList<IPAddress>?> ReadListAsync(
        CfgConnection cfg, NodeId node, CallMode mode)
    {
        IReadOnlyList<IPAddress>? listed = (await cfg
            .RequestAsync<GetNodeAddressesRequest, GetNodeAddressesResponse>(new(node), mode).ConfigureAwait(false))
            .Addresses;
        return listed is [var first, _, ..] && listed.All(first.Equals) ? [first] : listed;
    }

    // This node's address on each link, with every version of corosync. Ask only if ReadListAsync has shown several
    // links: a corosync that lists one address twice dies of this request (protocol-docs/cfg.md, "RINGSTATUSGET").
    public static async ValueTask<IPAddress?[]> ReadOwnAsync(CfgConnection cfg, CallMode mode) =>
    [
        .. (await cfg.RequestAsync<RingStatusRequest, RingStatusResponse>(default, mode).ConfigureAwait(false))
            .Links?.Select(static link => Parse(link.Name.Split(' ')[^1])) ?? [],
    ];

    // Without an exact address, a listed one counts only if it has the family of this node's address on that link,
    // because a link has the same family on all nodes.
    public static IPAddress?[] Correct(IReadOnlyList<IPAddress> listed, IPAddress?[] exact, IPAddress?[] own) =>
    [
        .. listed.Select((address, link) => exact.ElementAtOrDefault(link)
            ?? (own.ElementAtOrDefault(link)?.AddressFamily == address.AddressFamily ? address : null)),
    ];

    // corosync adds a zone even to IPv6 addresses that need none, and it can be that of another interface.
    public static IPAddress? Parse(string text) =>
        IPAddress.TryParse(text.Split('%')[0], out IPAddress? address) ? address : null;

    // Empty before corosync 3.1.1.
    private static async ValueTask<IPAddress[]> ReadDestinationsAsync(CfgConnection cfg, NodeId node, CallMode mode)
    {
        try
        {
            NodeStatusResponse answer =
                await cfg.RequestAsync<NodeStatusRequest, NodeStatusResponse>(new(node), mode).ConfigureAwait(false);
            return [.. answer.Status?.Links.Select(static link => Parse(link.Destination)).OfType<IPAddress>() ?? []];
        }
        catch (QuorumRefusedException e) when (e.Error == CorosyncError.NotSupported)
        {
            return [];
        }
    }

    // Whether this can be the start of a global or local IPv6 address, or an IPv4 address filled up with zeros.
    private static bool LooksGarbled(IPAddress address) => address.GetAddressBytes() switch
    {
        [var first, _, _, _] => first is (>= 0x20 and <= 0x3f) or >= 0xfc,
        var bytes => !bytes.AsSpan(4).ContainsAnyExcept((byte)0),
    };
}
