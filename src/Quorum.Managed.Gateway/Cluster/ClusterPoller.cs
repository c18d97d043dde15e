using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Gateway;

// Reads votes, nodes, links and statistics once in each interval and after each change. So the load on corosync does
// not depend on the number of clients.
internal sealed class ClusterPoller : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeSpan _interval;
    private readonly ClusterViewReader _reader;

    private readonly ReusedConnection<CmapConnection> _statistics;
    private readonly WakeUp _wake = new();
    private PolledCluster _latest = new(new ClusterView(), []);

    public ClusterPoller(CorosyncConnectionOptions options, TimeSpan interval)
    {
        options = options with { ConnectTimeout = RequestTimeout, RequestTimeout = RequestTimeout };
        _interval = interval;
        _reader = new ClusterViewReader(options);
        _statistics = new(stop => CmapConnection.ConnectAsync(options, CmapMap.Statistics, stop));
    }

    public PolledCluster Latest => Volatile.Read(ref _latest);

    // Call this when the membership or the state has changed.
    public void Wake() => _wake.Set();

    public async Task RunAsync(Action changed, CancellationToken cancellationToken)
    {
        while (true)
        {
            Stopwatch watch = Stopwatch.StartNew();
            ClusterView view = await _reader.ReadAsync(cancellationToken);
            IReadOnlyList<LinkStatistics> statistics =
                await ReadStatisticsAsync(view, cancellationToken);
            Volatile.Write(ref _latest, new PolledCluster(view, statistics) { Duration = watch.Elapsed });
            changed();
            await _wake.WaitAsync(_interval, cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _statistics.Dispose();
        await _reader.DisposeAsync();
    }

    private async ValueTask<IReadOnlyList<LinkStatistics>> ReadStatisticsAsync(
        ClusterView view, CancellationToken cancellationToken)
    {
        if (!view.Nodes.Any(static node => node.Links is { Count: > 0 }))
        {
            return [];
        }

        try
        {
            return await _statistics.UseAsync(
                (cmap, stop) => LinkStatistics.ReadAsync(cmap, view, stop), cancellationToken);
        }
        catch (QuorumException)
        {
            // Either the daemon has gone, which the view shows, or a number has an unexpected type.
            return [];
        }
    }
}

// What the services around quorum reported last. All clients get the same object. Immutable.
internal sealed record PolledCluster(ClusterView View, IReadOnlyList<LinkStatistics> Statistics)
{
    // How long it took to read them. Null if nothing was read yet.
    public TimeSpan? Duration { get; init; }

    // Explains why this node is quorate or not. Null if the monitor, which asks more often, already has a different
    // state.
    public QuorumExplanation? Explain(QuorumSnapshot snapshot) =>
        snapshot.State != QuorumState.Unknown && View.Quorate == snapshot.IsQuorate ? View.Explain() : null;

    // Null if they were not read.
    public LinkStatistics? StatisticsOf(ClusterLink link) =>
        Statistics.FirstOrDefault(known => known.Node == link.Node.Id && known.Link == link.Link.Number);
}
