using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class LeaderBoardTests : SimulatorFixture
{
    [Test]
    public async Task Leader_whose_process_has_ended_is_forgotten()
    {
        await using LeaderElection observer = await ObserveAsync();
        CpgConnection leader = await JoinAsync(2, ElectionGroups.Board(Name));
        await leader.SendAsync(Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null)));
        await Wait.UntilAsync(() => observer.Leader is not null, "the leader");
        await leader.DisposeAsync();
        await Wait.UntilAsync(() => observer.Leader is null, "the end of the leader");
    }

    [Test]
    public async Task Disposed_election_names_no_leader_and_says_so_last()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), CmapValue.Of("version=1 token=7 since=1"));
        await using LeaderElection observer = new(Name, OptionsAt(1), Time);
        LeaderInfo? last = null;
        observer.Changed += (_, leader) => Volatile.Write(ref last, leader);
        observer.Start();
        await Wait.UntilAsync(() => Volatile.Read(ref last) is not null, "the leader");

        await observer.DisposeAsync();

        Assert.That(observer.Leader, Is.Null);
        await Wait.UntilAsync(() => Volatile.Read(ref last) is null, "the last event");
    }

    // After a heal, the leader's notice comes later than the new ring.
    [Test]
    public async Task Silence_counts_only_after_a_second_in_the_same_ring()
    {
        await using LeaderElection observer = await ObserveAsync();
        Nodes.Cluster.Partition([1]);
        ulong cut = Nodes.Cluster.View(1).RingId.Sequence;
        await PassUntilAsync(() => observer.HasListenedTo(cut), "a second alone");

        Nodes.Cluster.Heal();
        ulong healed = Nodes.Cluster.View(1).RingId.Sequence;
        await Wait.UntilAsync(() => !observer.HasListenedTo(cut), "the new ring");

        Assert.That(observer.HasListenedTo(healed), Is.False);
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.That(observer.HasListenedTo(healed), Is.True);
    }

    [Test]
    public async Task Chosen_node_is_idle_only_while_each_process_there_says_so()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), CmapValue.Of("version=1 token=7 since=1"));
        await using LeaderElection observer = await ObserveAsync();
        await Wait.UntilAsync(() => observer.IsLeaderIdle, "the idle node");

        await using CpgConnection other = await JoinAsync(1, ElectionGroups.Board(Name));
        await other.SendAsync("source=Pacemaker\ntoken=7\nsince=1000\n\n"u8.ToArray());
        await Wait.UntilAsync(() => !observer.IsLeaderIdle, "the term of the other process");

        await other.SendAsync("source=Pacemaker\ntoken=7\nsince=1000\nidle=yes\n\n"u8.ToArray());
        await Wait.UntilAsync(() => observer.IsLeaderIdle, "the end of its term");
    }

    [Test]
    public async Task Leader_gets_its_name_when_a_reload_adds_its_node()
    {
        Nodes[1].SetKey("nodelist.node.1.nodeid", CmapValue.Of(9u));
        await using LeaderElection observer = await ObserveAsync();
        await using CpgConnection leader = await JoinAsync(2, ElectionGroups.Board(Name));
        await leader.SendAsync(Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null)));
        await Wait.UntilAsync(() => observer.Leader is { NodeName: null }, "the leader");

        Nodes[1].SetKey("nodelist.node.3.name", CmapValue.Of("added"));
        Nodes[1].SetKey("nodelist.node.3.nodeid", CmapValue.Of(2u));
        await Wait.UntilAsync(() => observer.Leader?.NodeName == "added", "the name");
    }

    // The change comes between an answer of cmap and its use: at each answer of the first two readings in turn.
    [TestCase(true)]
    [TestCase(false)]
    [Category(Lane.Slow)]
    public async Task Change_during_a_reading_is_not_missed(bool isOfName)
    {
        const string NameKey = "nodelist.node.0.name";
        string key = ElectionGroups.NamedByPacemaker(Name);
        int last = int.MaxValue;
        for (int strike = 1; strike <= last; strike++)
        {
            int answers = 0;
            Nodes[1].SetKey(NameKey, null);
            Nodes[1].SetKey(key, CmapValue.Of("version=1 token=7 since=1"));
            await Wait.UntilAsync(() => ConnectionsTo("cmap") + ConnectionsTo("cpg") == 0, "the last round's end");
            Refuses = (service, id) =>
            {
                if (service == "cmap" && id == CmapGetRequest.ResponseId && ++answers == strike)
                {
                    Nodes[1].SetKey(
                        isOfName ? NameKey : key, CmapValue.Of(isOfName ? "new" : "version=1 token=8 since=0"));
                }

                return null;
            };
            await using LeaderElection observer = new(Name, new() { Connection = At(1) }, Time);
            observer.Start();
            await Wait.UntilAsync(() => observer.Leader is not null, "the first reading");
            if (answers < strike)
            {
                last = 2 * answers;
                Nodes[1].SetKey("nodelist.node.2.name", CmapValue.Of($"round{strike}"));
            }

            await Wait.UntilAsync(
                () => isOfName
                    ? observer.Leader?.NodeName == "new"
                    : observer.Leader?.Since == DateTimeOffset.UnixEpoch,
                $"the change at answer {strike}");
        }
    }

    [Test]
    public async Task Key_that_cannot_be_read_names_nobody_until_it_is_read_again_after_a_pause()
    {
        string key = ElectionGroups.NamedByPacemaker(Name);
        Nodes[1].SetKey(key, CmapValue.Of("version=1 token=7 since=1"));
        await using LeaderElection observer = await ObserveAsync();
        await Wait.UntilAsync(() => observer.Leader is not null, "the leader");

        Refuses = static (service, _) => service == "cmap" ? CorosyncError.Access : null;
        Nodes[1].SetKey(key, CmapValue.Of("version=1 token=8 since=2"));
        await TimerAsync(1);
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
        await using CpgConnection newcomer = await JoinAsync(2, ElectionGroups.Board(Name));
        await Wait.UntilAsync(() => observer.Leader is null, "the end of the old notice");

        Refuses = null;
        await PassUntilAsync(() => observer.Leader?.Since == DateTimeOffset.FromUnixTimeSeconds(2), "the new key");
    }

    [Test]
    public async Task List_of_leaders_that_is_cancelled_throws()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));

        // It is cancelled when it joins the election's board. On a busy machine it can have ended by then.
        bool isCancelled = false;
        for (int round = 0; round < 100 && !isCancelled; round++)
        {
            TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Refuses = (service, id) =>
            {
                _ = (service, id) == ("cpg", CpgJoinRequest.ResponseId) && joined.TrySetResult();
                return null;
            };
            using CancellationTokenSource stop = new();
            Task listing = LeaderElection.GetLeadersAsync(At(1), stop.Token);
            await Wait.ForAsync(Task.WhenAny(listing, joined.Task));
            await stop.CancelAsync();
            isCancelled = (await Wait.ForAsync(Task.WhenAny(listing))).IsCanceled;
        }

        Assert.That(isCancelled);
    }

    [Test]
    public async Task List_of_leaders_throws_if_an_election_cannot_be_joined()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Refuses = static (service, id) =>
            (service, id) == ("cpg", CpgJoinRequest.ResponseId) ? CorosyncError.Access : null;
        await Assert.CatchAsync<QuorumException>(() => Wait.ForAsync(LeaderElection.GetLeadersAsync(At(1))));
    }

    [Test]
    public async Task List_of_leaders_throws_if_corosync_delivers_nothing()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Drops = static (service, _) => service == "cpg";
        CorosyncConnectionOptions options = (CorosyncConnectionOptions)At(1) with
        {
            RequestTimeout = TimeSpan.FromSeconds(1),
        };
        await Assert.CatchAsync<QuorumException>(() => Wait.ForAsync(LeaderElection.GetLeadersAsync(options)));
    }

    // On a busy machine a request can time out first.
    [Test]
    public async Task List_of_leaders_waits_a_second_for_messages_even_with_a_shorter_request_timeout()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Drops = static (service, _) => service == "cpg";
        CorosyncConnectionOptions options = (CorosyncConnectionOptions)At(1) with
        {
            RequestTimeout = TimeSpan.FromSeconds(0.5),
        };
        QuorumException error =
            (await Assert.CatchAsync<QuorumException>(() => Wait.ForAsync(LeaderElection.GetLeadersAsync(options))))!;
        Assert.That(error.Message, Does.Contain("no message for 1 s").Or.Contain(" within "));
    }

    [Test]
    public async Task List_of_leaders_has_the_value_of_the_leader_that_Pacemaker_has_chosen_on_this_node()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), CmapValue.Of("version=1 token=7 since=1"));
        await using CpgConnection leader = await JoinAsync(1, ElectionGroups.Board(Name));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> answer = list.AskAsync([Name], default);
        await Wait.ForAsync(Task.WhenAny(answer, TimerAsync(1)));

        await leader.SendAsync(Notice.ToBytes(new(LeaderSource.Pacemaker, 7, DateTimeOffset.UnixEpoch, "10.0.0.1")));

        Assert.That((await Wait.ForAsync(answer))[Name]?.Value, Is.EqualTo("10.0.0.1"));
    }

    // The clock of this test does not advance.
    [Test]
    public async Task List_of_leaders_names_the_node_that_Pacemaker_has_chosen_at_once_if_no_program_runs()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), CmapValue.Of("version=1 token=7 since=1"));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);

        Assert.That((await Wait.ForAsync(list.AskAsync([Name], default)))[Name]?.IsThisNode, Is.True);
    }

    // After a stall of another node, the list's own message comes back before the leader can answer the join.
    [Test]
    public async Task List_of_leaders_names_a_leader_that_answers_only_after_a_stall_of_the_ring()
    {
        await using CpgConnection leader = await JoinAsync(2, ElectionGroups.Board(Name));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> answer = list.AskAsync([Name], default);
        await TimerAsync(0.1);
        Time.Advance(TimeSpan.FromSeconds(3));
        await Wait.ForAsync(leader.ReadNotificationsAsync().AnyAsync(static one => one is CpgMessage).AsTask());
        await Wait.ForAsync(Task.WhenAny(answer, TimerAsync(1)));

        await leader.SendAsync(Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null)));

        Assert.That((await Wait.ForAsync(answer))[Name], Is.Not.Null);
    }

    [Test]
    public async Task List_of_leaders_waits_for_as_long_as_other_leaders_keep_answering()
    {
        byte[] notice = Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null));
        await using CpgConnection slow = await JoinAsync(2, ElectionGroups.Board("slow"));
        await using CpgConnection quick = await JoinAsync(2, ElectionGroups.Board("quick"));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> slowAnswer = list.AskAsync(["slow"], default);
        await TimerAsync(0.1);
        Time.Advance(TimeSpan.FromSeconds(0.1));
        await TimerAsync(1);
        Time.Advance(TimeSpan.FromSeconds(0.5));

        Task quickAnswer = list.AskAsync(["quick"], default);
        await Wait.UntilAsync(() => quick.GetMembers(ElectionGroups.Board("quick")).Count == 2, "the join");
        await quick.SendAsync(notice);
        await Wait.ForAsync(quickAnswer);
        Time.Advance(TimeSpan.FromSeconds(0.75));
        await Wait.ForAsync(Task.WhenAny(slowAnswer, TimerAsync(0.25)));

        await slow.SendAsync(notice);
        Assert.That((await Wait.ForAsync(slowAnswer))["slow"], Is.Not.Null);
    }

    [Test]
    public async Task Join_that_takes_longer_than_a_request_may_is_reported_and_goes_on()
    {
        TaskCompletionSource<Exception?> reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CpgConnection group = await CpgConnection.ConnectAsync(At(1));
        IDisposable hang = Nodes[1].Inject(SimulatorFault.Hang());
        Task joining = ConnectorAt(1).JoinAsync(group, Name, reported.SetResult, CancellationToken.None);
        Time.Advance(((CorosyncConnectionOptions)At(1)).RequestTimeout);
        Assert.That((await Wait.ForAsync(reported.Task))?.Message, Does.Contain($"into the group {Name} yet"));

        hang.Dispose();
        await Wait.ForAsync(joining);
    }

    [Test]
    public async Task Join_that_is_refused_fails_after_a_pause()
    {
        Refuses = static (_, id) => id == CpgJoinRequest.ResponseId ? CorosyncError.Access : null;
        Task<CpgConnection> joining = ConnectorAt(1).JoinAsync(Name, static _ => { }, CancellationToken.None);
        await TimerAsync(0.25);
        await Assert.CatchAsync<QuorumException>(() => PassUntilAsync(joining, "the error"));
    }

    [Test]
    public async Task Key_is_followed_again_only_after_a_pause()
    {
        string key = ElectionGroups.NamedByPacemaker(Name);
        Nodes[1].SetKey(key, CmapValue.Of("version=1 token=7 since=1"));
        await using LeaderElection observer = await ObserveAsync();
        await Wait.UntilAsync(() => observer.Leader is not null, "the leader");

        int answers = 0;
        Refuses = (service, _) => service == "cmap" && ++answers == 1 ? CorosyncError.Access : null;
        Nodes[1].SetKey(key, CmapValue.Of("version=1 token=8 since=2"));
        await TimerAsync(1);
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
    }

    private async Task<LeaderElection> ObserveAsync()
    {
        await using CpgConnection witness = await CpgConnection.ConnectAsync(At(3));
        LeaderElection observer = new(Name, new() { Connection = At(1) }, Time);
        observer.Start();
        await Wait.UntilAsync(() => witness.GetMembers(ElectionGroups.Board(Name)).Count > 0, "the observer");
        return observer;
    }
}
