using System.Text.Json;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Why a node's links are not known. If a node has several addresses, the first of these problems says the most.
internal enum LinksProblem
{
    None = 0,
    NoLinks = 1,
    Outdated = 2,
    OtherNode = 3,
    NotUnderstood = 4,
    Unfinished = 5,
    Refused = 6,
    Unreachable = 7,
    NoAddress = 8,
}

// IsConnected: null if the transport does not test the link.
internal sealed record ReportedLink(ClusterNode To, int Number, bool? IsConnected);

// What one node reports about its links and its members. Members: null if they are not known.
internal sealed record LinksReport(
    ClusterNode From, IReadOnlyList<ReportedLink> Links, IReadOnlyList<ClusterNode>? Members, LinksProblem Problem)
{
    // A gateway reads its links every 5 s, unless --interval says otherwise.
    public const int OldestSeconds = 60;

    // knet's limit.
    private const int MostLinks = 8;

    public static LinksReport Missing(ClusterNode from, LinksProblem problem) => new(from, [], null, problem);

    // This node's own report, which needs no gateway.
    public static LinksReport Of(ClusterView view, ClusterNode local) => new(
        local,
        [.. ClusterLink.Of(view).Select(static link => Link(link.Node, link.Link.Number, link.IsUp, link.IsTested))],
        view.Quorate is null ? null : [.. view.Nodes.Where(static node => node.State != ClusterNodeState.Absent)],
        LinksProblem.None);

    // Reads a gateway's HTTP answer. Anybody may have sent it, so only numbers and truth values are taken from it, and
    // only about nodes that this node knows. None of its text is ever printed.
    public static LinksReport Read(ReadOnlyMemory<byte> answer, ClusterView view, ClusterNode from)
    {
        int headers = answer.Span.IndexOf("\r\n\r\n"u8);
        if (headers < 0 || !(answer.Span.StartsWith("HTTP/1.1 200 "u8) || answer.Span.StartsWith("HTTP/1.0 200 "u8)))
        {
            return Missing(from, LinksProblem.NotUnderstood);
        }

        try
        {
            return Read(JsonTree.Parse(answer.Span[(headers + "\r\n\r\n".Length)..]), view, from);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return Missing(from, LinksProblem.NotUnderstood);
        }
    }

    private static LinksReport Read(JsonTree status, ClusterView view, ClusterNode from)
    {
        JsonTree id = status["localNode"];
        string? cluster = status["clusterName"].Text;
        if (id.IsNull)
        {
            return Missing(from, LinksProblem.NoLinks);
        }

        if (Whole(id) != from.Id.Value
            || (cluster is not null && view.ClusterName is { } own && !own.Equals(cluster, StringComparison.Ordinal)))
        {
            return Missing(from, LinksProblem.OtherNode);
        }

        if (AgeOf(status, "links") is not (>= -OldestSeconds and <= OldestSeconds) and var age)
        {
            return Missing(from, age is null ? LinksProblem.NoLinks : LinksProblem.Outdated);
        }

        List<ReportedLink> links = [];
        List<ClusterNode> members = [];
        foreach (ClusterNode to in view.Nodes)
        {
            foreach (JsonTree node in status["nodes"].Items)
            {
                if (Whole(node["id"]) == to.Id.Value)
                {
                    members.AddRange(node["state"].Text is "member" or "leaving" ? [to] : []);
                    links.AddRange(to.Id == from.Id ? [] : LinksOf(node, to));
                    break;
                }
            }
        }

        return new LinksReport(from, links, AgeOf(status, "quorum") is null ? null : members, LinksProblem.None);
    }

    // Null if the gateway could not read this part.
    private static double? AgeOf(JsonTree status, string name) => status["parts"].Items
        .Where(part => name.Equals(part["name"].Text, StringComparison.Ordinal) && !part["ageSeconds"].IsNull)
        .Select(static part => (double?)part["ageSeconds"].Number)
        .FirstOrDefault();

    private static List<ReportedLink> LinksOf(JsonTree node, ClusterNode to)
    {
        List<ReportedLink> links = [];
        foreach (JsonTree link in node["links"].Items)
        {
            uint number = Whole(link["number"]);
            if (number >= MostLinks || links.Exists(known => known.Number == number))
            {
                throw new JsonException("No node has such a link.");
            }

            links.Add(Link(to, (int)number, link["up"].Truth, link["tested"].Truth));
        }

        return links;
    }

    private static uint Whole(JsonTree value) =>
        value.Number is >= 0 and <= uint.MaxValue and var number && double.IsInteger(number)
            ? (uint)number
            : throw new JsonException("Ids and link numbers must be whole numbers.");

    // A transport that does not test its links calls them up until the node is lost.
    private static ReportedLink Link(ClusterNode to, int number, bool isUp, bool isTested) =>
        new(to, number, !isUp ? false : isTested ? true : null);
}
