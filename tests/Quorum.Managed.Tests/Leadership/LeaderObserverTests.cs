using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

[Category(Lane.Slow)]
public sealed class LeaderObserverTests
{
    private SimulatorGroup _nodes = null!;
    private string _name = null!;

    [SetUp]
    public void Start()
    {
        _nodes = SimulatorGroup.Start(3);
        _name = "test-" + Guid.NewGuid().ToString("N");
    }

    [TearDown]
    public async Task End()
    {
        await _nodes.DisposeAsync();
        File.Delete("/dev/shm/quorum_managed.election." + _name);
    }

    [Test]
    public async Task A_handler_that_blocks_does_not_hold_up_Leader()
    {
        await using LeaderElection observer = new(_name, OptionsFor(2, LeaderSource.Election));
        using ManualResetEventSlim goOn = new();
        observer.Changed += (_, _) => goOn.Wait();
        observer.Start();
        try
        {
            await using LeaderElection leader = new(_name, OptionsFor(1, LeaderSource.Election));
            await Wait.ForAsync(leader.RunWhileLeaderAsync(
                (_, _) => Wait.UntilAsync(() => observer.Leader is not null, "the leader")));
            await Wait.UntilAsync(() => observer.Leader is null, "the end of the leader");
        }
        finally
        {
            goOn.Set();
        }
    }

    [Test]
    public async Task An_observer_that_loses_its_corosync_names_no_leader()
    {
        await using LeaderElection observer = new(_name, OptionsFor(2, LeaderSource.Pacemaker));
        _nodes[2].SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        observer.Start();
        await Wait.UntilAsync(() => observer.Leader is not null, "the leader");
        _nodes.Cluster.Kill(2);
        await Wait.UntilAsync(() => observer.Leader is null, "the end of what it knew");
    }

    [Test]
    public async Task An_election_can_be_disposed_in_a_handler()
    {
        LeaderElection observer = new(_name, OptionsFor(2, LeaderSource.Election));
        TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        observer.Changed += (_, _) =>
        {
            observer.DisposeAsync().AsTask().Wait();
            disposed.TrySetResult();
        };
        observer.Start();
        await using LeaderElection leader = new(_name, OptionsFor(1, LeaderSource.Election));
        await Wait.ForAsync(leader.RunWhileLeaderAsync((_, _) => Wait.ForAsync(disposed.Task, "the handler's end")));
    }

