using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class PacemakerSourceTests : SimulatorFixture
{
    private static readonly CmapValue Chosen = CmapValue.Of("version=1 token=7 since=1");
    private static readonly CpgMember Candidate = new(new NodeId(2), 99, CpgReason.NodeUp);

    private string Key => ElectionGroups.NamedByPacemaker(Name);

    [Test]
    public async Task Members_of_a_node_that_has_gone_do_not_keep_the_chosen_process_from_leading()
    {
        AddMemberOfMissingNode(Key);
        AddMemberOfMissingNode(ElectionGroups.Candidates(Name));
        ILeaderTerm term = await LeadAsync();
        Assert.That(term.GroupSocket, Is.Not.Null);

        await term.EndAsync(staysCandidate: false);
        Assert.That(term.IsLost);
        await Wait.UntilAsync(() => ConnectionsTo("cpg") + ConnectionsTo("cmap") == 0, "the end of all connections");
    }

    [Test]
    public async Task Term_is_lost_with_its_daemon_and_its_process_joins_the_group_again()
    {
        ILeaderTerm term = await LeadAsync();
        SafeHandle first = term.GroupSocket!;
        Nodes.Cluster.Kill(1);
        await Wait.UntilAsync(() => term.IsLost && term.GroupSocket is null && first.IsClosed, "the loss");
        Nodes.Cluster.Join(1);
        await PassUntilAsync(() => term.GroupSocket is not null, "the next join");
        await term.EndAsync(staysCandidate: false);
    }

    [Test]
    public async Task Term_that_a_pause_has_ended_names_the_pause()
    {
        ILeaderTerm term = await LeadAsync();
        Time.Pause(3);
        Time.Advance(TimeSpan.Zero);
        await Wait.UntilAsync(() => term.IsLost, "the loss");
        Assert.That(term.EndReason, Does.StartWith("this process was paused for about 3 s"));
        await term.EndAsync(staysCandidate: false);
    }

    [Test]
    public async Task Missing_Pacemaker_is_looked_for_after_a_pause()
    {
        using CancellationTokenSource stop = new();
        ElectionReports reports = new();
        PacemakerSource source = CreateSource();
        Task leading = source.LeadAsync(new(0, null, reports), stop.Token);
        await TimerAsync(5);
        Assert.That(reports.Failures, Has.Count.EqualTo(2).And.All.InstanceOf<InvalidOperationException>());
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
    }

    [Test]
    public async Task Watch_for_Pacemaker_outlasts_a_refusal_and_ends_when_it_appears()
    {
        int looks = 0;
        await using CpgConnection pacemaker = await JoinAsync(2, "crmd\0");
        await using CpgConnection groups = await CpgConnection.ConnectAsync(At(1));
        Refuses = (_, id) => id == CpgMembershipRequest.ResponseId && ++looks == 1 ? CorosyncError.Access : null;

        PacemakerPresence presence = new(Name, OptionsAt(1), ConnectorAt(1), Time);
        Task watching = presence.WatchAsync(groups, CancellationToken.None);
        await PassUntilAsync(() => watching.IsCompleted, "the end of the watch");
        await watching;
        Assert.That((presence.Appeared.IsCancellationRequested, looks), Is.EqualTo((true, 2)));
    }

    [Test]
    public async Task Connection_whose_tracker_is_refused_is_closed()
    {
        Refuses = static (_, _) => CorosyncError.Access;
        await Assert.CatchAsync<QuorumException>(() => LeaderKeyFollower.ConnectAsync(Name, At(1), Time, default));
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
    }

    [Test]
    public async Task Group_over_sockets_or_without_a_connection_has_no_descriptor_to_give_away()
    {
        await using QuorumSimulator node = QuorumSimulator.Start(new() { Transport = IpcConnectionType.Socket });
        await using CpgConnection overSockets = await CpgConnection.ConnectAsync(PatientOptions.At(node.Endpoint));
        CpgConnection closed = await CpgConnection.ConnectAsync(At(1));
        await closed.DisposeAsync();
        Assert.That(new[] { overSockets, closed }.Select(LeaderSources.GroupSocketOf), Has.All.Null);
    }

    [Test]
    public async Task Term_is_lost_when_only_the_connection_of_its_group_ends()
    {
        ILeaderTerm term = await LeadAsync();
        SafeHandle? first = term.GroupSocket;
        lock (Nodes.Cluster.Mutex)
        {
            // An event that is too short for its kind.
            Nodes.Cluster.Services.OfType<CpgService>().First()
                .Deliver(Key, new StatusResponse(CpgMessageEvent.Id, CorosyncError.Ok).WriteTo);
        }

        await Wait.UntilAsync(() => term.IsLost, "the loss");
        await PassUntilAsync(() => term.GroupSocket is { } next && next != first, "the next join");
        await term.EndAsync(staysCandidate: false);
    }

    // A candidate on a node that has just joined must count before any monitor has confirmed that ring.
    [Test]
    public async Task Look_for_candidates_knows_the_newest_ring_by_itself()
    {
        Nodes.Cluster.Partition([1, 3], [2]);
        using GroupLookup groups = new(At(1));
        _ = await groups.GetMembersAsync(Key, default);

        Nodes.Cluster.Heal();
        _ = await groups.GetMembersAsync(Key, default);
        _ = await groups.GetMembersAsync(ElectionGroups.Candidates(Name), default);

        Assert.That(groups.Ring?.Contains(new NodeId(2)), Is.True);
    }

    // It looks every 0.5 s. The term of 2 s and the margin of 0.1 s count from the first look that finds nobody.
    [Test]
    public async Task Chosen_process_waits_for_the_term_and_the_margin_of_a_candidate_that_has_gone()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Nodes[1].SetKey(Key, Chosen);
        ConcurrentQueue<(bool HasSeenIt, Moment At)> looks = [];
        ElectionReports reports =
            new(problem => looks.Enqueue((problem?.Message.Contains("elects") == true, Time.Now())));
        Task<ILeaderTerm> leading = CreateSource().LeadAsync(new(0, null, reports), default);
        await PassUntilAsync(() => looks.Count(static look => look.HasSeenIt) > 1, "the reason");
        await candidate.LeaveAsync();

        await Time.PassUntilAsync(TimeSpan.FromMilliseconds(20), () => leading.IsCompleted, "the term");
        await (await leading).EndAsync(staysCandidate: false);
        Assert.That(
            looks.Last().At - looks.Last(static look => look.HasSeenIt).At, Is.AtLeast(TimeSpan.FromSeconds(2.6)));
    }

    [TestCase("Pacemaker has stopped")]
    [TestCase("lost quorum")]
    [TestCase("corosync")]
    public async Task Whoever_hears_of_the_loss_finds_its_reason_which_then_stays(string reason)
    {
        ILeaderTerm term = await LeadPromptlyAsync();
        TaskCompletionSource<string?> found = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = term.Lost.Register(() => found.SetResult(term.EndReason));
        Action fault = reason switch
        {
            "corosync" => () => Nodes.Cluster.Kill(1),
            "lost quorum" => () => Nodes.Cluster.Partition([1], [2, 3]),
            _ => () => Nodes[1].SetKey(Key, null),
        };
        fault();
        string? first = await Wait.ForAsync(found.Task);
        await term.EndAsync(staysCandidate: false);
        Assert.That(first, Does.Contain(reason).And.EqualTo(term.EndReason));
    }

    [Test]
    public async Task Term_that_is_given_up_is_lost_before_others_may_lead_and_blames_nothing()
    {
        ILeaderTerm term = await LeadPromptlyAsync();
        bool wasInGroup = false;
        _ = term.Lost.Register(() => wasInGroup = term.GroupSocket is { IsClosed: false });
        await term.EndAsync(staysCandidate: false);
        Assert.That((wasInGroup, term.EndReason), Is.EqualTo((true, (string?)null)));
    }

    // The agent has found the group empty, so another node may lead already.
    [Test]
    public Task Key_that_is_removed_during_the_join_gives_no_term() =>
        AssertNoTermAsync(duringJoin: () => Nodes[1].SetKey(Key, null));

    // That candidate has found the group empty, so it may claim the lead.
    [Test]
    public Task Candidate_of_an_election_that_appears_during_the_join_prevents_the_term() =>
        AssertNoTermAsync(duringJoin: () => ChangeCandidates(left: [], joined: [Candidate]));

    [Test]
    public Task Leader_that_joins_between_the_look_and_the_join_prevents_the_term([Values(1u, 2u)] uint node) =>
        AssertNoTermBesideAsync(new(new NodeId(node), uint.MaxValue), Chosen);

    // In containers all processes can have the same id.
    [Test]
    public Task Leader_on_another_node_prevents_the_term_although_it_has_the_id_of_this_process() =>
        AssertNoTermBesideAsync(new(new NodeId(2), (uint)Environment.ProcessId), Chosen);

    // That option is about the node that Pacemaker has chosen before.
    [Test]
    public Task Only_one_of_two_processes_that_start_at_once_leads_even_if_hung_leaders_are_ignored() =>
        AssertNoTermBesideAsync(
            new(new NodeId(1), uint.MaxValue), CmapValue.Of("version=1 token=7 since=1 hung=ignore"));

    // The agent waits for each member, also for one that is suspended just after its join.
    [Test]
    public async Task Second_process_of_the_chosen_node_does_not_join_the_group()
    {
        await using CpgConnection first = await JoinAsync(1, Key);
        int joins = 0;
        await AssertNoTermAsync(duringJoin: () => joins++);
        Assert.That(joins, Is.Zero);
    }

    [Test]
    public async Task Term_of_a_candidate_that_has_gone_counts_from_the_answer_and_not_from_the_question()
    {
        ChangeCandidates(left: [], joined: [Candidate]);
        int lists = 0;
        Moment? answered = null;
        Refuses = (service, id) =>
        {
            // The first list is Pacemaker's. Then each look lists the leaders, and after them the candidates.
            int list = service == "cpg" && id == CpgMembershipRequest.ResponseId ? ++lists : 0;
            if (list == 4)
            {
                ChangeCandidates(left: [Candidate], joined: []);
            }
            else if (list == 5)
            {
                Time.Advance(ElectionRule.MaxRemaining / 2);
                answered = Time.Now();
            }

            return null;
        };
        Nodes[1].SetKey(Key, Chosen);
        Task<ILeaderTerm> leading =
            CreateSource().LeadAsync(new(0, null, new ElectionReports()), default);
        await Time.PassUntilAsync(TimeSpan.FromMilliseconds(20), () => leading.IsCompleted, "the term");
        await (await leading).EndAsync(staysCandidate: false);
        Assert.That(Time.Now() - answered, Is.AtLeast(ElectionRule.MaxRemaining + ElectionRule.Margin));
    }

    [Test]
    public async Task Change_of_the_key_that_overtakes_the_answer_is_not_missed()
    {
        await using LeaderKeyFollower follower = await LeaderKeyFollower.ConnectAsync(Name, At(1), Time, default);
        (_, Task heard) = await follower.WatchAsync(default);
        bool hasOvertaken = false;
        Refuses = (_, _) =>
        {
            Refuses = null;
            Nodes[1].SetKey(Key, Chosen);
            hasOvertaken = heard.Wait(Wait.Bound);
            return null;
        };
        (string? text, Task changed) = await follower.WatchAsync(default);
        Assert.That((hasOvertaken, text is null, changed.IsCompleted), Is.EqualTo((true, true, true)));
    }

    // The clock stands still unless the source waits, so each term begins as soon as it can after the last one.
    [Test]
    public async Task Each_term_has_a_higher_token_even_in_a_new_process()
    {
        PausableClock boot = new();
        Moment start = boot.Now();
        Nodes[1].SetKey(Key, KeyOfStartAt(start));
        boot.Advance(TimeSpan.FromMinutes(1));

        ulong[] tokens = [await TokenOfTermAsync(boot), await TokenOfTermAsync(boot), await TokenOfTermAsync(boot)];
        Assert.That(tokens, Is.Ordered.And.Unique.And.All.GreaterThanOrEqualTo(608));
        Assert.That(tokens[^1], Is.EqualTo(7 + (long)((boot.Now() - start).TotalSeconds * 10)));
    }

    // That agent can give the next node the key's token plus one.
    [Test]
    public async Task Terms_under_an_older_agent_keep_the_token_of_the_key()
    {
        PausableClock boot = new();
        Nodes[1].SetKey(Key, Chosen);
        boot.Advance(TimeSpan.FromMinutes(1));
        Assert.That(await TokenOfTermAsync(boot), Is.EqualTo(7));
    }

    [Test]
    public async Task Refusal_with_a_token_of_this_start_needs_no_restart_of_the_resource()
    {
        PausableClock boot = new();
        Nodes[1].SetKey(Key, KeyOfStartAt(boot.Now()));
        boot.Advance(TimeSpan.FromMinutes(1));
        Assert.That(await TokenOfTermAsync(boot, above: 607), Is.GreaterThan(607));
    }

    // With hung=ignore, another node can lead while this one still has its key.
    [Test]
    public async Task Process_does_not_outbid_a_later_start_by_waiting()
    {
        PausableClock boot = new();
        Nodes[1].SetKey(Key, KeyOfStartAt(boot.Now()));
        using CancellationTokenSource stop = new();
        ElectionReports reports = new();
        Task leading = CreateSource(boot).LeadAsync(new(6008, null, reports), stop.Token);

        await PassUntilAsync(
            () =>
            {
                boot.Advance(TimeSpan.FromHours(1));
                return leading.IsCompleted || reports.Failures.Count(IsRefusal) > 2;
            },
            "three attempts");
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));

        static bool IsRefusal(Exception? error) =>
            error?.Message.EndsWith("above=6008", StringComparison.Ordinal) == true;
    }

    // A store would keep the token of a wrong clock, and refuse all later leaders. The key's own token is announced,
    // because observers learn of the key's end by that one.
    [Test]
    public async Task Clock_of_the_user_does_not_change_the_token()
    {
        MonitorClock boot = new();
        Moment start = boot.Now();
        Nodes[1].SetKey(Key, KeyOfStartAt(start));
        Time.Advance(TimeSpan.FromDays(10_000));
        ILeaderSource source =
            LeaderSources.Create(Name, OptionsAt(1) with { Source = LeaderSource.Pacemaker }, ConnectorAt(1), Time);

        ILeaderTerm term =
            await PassUntilAsync(source.LeadAsync(new(0, null, new ElectionReports()), default), "the term");
        await term.EndAsync(staysCandidate: false);
        Assert.That(term.Token, Is.InRange(8, 8 + ((boot.Now() - start).TotalSeconds * 10)));
        Assert.That(term.NoticeToken, Is.EqualTo(7));
    }

    private static CmapValue KeyOfStartAt(Moment start) =>
        CmapValue.Of($"version=1 token=7 since=1 uptime={start.Nanoseconds / 10_000_000}");

    // Each term gets a new source. The boot clock moves only while that source waits for it.
    private async Task<ulong> TokenOfTermAsync(PausableClock boot, ulong above = 0)
    {
        TimeSpan wait = TimeSpan.FromMilliseconds(105);
        Task<ILeaderTerm> leading = CreateSource(boot).LeadAsync(new(above, null, new ElectionReports()), default);
        await PassShortWaitsUntilAsync(
            () =>
            {
                boot.Advance(boot.IsArmed(TimeSpan.Zero, wait) ? wait : TimeSpan.Zero);
                return leading.IsCompleted;
            },
            "the term");
        ILeaderTerm term = await leading;
        await term.EndAsync(staysCandidate: false);
        return term.Token;
    }

    private void ChangeCandidates(CpgMember[] left, CpgMember[] joined) =>
        ChangeGroup(ElectionGroups.Candidates(Name), left, joined);

    private Task AssertNoTermAsync(Action duringJoin) =>
        AssertNoTermAsync(Chosen, CpgJoinRequest.ResponseId, duringJoin);

    // The rival joins after the look at the leaders. That is the second list, because the first one is Pacemaker's.
    private Task AssertNoTermBesideAsync(CpgMember rival, CmapValue key)
    {
        int lists = 0;
        return AssertNoTermAsync(key, CpgMembershipRequest.ResponseId, () =>
        {
            if (++lists == 2)
            {
                ChangeGroup(Key, left: [], joined: [rival with { Reason = CpgReason.NodeUp }]);
            }
        });
    }

    // The source reports once at its start, and once after each attempt.
    private async Task AssertNoTermAsync(CmapValue key, int answerId, Action duringAnswer)
    {
        using CancellationTokenSource stop = new();
        Refuses = (service, id) =>
        {
            if (service == "cpg" && id == answerId)
            {
                duringAnswer();
            }

            return null;
        };
        Nodes[1].SetKey(Key, key);
        ElectionReports reports = new();
        Task leading =
            CreateSource().LeadAsync(new(0, null, reports), stop.Token);
        await PassShortWaitsUntilAsync(() => reports.Failures.Count > 1, "the end of an attempt");
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
    }

    private async Task<ILeaderTerm> LeadPromptlyAsync()
    {
        Nodes[1].SetKey(Key, Chosen);
        PacemakerSource source = CreateSource();
        Task<ILeaderTerm> leading = source.LeadAsync(new(0, null, new ElectionReports()), CancellationToken.None);
        await PassShortWaitsUntilAsync(() => leading.IsCompleted, "the term");
        return await leading;
    }

    // Lets the monitor's first wait pass at once. A clock that runs ahead could end the term for a reason of its own.
    // Otherwise it creeps, so that a reading that was late on a busy machine is repeated.
    private Task PassShortWaitsUntilAsync(Func<bool> condition, string what) => Wait.UntilAsync(
        () =>
        {
            TimeSpan wait = GapJudge.RecordingTime;
            Time.Advance(Time.IsArmed(TimeSpan.Zero, wait) ? wait : wait / 20);
            return condition();
        },
        what);

    private Task<ILeaderTerm> LeadAsync()
    {
        Nodes[1].SetKey(Key, Chosen);
        PacemakerSource source = CreateSource();
        return PassUntilAsync(
            source.LeadAsync(new(0, null, new ElectionReports()), CancellationToken.None), "the term");
    }

    private PacemakerSource CreateSource(TimeProvider? bootClock = null) =>
        new(Name, OptionsAt(1), ConnectorAt(1), Time, bootClock ?? Time);
}
