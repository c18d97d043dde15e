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
            using JsonDocument status = JsonDocument.Parse(answer[(headers + "\r\n\r\n".Length)..]);
            return Read(status.RootElement, view, from);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException
            or FormatException)
        {
            return Missing(from, LinksProblem.NotUnderstood);
        }
    }

    private static LinksReport Read(JsonElement status, ClusterView view, ClusterNode from)
    {
        JsonElement id = status.GetProperty("localNode");
        string? cluster = status.GetProperty("clusterName").GetString();
        if (id.ValueKind == JsonValueKind.Null)
        {
            return Missing(from, LinksProblem.NoLinks);
        }

        if (id.GetUInt32() != from.Id.Value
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
            foreach (JsonElement node in status.GetProperty("nodes").EnumerateArray())
            {
                if (node.GetProperty("id").GetUInt32() == to.Id.Value)
                {
                    members.AddRange(node.GetProperty("state").GetString() is "member" or "leaving" ? [to] : []);
                    links.AddRange(to.Id == from.Id ? [] : LinksOf(node, to));
                    break;
                }
            }
        }

        return new LinksReport(from, links, AgeOf(status, "quorum") is null ? null : members, LinksProblem.None);
    }

    // Null if the gateway could not read this part.
    private static double? AgeOf(JsonElement status, string name)
    {
        foreach (JsonElement part in status.GetProperty("parts").EnumerateArray())
        {
            if (part.GetProperty("name").ValueEquals(name)
                && part.GetProperty("ageSeconds") is { ValueKind: not JsonValueKind.Null } age)
            {
                return age.GetDouble();
            }
        }

        return null;
    }

    private static List<ReportedLink> LinksOf(JsonElement node, ClusterNode to)
    {
        List<ReportedLink> links = [];
        foreach (JsonElement link in node.GetProperty("links").EnumerateArray())
        {
            int number = link.GetProperty("number").GetInt32();
            if (number is < 0 or >= MostLinks || links.Exists(known => known.Number == number))
            {
                throw new FormatException("No node has such a link.");
            }

            links.Add(Link(to, number, link.GetProperty("up").GetBoolean(), link.GetProperty("tested").GetBoolean()));
        }

        return links;
    }

    // A transport that does not test its links calls them up until the node is lost.
    private static ReportedLink Link(ClusterNode to, int number, bool isUp, bool isTested) =>
        new(to, number, !isUp ? false : isTested ? true : null);
}
