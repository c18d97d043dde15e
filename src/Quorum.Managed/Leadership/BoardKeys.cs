using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What a board needs from cmap, over one connection: the nodes' names, and the key by which Pacemaker chooses this
// node. corosync reports each change of either, so it is asked only then. Its readings run on the renewal thread
// (docs/design.md, "Threads").
internal sealed class BoardKeys(CmapConnection map, string key) : IAsyncDisposable
{
    private readonly ConfigurationReader _configuration = new(ConfigurationDetail.Names);

    public IReadOnlyDictionary<NodeId, ConfiguredNode> Nodes { get; private set; } =
        new Dictionary<NodeId, ConfiguredNode>();

    public static async Task<BoardKeys> ConnectAsync(
        string election, CorosyncConnectionOptions options, CancellationToken cancellationToken)
    {
        string key = ElectionGroups.NamedByPacemaker(election);
        CmapConnection map =
            await CmapConnection.ConnectAsync(options, cancellationToken: cancellationToken).ConfigureAwait(false);
        try
        {
            // The trackers come before the first reading, so that no change falls between the two.
            await map.TrackAddAsync(ClusterConfiguration.NodeListPrefix, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            await map.TrackAddAsync(key, cancellationToken: cancellationToken).ConfigureAwait(false);
            BoardKeys keys = new(map, key);
            await keys.ReadNodesAsync(cancellationToken).ConfigureAwait(false);
            return keys;
        }
        catch
        {
            await map.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    // Reads Pacemaker's key; null unless Pacemaker has chosen this node.
    public async Task<LeaderKey?> ReadKeyAsync(CancellationToken cancellationToken) =>
        await map.GetAsync(key, cancellationToken).ConfigureAwait(false) is { } value
            && value.TryGetText(out string? text)
            ? LeaderKey.TryParse(text)
            : null;

    // Waits until a key has changed, and renews Nodes. A reload changes many keys, and one reading serves all events
    // that came before it.
    public async Task WaitForChangeAsync(CancellationToken cancellationToken)
    {
        while (map.Dispatch(DispatchFlags.All, cancellationToken) == 0)
        {
            await map.WaitForEventAsync(cancellationToken).ConfigureAwait(false);
        }

        await ReadNodesAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => map.DisposeAsync();

    private async Task ReadNodesAsync(CancellationToken cancellationToken) =>
        Nodes = (await _configuration.ReadAsync(map, cancellationToken).ConfigureAwait(false)).Nodes;
}
