using System.Collections.Concurrent;
using System.Diagnostics;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a monitor reads from the services beside quorum, over real connections.
public sealed class MonitorReadingTests : SimulatorFixture
{
    [Test]
    public async Task Connection_to_cmap_that_is_made_after_the_disposal_is_closed()
    {
        TaskCompletionSource<CmapConnection> connected = new();
        DaemonRecords records = new(At(1), TimeSpan.FromMilliseconds(1), (_, _, _) => new(connected.Task));
        await Assert.ThrowsAsync<QuorumException>(() => records.ReadStallAsync(default).AsTask());
        records.Dispose();

        await using CmapConnection late = await CmapConnection.ConnectAsync(At(1));
        connected.SetResult(late);
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
    }

    // Only a list of keys would stay open at the daemon.
    [Test]
    public async Task Late_answer_costs_only_the_connection_for_the_votes(
        [Values("statistics", "timeouts", "votes")] string read)
    {
        CorosyncConnectionOptions options = At(1);
        await using CmapConnection cmap =
            await CmapConnection.ConnectAsync(options with { RequestTimeout = TimeSpan.FromMilliseconds(10) });
        using DaemonRecords records = new(options, Wait.Bound, (_, _, _) => new(cmap));
        using IDisposable hang = Nodes[1].Inject(SimulatorFault.Hang());
        await Assert.ThrowsAsync<QuorumException>(() => read == "statistics"
            ? records.ReadStallAsync(default).AsTask()
            : records.ReadConfigurationAsync(onlyTiming: read == "timeouts", default).AsTask());
        Assert.That(
            () => cmap.GetUInt64("totem.token"),
            read != "votes" ? Throws.InstanceOf<QuorumException>() : Throws.InstanceOf<ObjectDisposedException>());
    }

    // Without the success each next attempt would have to wait for a pause.
    [Test]
    public async Task Reading_that_succeeds_ends_the_error()
    {
        int attempts = 0;
        using DaemonRecords records = new(At(1), Wait.Bound, (options, map, token) => ++attempts == 1
            ? throw new QuorumConnectException(CorosyncError.TryAgain, Ipc.Errno.EAGAIN, Ipc.IpcStage.Connect, "No.")
            : CmapConnection.ConnectAsync(options, map, token));
        using CancellationTokenSource limit = new(Wait.Bound);
        while ((await Task.WhenAny(records.ReadStallAsync(default).AsTask())).Exception is { } error)
        {
            Assert.That(limit.IsCancellationRequested, Is.False, error.Message);
            _ = await Wait.BeforeAskingAgainAsync();
        }

        for (int again = 0; again < 5; again++)
        {
            records.Dispose();
            Assert.That(await records.ReadStallAsync(default), Is.Not.Null);
        }
    }

    [Test]
    public async Task Daemon_that_is_asked_with_model_V0_is_known_to_keep_a_record_of_stalls()
    {
        using MonitorIdentity identity = MonitorIdentity.Take(Name);
        QuorumConnectionOptions connection = At(1);
        QuorumMonitorOptions options = new()
        {
            MaxStaleness = Wait.Bound,
            Connection = connection with { Model = QuorumModel.V0 },
        };
        ConcurrentQueue<Activity> spans = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = static source => source.Name == QuorumTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await using IMonitorConnection monitor = await MonitorConnection.Connector()(options, identity, Time, default);
        Assert.That(await monitor.ReadStallAsync(default), Is.Not.Null);
        Assert.That(spans.Select(static span => span.GetTagItem("server.address")), Has.Member(Nodes[1].Endpoint));
    }

