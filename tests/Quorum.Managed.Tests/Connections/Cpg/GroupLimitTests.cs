using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The limit of a group's members holds for joins that are under way together.</summary>
public sealed class GroupLimitTests : SimulatorFixture
{
    private readonly List<CpgConnection> _connections = [];
    private int _joins;
    private int _lists;

    [SetUp]
    public void CountRequests()
    {
        (_joins, _lists) = (0, 0);
        Refuses = (service, id) =>
        {
            Interlocked.Add(ref _joins, (service, id) == ("cpg", CpgJoinRequest.ResponseId) ? 1 : 0);
            Interlocked.Add(ref _lists, (service, id) == ("cpg", CpgIterInitRequest.ResponseId) ? 1 : 0);
            return null;
        };
    }

    [TearDown]
    public void CloseConnections()
    {
        _connections.ForEach(static connection => connection.Dispose());
        _connections.Clear();
    }

    [Test]
    public async Task Joins_that_wait_for_a_ring_together_take_only_the_free_places([Values] bool blocks)
    {
        AddMembers(Name, CpgConnection.MaxMembers - 2);
        CpgConnection[] connections = await ConnectAsync(5, At(1));
        Nodes.Cluster.Freeze(1);
        Task[] joins =
        [
            .. connections.Select(connection => blocks
                ? Task.Factory.StartNew(
                    () => connection.Join(Name), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                : connection.JoinAsync(Name).AsTask()),
        ];
        await WaitForListsAsync(20);
        Assert.That(_joins, Is.EqualTo(1));

        Nodes.Cluster.Thaw(1);
        await Wait.UntilAsync(() => Array.TrueForAll(joins, static join => join.IsCompleted), "the end of all joins");
        Assert.That(
            joins.Select(static join => (join.Exception?.InnerException as QuorumException)?.Error),
            Is.EquivalentTo(new CorosyncError?[]
            {
                null, null, CorosyncError.NoSpace, CorosyncError.NoSpace, CorosyncError.NoSpace,
            }));
    }

    [Test]
    public async Task Join_that_waits_for_its_turn_ends_alone([Values("cancel", "dispose", "timeout")] string end)
    {
        CpgConnectionOptions options = At(1);
        CpgConnection[] others = await ConnectAsync(2, options);
        CpgConnection waiting = (await ConnectAsync(
            1, end == "timeout" ? options with { RequestTimeout = TimeSpan.FromMilliseconds(1) } : options))[0];
        using CancellationTokenSource stop = new();
        Nodes.Cluster.Freeze(1);
        Task first = others[0].JoinAsync(Name).AsTask();
        Task second = waiting.JoinAsync(Name, stop.Token).AsTask();
        Task third = others[1].JoinAsync(Name).AsTask();

        await (end == "cancel" ? stop.CancelAsync() : end == "dispose" ? waiting.DisposeAsync().AsTask() : second)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(await Assert.CatchAsync(() => Wait.ForAsync(second)), end switch
        {
            "cancel" => Is.InstanceOf<OperationCanceledException>(),
            "dispose" => Is.InstanceOf<ObjectDisposedException>(),
            _ => Is.InstanceOf<QuorumException>(),
        });

        Nodes.Cluster.Thaw(1);
        await Wait.ForAsync(Task.WhenAll(first, third));
        Assert.That(others[0].GetMembers(Name), Has.Count.EqualTo(2));
    }

    [Test]
    public async Task Join_does_not_wait_for_a_join_to_another_group()
    {
        CpgConnection[] connections = await ConnectAsync(2, At(1));
        Nodes.Cluster.Freeze(1);
        Task joins = Task.WhenAll(connections[0].JoinAsync(Name).AsTask(), connections[1].JoinAsync("other").AsTask());
        await Wait.UntilAsync(() => Volatile.Read(ref _joins) == 2, "both joins");
        Nodes.Cluster.Thaw(1);
        await Wait.ForAsync(joins);
    }

    // The awaited join may be waiting for a thread of the pool.
    [Test]
    public async Task Blocking_join_does_not_wait_for_an_awaited_join()
    {
        CpgConnection[] connections = await ConnectAsync(2, At(1));
        using JoinTurn awaited = new(connections[0], Name, CallMode.Awaiting(CancellationToken.None));
        connections[1].Join(Name);
        Assert.That(connections[1].GetMembers(Name), Has.Count.EqualTo(1));
    }

    // The request for all members at once would overrun a buffer of corosync.
    [Test]
    public async Task Group_that_others_have_made_too_large_is_read_member_by_member([Values] bool duringJoin)
    {
        CpgConnection[] connections = await ConnectAsync(2, At(1));
        bool hasAskedForAll = false;
        Refuses = (service, id) =>
        {
            hasAskedForAll |= (service, id) == ("cpg", CpgMembershipRequest.ResponseId);
            if ((service, id) == ("cpg", CpgJoinRequest.ResponseId))
            {
                AddMembers(Name, 400);
            }

            return null;
        };
        if (!duringJoin)
        {
            AddMembers(Name, 400);
        }

        QuorumException error =
            (await Assert.CatchAsync<QuorumException>(() => connections[0].JoinAsync(Name).AsTask()))!;
        await connections[0].DisposeAsync();
        Assert.That(error.Message, Does.Contain("has 129 members or more"));
        Assert.That(connections[1].GetMembers(Name), Has.Count.AtLeast(400));
        Assert.That(hasAskedForAll, Is.False);
    }

    // The two members stand for other processes, whose joins are in no queue of this one.
    [Test]
    public async Task Visitor_waits_while_the_joins_of_other_visitors_of_its_node_are_under_way()
    {
        CpgConnectionOptions options = At(1);
        CpgConnection[] others = await ConnectAsync(2, options);
        CpgConnection visitor = (await ConnectAsync(1, options with { IsVisitor = true }))[0];
        Nodes.Cluster.Freeze(1);
        for (int i = 0; i < others.Length; i++)
        {
            uint number = VisitorNumbers.Choose([], new NodeId(1), i)!.Value;
            _ = others[i].Request<CpgJoinRequest, StatusResponse>(new(Name, number, tellRing: true));
        }

        Task join = visitor.JoinAsync(Name).AsTask();
        await Wait.UntilAsync(() => Volatile.Read(ref _joins) >= 10, "refused joins");
        Nodes.Cluster.Thaw(1);
        await Wait.ForAsync(join);
        Assert.That(visitor.GetMembers(Name), Has.Count.EqualTo(3));
    }

    [Test]
    public async Task Visitors_of_a_crowded_group_come_one_at_a_time_and_leave_room_for_members()
    {
        AddMembers(Name, 100);
        CpgConnectionOptions options = At(1);
        CpgConnection[] visitors = await ConnectAsync(2, options with { IsVisitor = true });
        await visitors[0].JoinAsync(Name);
        Task second = visitors[1].JoinAsync(Name).AsTask();
        await WaitForListsAsync(3);
        Assert.That(_joins, Is.EqualTo(1));

        await using CpgConnection member = await JoinAsync(2, Name);
        await visitors[0].DisposeAsync();
        await Wait.ForAsync(second);
    }

    [Test]
    public async Task Many_callers_share_their_questions_and_all_get_an_answer()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        _joins = 0;
        Nodes.Cluster.Freeze(1);
        Task<IReadOnlyDictionary<string, LeaderInfo?>>[] calls =
            [.. Enumerable.Range(0, 450).Select(_ => LeaderElection.GetLeadersAsync(At(1)))];
        Nodes.Cluster.Thaw(1);
        await Wait.ForAsync(Task.WhenAll(calls));

        Assert.That(calls.Select(static call => call.Result.Keys.Single()), Is.All.EqualTo(Name));
        Assert.That(
            calls.Select(static call => call.Result).Distinct().Count(),
            Is.EqualTo(SharedLeaderLists.MostAtOnce + 1));
    }

