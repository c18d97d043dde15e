using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What auto_tie_breaker_node says, read as corosync reads it: protocol-docs/daemon-behaviour.md, "How settings are
// read". ConfiguredVotes decides leases by it.
// Ids: the nodes of a list, in the order in which they are looked for. With an empty list, no tie is broken.
internal sealed record TieBreakerChoice(TieBreakerKind Kind, IReadOnlyList<NodeId> Ids)
{
    public static TieBreakerChoice Lowest { get; } = new(TieBreakerKind.Lowest, []);

    // The text is null if corosync.conf has no such line.
    public static TieBreakerChoice Parse(string? text) => text switch
    {
        null or "lowest" => Lowest,
        "highest" => new(TieBreakerKind.Highest, []),
        _ => new(TieBreakerKind.List, ParseIds(text)),
    };

    // The node that breaks a tie in a ring of these nodes. Null if a list names none of them.
    public NodeId? Among(IEnumerable<NodeId> nodes) => Kind switch
    {
        TieBreakerKind.Lowest => nodes.Min(),
        TieBreakerKind.Highest => nodes.Max(),
        _ => Ids.Intersect(nodes).Cast<NodeId?>().FirstOrDefault(),
    };

    // The list ends at a 0, and at anything that is not a number. So "2, 1" names only node 2.
    private static List<NodeId> ParseIds(ReadOnlySpan<char> text)
    {
        List<NodeId> ids = [];
        while (true)
        {
            text = text.TrimStart(" \t\v\f\r");
            ReadOnlySpan<char> rest = (text is ['+' or '-', ..] ? text[1..] : text).TrimStart("0123456789");
            ReadOnlySpan<char> number = text[..^rest.Length];
            if (!long.TryParse(number, NumberStyles.AllowLeadingSign, Invariant.Numbers, out long id)
                || id == 0)
            {
                return ids;
            }

            ids.Add(new NodeId(uint.CreateTruncating(id)));
            text = rest;
        }
    }
}

// The numbers are those of runtime.votequorum.atb_type.
internal enum TieBreakerKind
{
    None = 0,
    Lowest = 1,
    Highest = 2,
    List = 3,
}