    [Test]
    public async Task Votes_are_not_read_between_a_node_list_and_its_quorum()
    {
        using CancellationTokenSource stop = new();
        ConcurrentQueue<ServiceReading> readings = [];
        Task running = new VotesFollower(new() { Connection = At(1) }, Time, readings.Enqueue).RunAsync(stop.Token);
        await PassUntilAsync(() => !readings.IsEmpty, "the first votes");
        RingId? ring = ((VotesReading)readings.First()).Ring;
        Assert.That(ring, Is.Not.Null);

        int answers = 0;
        Drops = static (service, id) => (service, id) == ("votequorum", VoteQuorumChangedEvent.Id);
        Nodes.Cluster.Leave(3);
        Refuses = (_, _) =>
        {
            answers++;
            return null;
        };
        await PassUntilAsync(() => answers > 2, "more questions");
        await stop.CancelAsync();
        await Wait.ForAsync(running);
        Assert.That(readings.Cast<VotesReading>().Select(static one => one.Ring), Has.All.EqualTo(ring));
    }

    [Test]
    public async Task Shorter_interval_of_a_lease_counts_at_once()
    {
        await using QuorumConnection daemon = await QuorumConnection.ConnectAsync(At(1));
        await using LeaseGroups.User user = new LeaseGroups().Use(daemon, At(1), Time);
        TimeSpan day = TimeSpan.FromDays(1);
        await Wait.UntilAsync(() => user.Follow(day).Proof is not null, "the first proof");
        await TimerAsync(day.TotalSeconds);
        _ = user.Follow(TimeSpan.FromSeconds(3));
        await TimerAsync(3);
    }