    [Test]
    public async Task Caller_that_cancels_does_not_end_the_question_that_it_shares()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        using CancellationTokenSource stop = new();
        Nodes.Cluster.Freeze(1);
        Task[] running =
            [.. Enumerable.Range(0, SharedLeaderLists.MostAtOnce).Select(_ => LeaderElection.GetLeadersAsync(At(1)))];
        Task cancelled = LeaderElection.GetLeadersAsync(At(1), stop.Token);
        Task sharing = LeaderElection.GetLeadersAsync(At(1));

        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(cancelled));
        Nodes.Cluster.Thaw(1);
        await Wait.ForAsync(Task.WhenAll([.. running, sharing]));
    }

    private Task WaitForListsAsync(int more)
    {
        int count = Volatile.Read(ref _lists) + more;
        return Wait.UntilAsync(() => Volatile.Read(ref _lists) >= count, "further lists");
    }

    private async Task<CpgConnection[]> ConnectAsync(int count, CpgConnectionOptions options)
    {
        for (int i = 0; i < count; i++)
        {
            _connections.Add(await CpgConnection.ConnectAsync(options));
        }

        return [.. _connections[^count..]];
    }

    // They belong to node 1, so that they stay when that node forms a ring of its own.
    private void AddMembers(string group, int count) => ChangeGroup(
        group,
        left: [],
        joined: [.. Enumerable.Range(0, count).Select(static i => new CpgMember(new NodeId(1), 5_000_000 + (uint)i))]);
}
