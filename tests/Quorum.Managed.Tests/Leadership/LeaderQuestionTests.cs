using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Whom a question for the leaders names, and what it costs corosync. It is asked on node 1.</summary>
public sealed class LeaderQuestionTests : SimulatorFixture
{
    private static readonly CmapValue Key = CmapValue.Of("version=1 token=9 since=1");

    private static readonly byte[] Elected =
        Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null));

    private static readonly byte[] Idle =
        Notice.ToBytes(new(LeaderSource.Pacemaker, 9, DateTimeOffset.UnixEpoch, null) { IsIdle = true });

    private string Board => ElectionGroups.Board(Name);

    [Test]
    public async Task Observer_names_the_elected_leader_beside_a_newer_choice_of_Pacemaker()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using LeaderElection observer = new(Name, OptionsAt(1), Time);
        observer.Start();
        await Wait.UntilAsync(() => observer.IsLeaderIdle, "Pacemaker's choice");
        await using CpgConnection leader = await JoinAsync(3, Board);

        await leader.SendAsync(Elected);

        await Wait.UntilAsync(() => observer.Leader?.NodeId.Value == 3, "the elected leader");
        Assert.That(observer.IsLeaderIdle, Is.False);
    }

    [Test]
    public async Task Question_names_an_elected_leader_that_answers_after_the_chosen_node([Values(1u, 2u)] uint chosen)
    {
        Nodes[chosen].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using CpgConnection candidate = await JoinAsync(3, ElectionGroups.Candidates(Name));
        await using CpgConnection leader = await JoinAsync(3, Board);
        await using CpgConnection observer = await JoinAsync(chosen, Board);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> asking = list.AskAsync([Name], default);
        await TimerAsync(chosen == 1 ? 1 : 0.1);
        await observer.SendAsync(Idle);
        await NextAsync(leader, Idle);

        await leader.SendAsync(Elected);

        Assert.That((await Wait.ForAsync(asking))[Name]?.NodeId.Value, Is.EqualTo(3));
    }

    [Test]
    public async Task Process_that_elects_gives_its_role_even_on_the_node_that_Pacemaker_has_chosen()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using CpgConnection asker = await JoinAsync(2, Board);
        await using LeaderElection election = new(Name, OptionsAt(1) with { Source = LeaderSource.Election }, Time);
        election.Start();
        await Wait.UntilAsync(() => asker.GetMembers(Board).Count == 2, "the process");

        await asker.SendAsync(Standing.Question.ToArray());

        CpgMessage first = await Wait.ForAsync(asker.ReadNotificationsAsync().OfType<CpgMessage>()
            .FirstAsync(static one => one.Sender.NodeId.Value == 1).AsTask());
        Assert.That(Standing.TryRead(first.Data.Span)?.Role, Is.EqualTo(ElectionRole.Observer));
    }

    [Test]
    public async Task Another_question_is_no_process_of_the_election()
    {
        CpgConnectionOptions options = At(2);
        await using CpgConnection visitor = await CpgConnection.ConnectAsync(options with { IsVisitor = true });
        await visitor.JoinAsync(Board);
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        list.AsksRoles = true;

        await PassUntilAsync(list.AskAsync([Name], default), "the answer");

        Assert.That(list.ProcessesOf(Name), Is.Empty);
    }

    [TestCase(true, null)]
    [TestCase(false, "its thread pool has no free thread, so it cannot begin to lead")]
    public async Task Candidate_that_waits_for_its_thread_pool_gets_two_seconds(bool isServed, string? reason)
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        await using CpgConnection standby = await JoinAsync(2, Board);
        list.AsksRoles = true;
        Task asking = list.AskAsync([Name], default);
        await NextAsync(standby, Standing.Question.ToArray());
        await standby.SendAsync("role=Busy\n\n"u8.ToArray());
        await Wait.ForAsync(Task.WhenAny(asking, TimerAsync(2)));
        Time.Advance(TimeSpan.FromSeconds(isServed ? 1.9 : 2));

        if (isServed)
        {
            await standby.SendAsync(new Standing(ElectionRole.Candidate).ToBytes());
        }

        await Wait.ForAsync(asking);
        Standing? answer = list.ProcessesOf(Name)!.Single().Answer;
        Assert.That((answer?.Role, answer?.Reason), Is.EqualTo((ElectionRole.Candidate, reason)));
    }

    // A join waits while corosync forms a ring.
    [Test]
    public async Task Question_has_one_connection_while_no_join_gets_through()
    {
        (int joins, int most) = (0, 0);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        await Wait.UntilAsync(() => ConnectionsTo("cpg") == 0, "the end of the first connection");
        Refuses = (service, id) =>
        {
            bool isJoin = (service, id) == ("cpg", CpgJoinRequest.ResponseId);
            most = Math.Max(most, ConnectionsTo("cpg"));
            return isJoin && Interlocked.Increment(ref joins) > 0 ? CorosyncError.TryAgain : null;
        };
        using CancellationTokenSource stop = new();
        Task asking = list.AskAsync(Elections(20), stop.Token);

        await Wait.UntilAsync(() => Volatile.Read(ref joins) >= 10, "the attempts to join");

        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(asking));
        Assert.That(most, Is.EqualTo(1));
    }

    // Without quorum no election has a leader, and each board is open for a second.
    [Test]
    [Category(Lane.Slow)]
    public async Task Question_waits_for_at_most_64_silent_elections_at_once()
    {
        string[] elections = Elections(80);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        await using CpgConnection witness = await CpgConnection.ConnectAsync(At(2));
        Task<IReadOnlyDictionary<string, LeaderInfo?>> asking = list.AskAsync(elections, default);
        await Wait.UntilAsync(() => IsJoined(elections[63]), "the first boards");

        int most = elections.Count(IsJoined);

        Assert.That(await PassUntilAsync(asking, "the answers"), Has.Count.EqualTo(80));
        Assert.That(most, Is.EqualTo(64));

        bool IsJoined(string election) => witness.GetMembers(ElectionGroups.Board(election)).Count > 0;
    }

    [Test]
    public async Task Callers_with_equal_lists_of_uids_share_their_questions()
    {
        CorosyncConnectionOptions options = At(1);
        Nodes.Cluster.Freeze(1);
        Task<IReadOnlyDictionary<string, LeaderInfo?>>[] calls =
        [
            .. Enumerable.Range(0, 20)
                .Select(_ => LeaderElection.GetLeadersAsync(options with { AdditionalTrustedUids = [110] })),
        ];
        Nodes.Cluster.Thaw(1);

        Assert.That(
            (await Wait.ForAsync(Task.WhenAll(calls))).Distinct().Count(),
            Is.EqualTo(SharedLeaderLists.MostAtOnce + 1));
    }

    // A caller that passes on what is left of its own time has other options in each call.
    [Test]
    public async Task Callers_with_different_options_take_turns_too()
    {
        await using CpgConnection silent = await JoinAsync(2, Board);
        CorosyncConnectionOptions options = At(1);
        Drops = static (service, _) => service == "cpg";
        using CancellationTokenSource stop = new();
        Task[] calls =
        [
            .. Enumerable.Range(0, 20).Select(call => LeaderElection.GetLeadersAsync(
                options with { RequestTimeout = Wait.Bound + TimeSpan.FromSeconds(call) }, stop.Token)),
        ];

        await Wait.UntilAsync(() => silent.GetMembers(Board).Count > SharedLeaderLists.MostAtOnce, "the questions");
        int connections = ConnectionsTo("cpg") + ConnectionsTo("cmap");

        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(Task.WhenAll(calls)));

        // The daemon may not have noticed yet that a question has closed its first two connections.
        Assert.That(connections, Is.AtMost(1 + (3 * SharedLeaderLists.MostAtOnce)));
    }

    private static Task<bool> NextAsync(CpgConnection member, byte[] message) => Wait.ForAsync(member
        .ReadNotificationsAsync().OfType<CpgMessage>().AnyAsync(one => one.Data.Span.SequenceEqual(message)).AsTask());

    private string[] Elections(int count) => [.. Enumerable.Range(0, count).Select(number => $"{Name}-{number}")];
}