    // The program starts before Pacemaker on a node that boots, and Pacemaker may name another node.
    [Test]
    public async Task A_Pacemaker_that_starts_after_the_program_is_no_error()
    {
        await using LeaderElection standby = new(_name, OptionsFor(1, LeaderSource.Pacemaker));
        using CancellationTokenSource stop = new();
        Task run = standby.RunWhileLeaderAsync((_, _) => Task.CompletedTask, cancellationToken: stop.Token);
        await Wait.UntilAsync(() => standby.Error is not null, "the error that Pacemaker is missing");
        await using CpgConnection pacemaker =
            await CpgConnection.ConnectAsync(PatientOptions.At(OptionsFor(3, default).Connection.Endpoint));
        await pacemaker.JoinAsync("crmd\0");
        await Wait.UntilAsync(() => standby.Error is null, "the end of the error");
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => run);
    }

    // The resource agent removes the key when Pacemaker moves the resource to another node.
    [Test]
    public async Task Error_about_a_key_of_Pacemaker_ends_with_the_key()
    {
        string key = "quorum_managed.leader." + _name;
        QuorumSimulator node = _nodes.Simulators.First();
        await using CpgConnection pacemaker =
            await CpgConnection.ConnectAsync(PatientOptions.At(OptionsFor(1, default).Connection.Endpoint));
        await pacemaker.JoinAsync("crmd\0");
        node.SetKey(key, CmapValue.Of("unreadable"));
        await using LeaderElection standby = new(_name, OptionsFor(1, LeaderSource.Pacemaker));
        using CancellationTokenSource stop = new();
        Task run = standby.RunWhileLeaderAsync((_, _) => Task.CompletedTask, cancellationToken: stop.Token);
        await Wait.UntilAsync(() => standby.Error is InvalidOperationException, "the error about the key");

        node.SetKey(key, null);

        await Wait.UntilAsync(() => standby.Error is null, "the end of the error");
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => run);
    }

    [Test]
    public async Task List_has_elections_without_a_leader_and_those_that_only_Pacemaker_knows()
    {
        CorosyncConnectionOptions connection = PatientOptions.At(OptionsFor(1, default).Connection.Endpoint);
        _nodes.Simulators.First().SetKey("quorum_managed.leader.named", CmapValue.Of("unreadable"));
        await using CpgConnection candidate = await CpgConnection.ConnectAsync(
            PatientOptions.At(OptionsFor(2, default).Connection.Endpoint));
        await candidate.JoinAsync("quorum_managed.election.elected");

        IReadOnlyDictionary<string, LeaderInfo?> leaders =
            await Wait.ForAsync(LeaderElection.GetLeadersAsync(connection));

        Assert.That(leaders.Keys, Is.EqualTo(new[] { "elected", "named" }));
        Assert.That(leaders.Values, Has.All.Null);
    }

    [Test]
    public async Task Election_without_a_lease_advises_no_option_that_only_a_monitor_has()
    {
        await using SimulatorGroup hasty =
            SimulatorGroup.Start(new SimulatedCluster(3), new() { TokenTimeout = TimeSpan.FromMilliseconds(100) });
        await using LeaderElection election = new(_name, new() { Connection = PatientOptions.At(hasty[1].Endpoint) });
        using CancellationTokenSource stop = new();
        Task run = election.RunWhileLeaderAsync((_, _) => Task.CompletedTask, cancellationToken: stop.Token);
        string? text = null;
        await Wait.UntilAsync(
            () => (text = election.Error?.Message)?.Contains("totem.consensus", StringComparison.Ordinal) == true,
            "the error about the lease");

        Assert.That(text, Does.EndWith("Set a longer totem.consensus."));
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => run);
    }

    [Test]
    public async Task Notice_that_corosync_did_not_take_in_time_is_sent_later()
    {
        QuorumSimulator node = _nodes.Simulators.First();
        node.SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        SuspendableTimeProvider time = new();
        TimeSpan second = TimeSpan.FromSeconds(1);
        LeaderElectionOptions options = OptionsFor(1, LeaderSource.Pacemaker);
        await using LeaderElection chosen =
            new(_name, options with { Connection = options.Connection with { RequestTimeout = second * 2 } }, time);
        await using LeaderElection observer = new(_name, OptionsFor(2, LeaderSource.Pacemaker));
        chosen.Start();
        await PassUntilAsync(() => chosen.Leader is not null, "the notice");

        using (node.Inject(SimulatorFault.FlowControl()))
        {
            observer.Start();
            await Wait.UntilAsync(() => time.IsArmed(second, second), "the pause after the failure");
        }

        await PassUntilAsync(() => observer.Leader is not null, "the notice for the new member");

        Task PassUntilAsync(Func<bool> condition, string what) => Wait.UntilAsync(
            () =>
            {
                time.Advance(second);
                return condition();
            },
            what);
    }

    // Fifty observers would answer each process that joins with fifty messages.
    [Test]
    public async Task Only_a_process_that_has_led_reports_that()
    {
        const string End = "\n";
        await using LeaderElection second = new(_name, OptionsFor(2, LeaderSource.Election));
        await using LeaderElection third = new(_name, OptionsFor(3, LeaderSource.Election));
        second.Start();
        third.Start();
        await using CpgConnection stranger =
            await CpgConnection.ConnectAsync(PatientOptions.At(OptionsFor(1, default).Connection.Endpoint));
        await Wait.ForAsync(Task.Run(async () =>
        {
            while ((await stranger.GetMembersAsync("quorum_managed.leaders." + _name)).Count < 2)
            {
            }
        }));
        await stranger.JoinAsync("quorum_managed.leaders." + _name);
        await using LeaderElection leader = new(_name, OptionsFor(1, LeaderSource.Election));
        await Wait.ForAsync(leader.RunWhileLeaderAsync(
            (_, _) => Wait.UntilAsync(() => third.Leader is not null, "the notice")));

        List<CpgMember> senders = [];
        bool hasLed = false;
        _ = await Wait.ForAsync(
            stranger.ReadNotificationsAsync(),
            one =>
            {
                if (one is not CpgMessage message)
                {
                    return false;
                }

                senders.Add(message.Sender);
                bool isEnd = Encoding.UTF8.GetString(message.Data.Span) == End;
                hasLed |= !isEnd;
                return hasLed && isEnd;
            },
            "the end of the leader");
        Assert.That(senders, Has.All.EqualTo(senders[^1]));
    }

    private LeaderElectionOptions OptionsFor(int node, LeaderSource source) => new()
    {
        Source = source,
        Connection = new() { Endpoint = QuorumEndpoint.Parse(_nodes.Simulators.ElementAt(node - 1).Endpoint) },
    };
}
