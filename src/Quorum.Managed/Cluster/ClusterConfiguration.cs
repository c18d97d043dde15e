using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What cmap says about the cluster and its configured nodes.
internal sealed record ClusterConfiguration(
    string? ClusterName,
    string? Transport,
    NodeId? LocalNode,
    IReadOnlyDictionary<NodeId, ConfiguredNode> Nodes,
    ConfiguredVotes? Votes)
{
    public const string NodeListPrefix = "nodelist.";

    // Null unless it was asked for, because only the explanation of quorum needs it.
    public VoteSettings? Settings { get; init; }

    // Whether corosync.conf has the messages between the nodes encrypted. Null unless it was asked for.
    public EncryptionSetting? Encryption { get; init; }

    // Each node has about a dozen keys. The limit keeps a service that never ends its list from being read forever.
    private const int MostKeys = 65_536;

    // onlyVotes: leaves out names, addresses and the transport, each of which takes a request.
    public static async ValueTask<ClusterConfiguration> ReadAsync(
        CmapConnection connection, CancellationToken cancellationToken, bool onlyVotes = false)
    {
        SortedDictionary<int, ConfiguredNode> byPosition = [];
        CmapValue? local = null;
        int keys = 0;
        await foreach ((string key, CmapValue value) in
            connection.ListOnlyAsync(NodeListPrefix, CountAndFilter, cancellationToken).ConfigureAwait(false))
        {
            if (string.Equals(key, "nodelist.local_node_pos", StringComparison.Ordinal))
            {
                local = value;
            }
            else if (Position(key, out string field) is { } position)
            {
                ConfiguredNode node = byPosition.GetValueOrDefault(position) ?? new ConfiguredNode();
                byPosition[position] = node.With(field, value);
            }
        }

        Dictionary<NodeId, ConfiguredNode> nodes = [];
        foreach (ConfiguredNode node in byPosition.Values.Where(static node => node.Id is not null))
        {
            nodes[node.Id!.Value] = node;
        }

        return new ClusterConfiguration(
            onlyVotes ? null : await TextAsync("totem.cluster_name").ConfigureAwait(false),
            onlyVotes ? null : await TextAsync("totem.transport").ConfigureAwait(false),
            local is { } found && found.TryGetUInt64(out ulong own) && own <= int.MaxValue
                ? byPosition.GetValueOrDefault((int)own)?.Id
                : null,
            nodes,
            await ConfiguredVotes.ReadAsync(connection, nodes, cancellationToken).ConfigureAwait(false));

        ValueTask<string?> TextAsync(string key) => ConfiguredVotes.ReadTextAsync(connection, key, cancellationToken);

        bool CountAndFilter(string key) => ++keys > MostKeys
            ? throw QuorumErrors.TooManyKeys(NodeListPrefix, MostKeys)
            : !onlyVotes || key.AsSpan(key.LastIndexOf('.') + 1) is "nodeid" or "quorum_votes";
    }

    public static async ValueTask<ClusterConfiguration> ReadWithSettingsAsync(
        CmapConnection connection, CancellationToken cancellationToken)
    {
        ClusterConfiguration configuration = await ReadAsync(connection, cancellationToken).ConfigureAwait(false);
        return configuration with
        {
            Settings = await VoteSettings.ReadAsync(connection, cancellationToken).ConfigureAwait(false),
            // By corosync.conf(5) of corosync 3: crypto_cipher counts where it is set, and otherwise secauth.
            Encryption = await TextAsync("totem.crypto_cipher").ConfigureAwait(false) is { } cipher
                ? cipher is "none" ? EncryptionSetting.Off : EncryptionSetting.On
                : await TextAsync("totem.secauth").ConfigureAwait(false) switch
                {
                    null => EncryptionSetting.Default,
                    "on" => EncryptionSetting.On,
                    _ => EncryptionSetting.Off,
                },
        };

        ValueTask<string?> TextAsync(string key) => ConfiguredVotes.ReadTextAsync(connection, key, cancellationToken);
    }

    // The N and the field of nodelist.node.N.FIELD. N is a position in the list, not a node id.
    private static int? Position(string key, out string field)
    {
        string[] parts = key.Split('.', 4);
        field = parts[^1];
        return parts is ["nodelist", "node", var number, _]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int position)
                ? position
                : null;
    }
}

// A node of corosync.conf's node list.
internal sealed record ConfiguredNode(
    NodeId? Id = null, string? Name = null, IReadOnlyList<string>? Addresses = null, ulong Votes = 1)
{
    // The fields come in the order of their names, and so the addresses in the order of their links.
    public ConfiguredNode With(string field, CmapValue value) => field switch
    {
        "nodeid" when value.TryGetUInt64(out ulong id) && id <= uint.MaxValue =>
            this with { Id = new NodeId((uint)id) },
        "quorum_votes" => this with { Votes = ConfiguredVotes.NumberOf(value) ?? 1 },
        "name" when value.TryGetText(out string? name) => this with { Name = name },
        _ when IsAddress(field) && value.TryGetText(out string? address) =>
            this with { Addresses = [.. Addresses ?? [], address] },
        _ => this,
    };

    private static bool IsAddress(string field) =>
        field.StartsWith("ring", StringComparison.Ordinal) && field.EndsWith("_addr", StringComparison.Ordinal);
}

internal enum EncryptionSetting
{
    // corosync.conf does not say. The default depends on corosync's version, and cmap does not show it.
    Default = 0,
    Off = 1,
    On = 2,
}
