using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What cmap says about the cluster and its configured nodes. ConfigurationReader says whether corosync runs with it.
internal sealed record ClusterConfiguration(
    string? ClusterName,
    string? Transport,
    NodeId? LocalNode,
    IReadOnlyDictionary<NodeId, ConfiguredNode> Nodes,
    ConfiguredVotes? Votes) : IPartialResult
{
    // For trackers only. NodeListKeys says why these keys must not be listed.
    public const string NodeListPrefix = "nodelist.";
    public const string OwnPosition = "nodelist.local_node_pos";

    public ConfigurationState State { get; init; }

    // Whether the node list says which of its nodes this one is.
    public bool HasOwnPosition { get; private init; }

    // Known even if the votes are lost.
    public bool MayHaveDevice { get; init; }

    // Only if the votes are lost, and corosync may be quorate by mistake: the votes that it probably runs with. They
    // may take the state Quorate away, but never give a lease or a fencing token.
    public ConfiguredVotes? PresumedVotes { get; init; }

    public QuorumException? Problem =>
        State == ConfigurationState.Lost ? ConfigurationReader.RefusedReloadError() : null;

    // Null unless it was asked for, because only the explanation of quorum needs it.
    public VoteSettings? Settings { get; init; }

    // Whether corosync.conf has the messages between the nodes encrypted. Null unless it was asked for.
    public EncryptionSetting? Encryption { get; init; }

    // The totem timeouts that the daemon uses. Null unless they were asked for.
    public (TimeSpan? Token, TimeSpan? Consensus) Timeouts { get; init; }

    public uint? Hash => SettingsHash.Of(Timeouts.Token, Timeouts.Consensus, Votes);

    // Null unless they were asked for, and can be compared.
    public ConfigVersions? Versions { get; init; }

    public static ValueTask<ClusterConfiguration> ReadAsync(
        CmapConnection connection, ConfigurationDetail detail, CancellationToken cancellationToken) =>
        detail == ConfigurationDetail.All
            ? ReadWithSettingsAsync(connection, cancellationToken)
            : ReadNodesAsync(connection, detail, NodeListKeys.UsualGap, cancellationToken);

    // Whether the nodes, their names and their votes are the same.
    public bool HasSameNodes(ClusterConfiguration other) =>
        Nodes.Count == other.Nodes.Count
        && Nodes.All(node => other.Nodes.GetValueOrDefault(node.Key) is { } same
            && (same.Name, same.Votes) == (node.Value.Name, node.Value.Votes))
        && Votes?.Options == other.Votes?.Options;

    // Whether both readings show the same node list and the same settings hash.
    public bool AgreesWith(ClusterConfiguration other) =>
        HasSameNodes(other)
        && (LocalNode, Hash) == (other.LocalNode, other.Hash)
        && Nodes.All(node => (node.Value.Addresses ?? []).SequenceEqual(
            other.Nodes[node.Key].Addresses ?? [], StringComparer.Ordinal));

    // This is what a refused reload has left of the accepted configuration. The daemon's own state stays the new one.
    public ClusterConfiguration RestoredFrom(ClusterConfiguration accepted) => accepted with
    {
        State = HasSameNodes(accepted) ? ConfigurationState.Whole : ConfigurationState.Remembered,
        Timeouts = Timeouts,
        Versions = Versions,
        Settings = accepted.Settings is { } options && Settings is { } now
            ? now with
            {
                TieBreaker = options.TieBreaker,
                Algorithm = options.Algorithm,
                HasHeuristics = options.HasHeuristics,
            }
            : null,
    };

    // After a refused reload, a key that is missing does not mean that corosync uses its default.
    public ClusterConfiguration WithoutDefaults() => this with
    {
        Encryption = Encryption == EncryptionSetting.Default ? null : Encryption,
        Settings = Settings is { IsAlgorithmGiven: false } ? Settings with { Algorithm = null } : Settings,
    };

    private static async ValueTask<ClusterConfiguration> ReadNodesAsync(
        CmapConnection connection, ConfigurationDetail detail, int longestGap, CancellationToken cancellationToken)
    {
        bool onlyVotes = detail == ConfigurationDetail.Votes;
        CmapValue? local = await connection.GetShortAsync(OwnPosition, cancellationToken).ConfigureAwait(false);
        ConfigurationKeys keys = new(connection, cancellationToken, detail == ConfigurationDetail.Names);
        SortedDictionary<int, ConfiguredNode> byPosition =
            await NodeListKeys.ReadAsync(keys, detail, longestGap).ConfigureAwait(false);
        Dictionary<NodeId, ConfiguredNode> nodes = [];
        foreach (ConfiguredNode node in byPosition.Values)
        {
            nodes[node.Id!.Value] = node;
        }

        ConfiguredVotes? votes = await ConfiguredVotes.ReadAsync(keys, nodes).ConfigureAwait(false);

        // Many emptied sections in a row look like the end of the list. corosync then counts more votes than these.
        if (longestGap == NodeListKeys.UsualGap && local is not null && votes?.Expected is null
            && await keys.RunningExpectedAsync().ConfigureAwait(false) > (votes?.MostVotes ?? 0))
        {
            return await ReadNodesAsync(connection, detail, NodeListKeys.LongGap, cancellationToken)
                .ConfigureAwait(false);
        }

        return new ClusterConfiguration(
            onlyVotes ? null : await keys.TextAsync("totem.cluster_name").ConfigureAwait(false),
            onlyVotes ? null : await keys.TextAsync("totem.transport").ConfigureAwait(false),
            !onlyVotes && local is { } found && found.TryGetUInt64(out ulong own) && own <= int.MaxValue
                ? byPosition.GetValueOrDefault((int)own)?.Id
                : null,
            nodes,
            votes)
        {
            HasOwnPosition = local is not null,
            MayHaveDevice = votes is { HasDevice: true },
        };
    }

    private static async ValueTask<ClusterConfiguration> ReadWithSettingsAsync(
        CmapConnection connection, CancellationToken cancellationToken)
    {
        ClusterConfiguration configuration =
            await ReadNodesAsync(connection, ConfigurationDetail.All, NodeListKeys.UsualGap, cancellationToken)
                .ConfigureAwait(false);
        ConfigurationKeys keys = new(connection, cancellationToken);
        return configuration with
        {
            Settings = await VoteSettings.ReadAsync(keys).ConfigureAwait(false),
            Timeouts = (
                await keys.TimeoutAsync("token").ConfigureAwait(false),
                await keys.TimeoutAsync("consensus").ConfigureAwait(false)),
            Versions = await ConfigVersions.ReadAsync(keys, configuration.LocalNode, configuration.Nodes.Keys)
                .ConfigureAwait(false),
            // By corosync.conf(5) of corosync 3: crypto_cipher counts where it is set, and otherwise secauth.
            Encryption = await keys.TextAsync("totem.crypto_cipher").ConfigureAwait(false) is { } cipher
                ? cipher is "none" ? EncryptionSetting.Off : EncryptionSetting.On
                : await keys.TextAsync("totem.secauth").ConfigureAwait(false) switch
                {
                    null => EncryptionSetting.Default,
                    "on" => EncryptionSetting.On,
                    _ => EncryptionSetting.Off,
                },
        };
    }
}

internal enum ConfigurationState
{
    // cmap shows what corosync runs with.
    Whole = 0,

    // A refused reload has deleted keys, and this is the configuration as it was read before.
    Remembered = 1,

    // A refused reload has deleted keys that were never read. Nodes can be missing, and there are no votes.
    Lost = 2,
}

// A node of corosync.conf's node list. The addresses are in the order of their links.
internal sealed record ConfiguredNode(
    NodeId? Id = null, string? Name = null, IReadOnlyList<string>? Addresses = null, ulong Votes = 1);

internal enum EncryptionSetting
{
    // corosync.conf does not say. The default depends on corosync's version, and cmap does not show it.
    Default = 0,
    Off = 1,
    On = 2,
}