    [Test]
    public async Task Lease_group_that_is_joined_has_no_error_before_its_first_proof()
    {
        Refuses = static (service, _) => service == "cpg" ? CorosyncError.Access : null;
        await using QuorumConnection daemon = await QuorumConnection.ConnectAsync(At(1));
        await using LeaseGroups.User user = new LeaseGroups().Use(daemon, At(1), Time);
        TimeSpan day = TimeSpan.FromDays(1);
        await Wait.UntilAsync(() => user.Follow(day).Error is not null, "the error");

        (Refuses, Drops) = (null, static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id));
        await PassUntilAsync(() => user.Follow(day).Error is null, "the end of the error");
        Assert.That(user.Follow(day).Proof, Is.Null);
    }

    [Test]
    public async Task Stranger_in_the_group_of_a_lease_costs_no_connection_while_messages_come_back()
    {
        await using CpgConnection own = await JoinAsync(1, Name);
        await using CpgConnection stranger = await JoinAsync(2, Name);
        PairSender sender = new(own, Time);
        TimeSpan interval = TimeSpan.FromSeconds(1);
        Moment first = await ProveAsync();
        Time.Advance(interval);
        Assert.That(await ProveAsync() - first, Is.EqualTo(interval));

        async Task<Moment> ProveAsync()
        {
            using CancellationTokenSource limit = new(Wait.Bound);
            RingProof? proof = null;
            while (proof is null)
            {
                proof = await sender.StepAsync(interval, new TaskCompletionSource().Task, limit.Token);
            }

            return proof.Value.Start;
        }
    }

    [Test]
    public async Task Shorter_interval_of_a_lease_ends_with_its_monitor()
    {
        await using QuorumConnection daemon = await QuorumConnection.ConnectAsync(At(1));
        LeaseGroups groups = new();
        await using LeaseGroups.User staying = groups.Use(daemon, At(1), Time);
        await using (LeaseGroups.User leaving = groups.Use(daemon, At(1), Time))
        {
            _ = leaving.Follow(TimeSpan.FromSeconds(3));
            await Wait.UntilAsync(() => staying.Follow(TimeSpan.FromDays(1)).Proof is not null, "the first proof");
            await TimerAsync(3);
        }

        await TimerAsync(TimeSpan.FromDays(1).TotalSeconds);
    }

    // Each attempt to connect doubles the pause after a failure, which begins with 0.1 s.
    [Test]
    public async Task Reading_that_succeeds_shortens_the_next_pause()
    {
        int attempts = 0;
        using DaemonRecords records = new(At(1), Wait.Bound, (options, map, token) => ++attempts == 10
            ? throw new QuorumConnectException(CorosyncError.TryAgain, Ipc.Errno.EAGAIN, Ipc.IpcStage.Connect, "No.")
            : CmapConnection.ConnectAsync(options, map, token));
        while ((await Task.WhenAny(records.ReadStallAsync(default).AsTask())).Exception is null)
        {
            records.Dispose();
        }

        Quiet.For(TimeSpan.FromSeconds(0.2));
        Assert.That(await records.ReadStallAsync(default), Is.Not.Null);
    }

    // The clock stands still.
    [Test]
    public async Task Votes_are_read_when_only_the_expected_votes_are_reported()
    {
        using CancellationTokenSource stop = new();
        ConcurrentQueue<ServiceReading> readings = [];
        Task running = new VotesFollower(new() { Connection = At(1) }, Time, readings.Enqueue).RunAsync(stop.Token);
        await Wait.UntilAsync(() => !readings.IsEmpty, "the first votes");

        Drops = static (service, id) => (service, id) == ("votequorum", VoteQuorumChangedEvent.Id);
        Nodes.Cluster.SetExpectedVotes(4);
        await Wait.UntilAsync(() => readings.Last() is VotesReading { Votes.Expected: 4 }, "the new votes");
        await stop.CancelAsync();
        await Wait.ForAsync(running);
    }

    [Test]
    public async Task Stranger_in_the_group_of_a_lease_is_remembered_when_a_later_message_is_lost()
    {
        await using CpgConnection own = await JoinAsync(1, Name);
        await using CpgConnection stranger = await JoinAsync(2, Name);
        PairSender sender = new(own, Time);
        TimeSpan interval = TimeSpan.FromSeconds(1);
        Task never = new TaskCompletionSource().Task;
        using CancellationTokenSource limit = new(Wait.Bound);
        RingProof? proof = null;
        while (proof is null)
        {
            proof = await sender.StepAsync(interval, never, limit.Token);
        }

        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        Time.Advance(interval);
        _ = await sender.StepAsync(interval, never, limit.Token);
        Time.Advance(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAsync<IOException>(() => sender.StepAsync(interval, never, limit.Token).AsTask());
    }

    [Test]
    public async Task Start_of_the_tracking_has_a_span_and_a_question_has_none()
    {
        ConcurrentQueue<string> spans = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = static source => source.Name == QuorumTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue(span.Tags.Any(tag => tag.Value == Name) ? span.DisplayName : ""),
        };
        ActivitySource.AddActivityListener(listener);
        using MonitorIdentity identity = MonitorIdentity.Take(Name);
        QuorumMonitorOptions options = new() { MaxStaleness = Wait.Bound, Connection = At(1) };
        await using IMonitorConnection monitor = await MonitorConnection.Connector()(options, identity, Time, default);
        await monitor.TrackStartAsync(default);
        _ = await monitor.GetQuorateAsync(default);
        Assert.That(spans, Has.One.Contains("trackstart").And.None.Contains("getquorate"));
    }

    // The third counter that is read is that of commits. A ring is formed right after it.
    [Test]
    public async Task Counter_of_commits_falls_back_on_that_of_rings_only_if_it_is_missing([Values] bool isMissing)
    {
        using DaemonRecords records = new(At(1), Wait.Bound);
        _ = await records.ReadTokenAsync(default);
        int answers = 0;
        Refuses = (_, _) =>
        {
            if (++answers == 3)
            {
                Nodes.Cluster.Leave(3);
            }

            return answers == 3 && isMissing ? CorosyncError.NotExist : null;
        };
        TotemTokenState read = (await records.ReadTokenAsync(default))!.Value;
        Assert.That(read.CommitEntered, Is.EqualTo(isMissing ? read.OperationalEntered : read.GatherEntered));
        Assert.That(read.OperationalEntered, Is.GreaterThan(read.GatherEntered));
    }
}
