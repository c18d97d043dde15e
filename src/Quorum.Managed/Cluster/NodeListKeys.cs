using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Reads corosync.conf's node list from cmap, and asks for each key by its name. Never list these keys: each reload
// deletes some of them, and corosync dies if two reloads delete the key at which a listing stands
// (protocol-docs/cmap.md, "Listing keys").
internal static class NodeListKeys
{
    // An entry can lack its id, so one missing id does not end the list. With seven, a reading of the votes of three
    // nodes takes about as many requests as a listing would.
    public const int UsualGap = 7;

    // For a list that seems to lack nodes. It is enough if all sections but one of 32 nodes were emptied.
    public const int LongGap = 31;

    // The limit keeps a service that never ends its list from being read forever.
    private const int MostPositions = 4096;

    // knet's limit.
    private const int MostLinks = 8;

    // The entries that have an id, by their position in the list. A position is not a node id.
    // longestGap: how many positions in a row may lack an id without ending the list.
    public static async ValueTask<SortedDictionary<int, ConfiguredNode>> ReadAsync(
        ConfigurationKeys keys, ConfigurationDetail detail, int longestGap)
    {
        SortedDictionary<int, ConfiguredNode> nodes = [];
        bool readsNames = detail != ConfigurationDetail.Votes;
        int links = MostLinks;
        for (int position = 0, last = longestGap; position <= last; position++)
        {
            if (await NumberAsync(position, "nodeid").ConfigureAwait(false) is not { } id)
            {
                continue;
            }

            last = position < MostPositions
                ? position + 1 + longestGap
                : throw QuorumErrors.TooManyKeys(ClusterConfiguration.NodeListPrefix, MostPositions);
            uint votes = await NumberAsync(position, "quorum_votes").ConfigureAwait(false) ?? 1;
            nodes[position] = new ConfiguredNode(
                new NodeId(id),
                readsNames ? await TextAsync(position, "name").ConfigureAwait(false) : null,
                detail == ConfigurationDetail.All ? await AddressesAsync(position).ConfigureAwait(false) : null,
                votes);
        }

        return nodes;

        // corosync refuses a link that only some nodes have. So the first node shows the highest link of all nodes.
        async ValueTask<List<string>> AddressesAsync(int position)
        {
            List<string> addresses = [];
            int highest = 0;
            for (int link = 0; link < links; link++)
            {
                if (await TextAsync(position, $"ring{link}_addr").ConfigureAwait(false) is { } address)
                {
                    addresses.Add(address);
                    highest = link;
                }
            }

            links = nodes.Count == 0 ? highest + 1 : links;
            return addresses;
        }

        ValueTask<uint?> NumberAsync(int position, string field) => keys.NumberOfNodeAsync(KeyOf(position, field));

        ValueTask<string?> TextAsync(int position, string field) => keys.TextAsync(KeyOf(position, field));
    }

    private static string KeyOf(int position, string field) => $"nodelist.node.{position}.{field}";
}
