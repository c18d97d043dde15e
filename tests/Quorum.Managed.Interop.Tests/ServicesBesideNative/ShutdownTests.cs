using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.ServicesBesideNative;

/// <summary>A real corosync asks whether it may stop, because of corosync-cfgtool -H.</summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
public sealed class ShutdownTests(ClusterIpc ipc) : CorosyncFixture
{
    private const string NoStop = "corosync 3.1.2 never answers a stop of tracking.";

    private CorosyncCluster _cluster = null!;

    private CorosyncNode Node => _cluster.Node(1);

    [SetUp]
    public async Task StartCluster() => _cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc });

    [TearDown]
    public async Task StopCluster()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Allowing_a_shutdown_stops_corosync()
    {
        await using CfgConnection cfg = await TrackAsync();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        Assert.That(await QuestionAsync(cfg), Is.EqualTo(new ShutdownRequested(CfgShutdownFlags.Request)));
        try
        {
            await cfg.ReplyToShutdownAsync(allow: true);
        }
        catch (QuorumConnectionClosedException)
        {
            // The daemon may be gone before its answer is read.
        }

        Assert.That((await asking.WaitAsync(Patience)).Error, Is.Empty);
        Assert.That(
            () => cfg.Dispatch(DispatchFlags.Blocking), Throws.InstanceOf<QuorumConnectionClosedException>());
    }

    [Test]
    public async Task No_keeps_corosync_running_and_each_question_is_asked_again()
    {
        await using CfgConnection cfg = await TrackAsync();
        for (int round = 0; round < 2; round++)
        {
            await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
            await QuestionAsync(cfg);
            cfg.ReplyToShutdown(allow: false);
            await AssertRefusedAsync(asking);
        }

        Assert.That(cfg.GetLocalNodeId(), Is.EqualTo(new NodeId(1)));
        Assert.That(() => cfg.ReplyToShutdown(allow: true), Throws.InvalidOperationException);
    }

    [Test]
    public async Task Reply_after_the_time_for_it_is_refused_and_corosync_runs_on()
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "200");
        await using CfgConnection cfg = await TrackAsync();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        await QuestionAsync(cfg);
        await AssertRefusedAsync(asking);

        QuorumRefusedException error =
            (await Assert.CatchAsync<QuorumRefusedException>(async () => await cfg.ReplyToShutdownAsync(allow: true)))!;
        Assert.That(error.Error, Is.EqualTo(CorosyncError.Access));
        Assert.That(cfg.GetLocalNodeId(), Is.EqualTo(new NodeId(1)));
    }

    [Test]
    public async Task Stop_of_tracking_counts_as_yes()
    {
        await using CfgConnection cfg = await TrackAsync();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        await QuestionAsync(cfg);
        cfg.Dispose();
        Assert.That((await asking.WaitAsync(Patience)).Error, Is.Empty);
    }

    [Test]
    [NotWith(Surroundings.Bullseye, NoStop)]
    public Task Yes_after_a_stop_of_tracking_does_not_overrule_another_client([Values] bool readsFirst) =>
        AssertOtherClientDecidesAsync(async cfg =>
        {
            if (readsFirst)
            {
                await QuestionAsync(cfg);
            }

            cfg.TrackStop();
            if (!readsFirst)
            {
                await QuestionAsync(cfg);
            }

            cfg.ReplyToShutdown(allow: true);
        });

    [Test]
    [NotWith(Surroundings.Bullseye, NoStop)]
    public Task Yes_behind_a_cancelled_stop_of_tracking_does_not_overrule_another_client([Values] bool wasSent) =>
        AssertOtherClientDecidesAsync(async cfg =>
        {
            await QuestionAsync(cfg);
            using CancellationTokenSource stop = new();
            await _cluster.PauseAsync(1);
            Task stopping = cfg.TrackStopAsync(wasSent ? stop.Token : new(canceled: true)).AsTask();
            await stop.CancelAsync();
            await Assert.CatchAsync<OperationCanceledException>(() => stopping);
            Task reply = cfg.ReplyToShutdownAsync(allow: true).AsTask();
            await _cluster.ContinueAsync(1);
            await reply;
        });

    [Test]
    [NotWith(Surroundings.Bullseye, NoStop)]
    public Task Cancelled_yes_that_a_stop_of_tracking_has_passed_does_not_overrule_another_client() =>
        AssertOtherClientDecidesAsync(async cfg =>
        {
            await QuestionAsync(cfg);
            using CancellationTokenSource stop = new();
            await _cluster.PauseAsync(1);
            Task ahead = cfg.GetLocalNodeIdAsync().AsTask();
            Task reply = cfg.ReplyToShutdownAsync(allow: true, stop.Token).AsTask();
            Task stopping = cfg.TrackStopAsync().AsTask();
            await stop.CancelAsync();
            await Assert.CatchAsync<OperationCanceledException>(() => reply);
            await _cluster.ContinueAsync(1);
            await Task.WhenAll(ahead, stopping);
        });

    // corosync asks a client again that starts tracking while the question is open.
    [Test]
    [NotWith(Surroundings.Bullseye, NoStop)]
    public Task Yes_behind_a_restart_of_tracking_is_refused_and_the_new_question_gets_the_reply() =>
        AssertOtherClientDecidesAsync(async cfg =>
        {
            await QuestionAsync(cfg);
            await _cluster.PauseAsync(1);
            Task restart = Task.WhenAll(cfg.TrackStopAsync().AsTask(), cfg.TrackStartAsync().AsTask());
            Task reply = cfg.ReplyToShutdownAsync(allow: true).AsTask();
            await _cluster.ContinueAsync(1);
            await restart;
            QuorumRefusedException error = (await Assert.CatchAsync<QuorumRefusedException>(() => reply))!;
            Assert.That(error.Error, Is.EqualTo(CorosyncError.Access));

            await QuestionAsync(cfg);
            cfg.ReplyToShutdown(allow: true);
        });

    private static async Task<ShutdownRequested> QuestionAsync(CfgConnection cfg)
    {
        using CancellationTokenSource limit = new(Patience);
        await foreach (ShutdownRequested question in cfg.ReadNotificationsAsync(limit.Token))
        {
            return question;
        }

        throw new InvalidOperationException("The questions ended.");
    }

    // CS_ERR_BUSY. The tool exits with 0 all the same.
    private static async Task AssertRefusedAsync(NodeProcess asking) =>
        Assert.That((await asking.WaitAsync(Patience)).Error, Does.Contain("error = 10"));

    // Two clients are asked. After the first one has acted, the second one says no.
    private async Task AssertOtherClientDecidesAsync(Func<CfgConnection, Task> act)
    {
        await Node.RunAsync("corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "600000");
        await using CfgConnection first = await TrackAsync();
        await using CfgConnection second = await TrackAsync();
        await using NodeProcess asking = Node.Start("corosync-cfgtool", "-H");
        await QuestionAsync(second);
        await act(first);

        // Whatever the first client's calls have left to do comes before this request.
        _ = first.GetLocalNodeId();
        second.ReplyToShutdown(allow: false);
        await AssertRefusedAsync(asking);
    }

    private async Task<CfgConnection> TrackAsync()
    {
        CfgConnection cfg = Node.Network.Run(() => CfgConnection.Connect(PatientOptions.Local));
        await cfg.TrackStartAsync();
        return cfg;
    }
}
