using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorum.Managed.Gateway;

// The gateway's own loop: follows the monitors and the poller, and gives each change to the log, the readers of events
// and the service manager. The loop runs once a second, or more often if the service manager wants it, which shows that
// the gateway is alive.
internal sealed class NodeWatch(
    Monitors monitors,
    Leaders leaders,
    LeaderGroups groups,
    ClusterPoller poller,
    PacemakerPoller pacemaker,
    NodeLabels names,
    ChangeHistory history,
    GatewayStatus status,
    ServiceManager manager,
    StateLog log,
    SourceLog sources) : BackgroundService
{
    private static readonly TimeSpan LongestTick = TimeSpan.FromSeconds(1);
    // Measurements change without an event, so the status is sent again after this time.
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestBeat = TimeSpan.FromSeconds(10);

    private readonly WakeUp _wake = new();
    private readonly Lock _publishing = new();
    private readonly ConcurrentQueue<QuorumSnapshot> _unrecorded = new();
    private long _recordedVersion;
    private StatusEvent _status = new(0, []);
    private volatile Stopwatch _sinceBeat = Stopwatch.StartNew();

    public StatusEvent LatestStatus => Volatile.Read(ref _status);

    // Whether the loop is still running. This does not depend on quorum.
    public bool IsAlive => _sinceBeat.Elapsed < LongestBeat;

    // Call this before the server stops. Otherwise the server would wait for the readers of events.
    public void EndEvents() => Publish(static last => new StatusEvent(last.Number, last.Bytes, IsLast: true));

    public override void Dispose()
    {
        monitors.Ready.Changed -= OnReadyChanged;
        monitors.Alone.Changed -= OnChanged;
        foreach (ILeaderElection election in leaders.Elections)
        {
            election.Changed -= OnChanged;
        }

        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        monitors.Ready.Changed += OnReadyChanged;
        monitors.Alone.Changed += OnChanged;
        foreach (ILeaderElection election in leaders.Elections)
        {
            election.Changed += OnChanged;
        }

        try
        {
            // All of these tasks run until the host stops. If one fails, the gateway ends.
            await TaskGroup.RunAsync(
                stoppingToken,
                stop => poller.RunAsync(_wake.Set, stop),
                stop => groups.RunAsync(_wake.Set, stop),
                pacemaker.RunAsync,
                LoopAsync);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping.
        }
        finally
        {
            EndEvents();
        }
    }

    private async Task LoopAsync(CancellationToken stoppingToken)
    {
        TimeSpan tick = manager.WatchdogInterval < LongestTick ? manager.WatchdogInterval.Value : LongestTick;
        string outline = "";
        Stopwatch? sinceStatus = null;
        while (true)
        {
            _sinceBeat = Stopwatch.StartNew();
            QuorumSnapshot snapshot = monitors.Ready.Current;
            QuorumSnapshot alone = monitors.Alone.Current;
            if (RecordChanges(snapshot))
            {
                // Send the status again, because it has the list of changes.
                sinceStatus = null;
                poller.Wake();
            }

            names.Learn(poller.Latest.View);
            manager.Show(snapshot);
            log.Write(snapshot, alone, poller.Latest.View);
            sources.Write(snapshot);
            string now = status.Outline(snapshot, alone);
            if (!string.Equals(now, outline, StringComparison.Ordinal)
                || sinceStatus is null || sinceStatus.Elapsed >= RefreshInterval)
            {
                outline = now;
                sinceStatus = Stopwatch.StartNew();
                byte[] json = status.Json();
                Publish(last => new StatusEvent(last.Number + 1, StatusEvent.Message("status", last.Number + 1, json)));
            }

            manager.ShowLife();
            await _wake.WaitAsync(tick, stoppingToken);
        }
    }

    // Returns whether the history has grown. It is written from the events, because the loop can miss a short state,
    // such as Unknown after a pause of the gateway. Only the first state may have had no event for this class.
    private bool RecordChanges(QuorumSnapshot current)
    {
        bool hasGrown = false;
        while (_unrecorded.TryDequeue(out QuorumSnapshot? snapshot))
        {
            hasGrown |= Record(snapshot);
        }

        return hasGrown || (history.Changes.Count == 0 && Record(current));
    }

    private bool Record(QuorumSnapshot snapshot)
    {
        if (snapshot.Version < _recordedVersion)
        {
            return false;
        }

        _recordedVersion = snapshot.Version;
        DateTimeOffset time = history.Changes is [var last, ..] && last.State == snapshot.State
            ? DateTimeOffset.UtcNow
            : Change.StartOfState(snapshot, monitors.MaxStaleness);
        return history.Add(Change.Of(snapshot, time), monitors.SinceStart);
    }

    // Nothing is published after the last event.
    private void Publish(Func<StatusEvent, StatusEvent> next)
    {
        lock (_publishing)
        {
            StatusEvent last = _status;
            if (!last.IsLast)
            {
                Volatile.Write(ref _status, next(last));
                last.Next.SetResult();
            }
        }
    }

    private void OnReadyChanged(object? sender, QuorumSnapshot snapshot)
    {
        _unrecorded.Enqueue(snapshot);
        _wake.Set();
    }

    private void OnChanged(object? sender, object? change) => _wake.Set();
}
