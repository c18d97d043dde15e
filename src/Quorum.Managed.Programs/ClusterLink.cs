using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// A link from this node to another. IsTested: whether corosync finds out if the other end answers.
internal sealed record ClusterLink(ClusterNode Node, CfgLink Link, bool IsTested)
{
    // The only transport that tests its links. The others call a link connected until its node is lost.
    private const string TestingTransport = "knet";

    public bool IsUp => Link is { IsEnabled: true, IsConnected: true };

    // Leaves out the local node, which has no links to itself.
    public static IEnumerable<ClusterLink> Of(ClusterView view) =>
        from node in view.Nodes
        where !node.IsLocal
        from link in node.Links ?? []
        orderby node.Id.Value, link.Number
        select new ClusterLink(node, link, AreTested(view));

    // Without totem.transport, every corosync that reports its links uses knet.
    public static bool AreTested(ClusterView view) =>
        view.Transport is null or TestingTransport
        && view.Parts.Any(static part => part is { Kind: ClusterPartKind.Configuration, IsMissing: false });
}

// What corosync's statistics say about a link to another node. Only knet measures links. Null is not known.
internal sealed record LinkStatistics(NodeId Node, int Link, ulong? LatencyMicroseconds, ulong? DownCount)
{
    public static async ValueTask<IReadOnlyList<LinkStatistics>> ReadAsync(
        CmapConnection statistics, ClusterView view, CancellationToken cancellationToken)
    {
        List<LinkStatistics> links = [];
        foreach ((ClusterNode node, CfgLink link, _) in ClusterLink.Of(view))
        {
            string prefix = $"stats.knet.node{node.Id}.link{link.Number}.";
            ulong? latency = await statistics.GetStatisticAsync(prefix + "latency_ave", cancellationToken);
            ulong? downs = await statistics.GetStatisticAsync(prefix + "down_count", cancellationToken);
            // 0 is a link that has not been measured yet.
            links.Add(new LinkStatistics(node.Id, link.Number, latency == 0 ? null : latency, downs));
        }

        return links;
    }
}
