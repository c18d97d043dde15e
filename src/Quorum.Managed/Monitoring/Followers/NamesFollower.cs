using System.Collections.ObjectModel;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Reads the names of the configured nodes from cmap.
internal sealed class NamesFollower(
    QuorumMonitorOptions options, TimeProvider time, Action<ServiceReading> onRead)
    : ServiceFollower<CmapConnection, CmapChange>(ClusterPartKind.Configuration, options, time, onRead)
{
    private readonly ConfigurationReader _configuration = new(ConfigurationDetail.Names);

    // A reload of corosync.conf changes one key after the other.
    protected override TimeSpan Quiet => TimeSpan.FromMilliseconds(100);

    protected override ValueTask<CmapConnection> ConnectAsync(CancellationToken cancellationToken) =>
        CmapConnection.ConnectAsync(Connection, CmapMap.Configuration, cancellationToken);

    protected override async ValueTask TrackAsync(CmapConnection connection, CancellationToken cancellationToken) =>
        await connection.TrackAddAsync(ClusterConfiguration.NodeListPrefix, cancellationToken: cancellationToken)
            .ConfigureAwait(false);

    protected override IAsyncEnumerable<CmapChange> NotificationsOf(
        CmapConnection connection, CancellationToken cancellationToken) =>
        connection.ReadNotificationsAsync(cancellationToken);

    protected override bool Note(CmapChange notification) => true;

    protected override async ValueTask<ServiceReading?> ReadAsync(
        CmapConnection connection, DateTimeOffset now, CancellationToken cancellationToken)
    {
        ClusterConfiguration configuration =
            await _configuration.ReadAsync(connection, cancellationToken).ConfigureAwait(false);
        SortedDictionary<NodeId, string> names = [];
        foreach ((NodeId id, ConfiguredNode node) in configuration.Nodes)
        {
            if (node.Name is { } name)
            {
                names[id] = name;
            }
        }

        return new NamesReading(
            new ClusterPart(ClusterPartKind.Configuration, now, null),
            new ReadOnlyDictionary<NodeId, string>(names));
    }

    protected override ServiceReading Missing(ClusterPart part) => new NamesReading(part, null);
}
