using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.ServicesBesideNative;

/// <summary>
/// Calls that are slow, are cancelled or time out, and what a second client then finds in the real daemon.
/// </summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[NotWith(Surroundings.Bullseye, "Groups and lists of statistics need corosync 3.1.6.")]
public sealed class GivenUpCallTests(ClusterIpc ipc) : CorosyncFixture
{
    private static readonly CancellationToken Cancelled = new(canceled: true);

    private CorosyncCluster _cluster = null!;
    private CmapConnection _statistics = null!;
    private string[] _ownCounters = null!;

    private CorosyncNode Node => _cluster.Node(1);

    [SetUp]
    public async Task StartCluster()
    {
        _cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc });
        _statistics = Node.Network.Run(() => CmapConnection.Connect(PatientOptions.Local, CmapMap.Statistics));
        _ownCounters = [.. Counters()];
    }

    [TearDown]
    public async Task StopCluster()
    {
        _statistics?.Dispose();
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Daemon_survives_two_reloads_inside_each_kind_of_loop_over_keys()
    {
        const string Key = "nodelist.local_node_pos";
        using CmapConnection keys = ConnectKeys();
        await ReloadAtEachAsync(keys.ListKeys().Where(static key => key.Name is Key).ToAsyncEnumerable());
        await ReloadAtEachAsync(keys.List().Where(static pair => pair.Key is Key).ToAsyncEnumerable());
        await ReloadAtEachAsync(keys.ListKeysAsync().Where(static key => key.Name is Key));
        await ReloadAtEachAsync(keys.ListAsync().Where(static pair => pair.Key is Key));

        async Task ReloadAtEachAsync<T>(IAsyncEnumerable<T> items)
        {
            await foreach (T _ in items)
            {
                await Node.RunAsync("corosync-cfgtool", "-R");
                await Node.RunAsync("corosync-cfgtool", "-R");
            }

            Assert.That(keys.GetUInt64(Key), Is.Zero);
        }
    }

    [Test]
    public async Task Key_at_which_a_listing_was_cancelled_can_be_deleted()
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "test.key", "u32", "1");
        using CmapConnection keys = ConnectKeys();
        using CancellationTokenSource stop = new();
        await Assert.CatchAsync<OperationCanceledException>(
            async () => await keys.ListOnlyKeysAsync("test.", PauseAndCancel, stop.Token).ToListAsync());
        await _cluster.ContinueAsync(1);

        await Node.RunAsync("corosync-cmapctl", "-d", "test.key");
        using CmapConnection other = ConnectKeys();
        await Wait.UntilAsync(() => !other.TryGet("test.key", out _), "the deletion");

        bool PauseAndCancel(string key)
        {
            _cluster.PauseAsync(1).GetAwaiter().GetResult();
            stop.Cancel();
            return false;
        }
    }

    // An iterator that has not moved shows nowhere else than in the number of requests.
    [Test]
    public async Task Iterators_that_the_daemon_creates_too_late_are_ended()
    {
        using CmapConnection keys = ConnectKeys();
        using CpgConnection groups = Node.Network.Run(() => CpgConnection.Connect(PatientOptions.Local));
        long before = Count("requests");
        await CancelWhilePausedAsync(
            stop => Task.WhenAll(keys.ListKeysAsync("", stop).ToListAsync(stop).AsTask(), ListGroupsAsync(stop)));
        await WaitForRequestsAsync(before + 4);

        Task ListGroupsAsync(CancellationToken stop) => groups.GetGroupsAsync(stop).AsTask();
    }

    [Test]
    public async Task Cancelled_TrackAdd_leaves_no_tracker([Values] bool anotherCallWaits)
    {
        using CmapConnection keys = ConnectKeys();
        Task other = Task.CompletedTask;
        await CancelWhilePausedAsync(stop =>
        {
            Task adding = keys.TrackAddAsync("test.", cancellationToken: stop).AsTask();
            other = anotherCallWaits ? keys.GetAsync("totem.version", CancellationToken.None).AsTask() : other;
            return adding;
        });
        await other;
        await WaitForRequestsAsync(anotherCallWaits ? 3 : 2);
        Assert.That(await EventsOfChangedKeyAsync(), Is.Zero);

        keys.TrackAdd("test.");
        Assert.That(await EventsOfChangedKeyAsync(), Is.EqualTo(1));
    }

    [Test]
    public async Task Blocking_TrackAdd_that_times_out_leaves_no_tracker()
    {
        long? events = await GrowingLimit.RunAsync(TimeSpan.FromMilliseconds(200), TimeOutAsync, n => n is not null);
        Assert.That(events, Is.Zero);

        async Task<long?> TimeOutAsync(TimeSpan limit)
        {
            CorosyncConnectionOptions options = new() { ConnectTimeout = Wait.Bound, RequestTimeout = limit };
            using CmapConnection keys = Node.Network.Run(() => CmapConnection.Connect(options));
            await _cluster.PauseAsync(1);
            QuorumException error = Assert.Catch<QuorumException>(() => keys.TrackAdd("test."))!;

            // The daemon hangs for longer than another RequestTimeout.
            Assert.Catch<QuorumException>(() => keys.GetUInt64("totem.version"));
            await _cluster.ContinueAsync(1);
            if (error.Message.Contains("not sent", StringComparison.Ordinal))
            {
                return null;
            }

            await WaitForRequestsAsync(2);
            return await EventsOfChangedKeyAsync();
        }
    }

    [Test]
    public async Task Cancelled_TrackDelete_deletes_the_tracker_once([Values] bool wasSent)
    {
        using CmapConnection keys = ConnectKeys();
        ulong tracker = keys.TrackAdd("test.");
        await CancelWhilePausedAsync(stop => keys.TrackDeleteAsync(tracker, wasSent ? stop : Cancelled).AsTask());
        _ = keys.GetUInt64("totem.version");
        Assert.That(await EventsOfChangedKeyAsync(), Is.Zero);
        Assert.That(Count("requests"), Is.EqualTo(3));
    }

    [Test]
    public async Task Votes_are_tracked_only_after_a_start_that_has_returned()
    {
        using VoteQuorumConnection votes = Node.Network.Run(() => VoteQuorumConnection.Connect(PatientOptions.Local));
        await CancelWhilePausedAsync(StartAsync);
        Assert.That(StartsAgain(), "after a cancelled start");

        await CancelWhilePausedAsync(StartAsync);
        Assert.That(StartsAgain(), Is.False, "a cancelled start has ended an earlier one");

        await CancelWhilePausedAsync(_ => votes.TrackStopAsync(Cancelled).AsTask());
        Assert.That(StartsAgain(), "after a cancelled stop");

        Task StartAsync(CancellationToken stop) => votes.TrackStartAsync(TrackFlags.Changes, 0, stop).AsTask();

        bool StartsAgain()
        {
            try
            {
                votes.TrackStart(TrackFlags.Changes);
                return true;
            }
            catch (QuorumRefusedException e) when (e.Error == CorosyncError.Exist)
            {
                return false;
            }
        }
    }

    [Test]
    public async Task Cancelled_start_or_stop_of_tracking_prevents_no_shutdown([Values] bool stops)
    {
        using CfgConnection cfg = ConnectCfg();
        if (stops)
        {
            cfg.TrackStart();
        }

        await CancelWhilePausedAsync(
            stop => stops ? cfg.TrackStopAsync(Cancelled).AsTask() : cfg.TrackStartAsync(stop).AsTask());
        _ = cfg.GetLocalNodeId();
        Assert.That((await Node.RunAsync("corosync-cfgtool", "-H")).Error, Is.Empty);
    }

    [Test]
    public async Task Cancelled_start_of_tracking_does_not_end_the_start_behind_it()
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "200");
        using CfgConnection cfg = ConnectCfg();
        Task second = Task.CompletedTask;
        await CancelWhilePausedAsync(stop =>
        {
            Task first = cfg.TrackStartAsync(stop).AsTask();
            second = cfg.TrackStartAsync(CancellationToken.None).AsTask();
            return first;
        });
        await second;
        _ = cfg.GetLocalNodeId();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        Assert.That((await asking.WaitAsync(Patience)).Error, Does.Contain("error = 10"));
    }

    [Test]
    public async Task Cancelled_stop_of_tracking_ends_the_start_ahead_of_it()
    {
        using VoteQuorumConnection votes = Node.Network.Run(() => VoteQuorumConnection.Connect(PatientOptions.Local));
        Task start = Task.CompletedTask;
        await CancelWhilePausedAsync(stop =>
        {
            start = votes.TrackStartAsync(TrackFlags.Changes, 0, CancellationToken.None).AsTask();
            return votes.TrackStopAsync(stop).AsTask();
        });
        await start;
        Assert.That(Assert.Throws<QuorumRefusedException>(votes.TrackStop)!.Error, Is.EqualTo(CorosyncError.NotExist));
    }

    // The end of the connection would count as yes.
    [Test]
    public async Task Cancelled_no_to_a_shutdown_is_sent_once([Values] bool wasSent)
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "600000");
        using CfgConnection cfg = ConnectCfg();
        cfg.TrackStart();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        using CancellationTokenSource limit = new(Patience);
        cfg.Dispatch(DispatchFlags.One, limit.Token);

        await CancelWhilePausedAsync(stop => cfg.ReplyToShutdownAsync(false, wasSent ? stop : Cancelled).AsTask());
        _ = cfg.GetLocalNodeId();
        Assert.That(Count("requests"), Is.EqualTo(3));
        cfg.Dispose();
        Assert.That((await asking.WaitAsync(Patience)).Error, Does.Contain("error = 10"));
    }

    // A program may give the reply the token that has limited its attempt to finish its work.
    [Test]
    public async Task Yes_with_a_cancelled_token_stops_no_daemon_and_a_no_can_follow()
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "600000");
        using CfgConnection cfg = ConnectCfg();
        cfg.TrackStart();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        using CancellationTokenSource limit = new(Patience);
        cfg.Dispatch(DispatchFlags.One, limit.Token);

        await Assert.CatchAsync<OperationCanceledException>(
            async () => await cfg.ReplyToShutdownAsync(true, Cancelled));
        cfg.ReplyToShutdown(false);
        Assert.That((await asking.WaitAsync(Patience)).Error, Does.Contain("error = 10"));
    }

    private CmapConnection ConnectKeys() => Node.Network.Run(() => CmapConnection.Connect(PatientOptions.Local));

    private CfgConnection ConnectCfg() => Node.Network.Run(() => CfgConnection.Connect(PatientOptions.Local));

    // The call must end while the daemon still hangs.
    private async Task CancelWhilePausedAsync(Func<CancellationToken, Task> call)
    {
        using CancellationTokenSource stop = new();
        await _cluster.PauseAsync(1);
        Task waiting = call(stop.Token);
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => waiting.WaitAsync(Wait.Bound));
        await _cluster.ContinueAsync(1);
    }

    private Task WaitForRequestsAsync(long count) =>
        Wait.UntilAsync(() => Count("requests") >= count, "the request that cleans up");

    private async Task<long> EventsOfChangedKeyAsync()
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "test.key", "str", Guid.NewGuid().ToString());
        return Count("dispatched");
    }

    // The sum of the daemon's counters for the connections that the test has made.
    private long Count(string name) => Counters().Except(_ownCounters, StringComparer.Ordinal)
        .Where(key => key.EndsWith($".{name}", StringComparison.Ordinal))
        .Sum(key => (long)(_statistics.GetUInt64(key) ?? 0));

    private IEnumerable<string> Counters() => _statistics.ListKeys("stats.ipcs.service")
        .Select(static key => key.Name)
        .Where(static key => key.Contains($".{Environment.ProcessId}.", StringComparison.Ordinal));
}
