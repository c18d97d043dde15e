using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>A member of a group, with a daemon that the test plays.</summary>
public sealed class CpgConnectionTests() : ServiceFixture("cpg")
{
    private delegate int Writer(Span<byte> destination);

    // As corosync 3.1.7 told it after a long loss in one direction. The process is a member again at once.
    [Test]
    public async Task Member_whose_own_node_was_called_down_goes_on_to_hear_the_group()
    {
        CpgMember self = new(new NodeId(1), 7);
        byte[] group = Encoding.UTF8.GetBytes("group");
        byte[] down = Bytes(destination =>
            new CpgChangedEvent(group, [], [self with { Reason = CpgReason.NodeDown }], []).WriteTo(destination));
        byte[] message = Bytes(destination =>
            new CpgMessageEvent(group, self.NodeId, self.ProcessId, "heard"u8).WriteTo(destination));
        _ = await WithAnswersAsync(
            () => CpgConnection.ConnectAsync(WithLimits(new CpgConnectionOptions()) with { ProcessId = 7 }),
            [
                [Bytes(new CpgLocalGetResponse(CorosyncError.Ok, self.NodeId).WriteTo)],
                .. Members(),
                [down, message, Status(CpgJoinRequest.Id)],
                .. Members(7),
            ],
            async connection =>
            {
                await connection.JoinAsync("group");
                await foreach (CpgNotification notification in connection.ReadNotificationsAsync())
                {
                    if (notification is CpgMessage heard)
                    {
                        Assert.That(heard.Data.ToArray(), Is.EqualTo("heard"u8.ToArray()));
                        return;
                    }
                }
            });
    }

    // The caller would otherwise act as a member that the others do not know.
    [Test]
    public async Task Join_that_is_refused_throws([Values] bool blocks) => await WithAnswersAsync(
        () => ConnectAsync(),
        [
            [Bytes(new CpgLocalGetResponse(CorosyncError.Ok, new NodeId(1)).WriteTo)],
            .. Members(),
            [Status(CpgJoinRequest.ResponseId, (int)CorosyncError.Access)],
        ],
        async connection =>
        {
            QuorumException? error = blocks
                ? Assert.Catch<QuorumException>(() => connection.Join("refused"))
                : await Assert.CatchAsync<QuorumException>(() => connection.JoinAsync("refused").AsTask());
            Assert.That((error?.Error, connection.Self), Is.EqualTo((CorosyncError.Access, (CpgMember?)null)));
        });

    [Test]
    public async Task Leave_without_a_join_throws([Values] bool blocks) => await WithAnswersAsync(
        () => ConnectAsync(),
        [[Bytes(new CpgLocalGetResponse(CorosyncError.Ok, new NodeId(1)).WriteTo)]],
        async connection =>
        {
            _ = blocks
                ? Assert.Throws<InvalidOperationException>(connection.Leave)
                : await Assert.ThrowsAsync<InvalidOperationException>(() => connection.LeaveAsync().AsTask());
        });

    // A connection that just closes while a ring is formed can end before its join, and the process stays a member.
    [Test]
    public async Task Join_that_is_given_up_is_ended_in_order_before_the_connection_closes()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<RawPeer> served = ServeUntilEndAsync(asked);
        using CpgConnection connection = await ConnectAsync();
        using CancellationTokenSource cancellation = new();
        Task join = connection.JoinAsync("given-up", cancellation.Token).AsTask();
        await Wait.ForAsync(asked.Task);
        await cancellation.CancelAsync();
        Assert.That(async () => await join, Throws.InstanceOf<OperationCanceledException>());
        Assert.That(() => connection.GetMembers("given-up"), Throws.InstanceOf<ObjectDisposedException>());
        Assert.That(() => connection.Dispatch(DispatchFlags.All), Throws.InstanceOf<ObjectDisposedException>());

        RawPeer peer = await served;
        LetLeave(peer);
    }

    // A process that exits before that leaves a dead member in the group.
    [Test]
    public async Task DisposeAsync_after_a_join_that_was_given_up_waits_for_its_end()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<RawPeer> served = ServeUntilEndAsync(asked);
        using CpgConnection connection = await ConnectAsync();
        using CancellationTokenSource cancellation = new();
        Task join = connection.JoinAsync("awaited-end", cancellation.Token).AsTask();
        await Wait.ForAsync(asked.Task);
        await cancellation.CancelAsync();
        await join.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task disposing = connection.DisposeAsync().AsTask();
        bool hasWaited = !disposing.IsCompleted;
        LetLeave(await served);
        await Wait.ForAsync(disposing);
        Assert.That(hasWaited);
    }

    // Each list costs corosync a request for each member, and all joins of a node wait for the same ring.
    [Test]
    [Category(Lane.Slow)]
    public async Task Join_that_waits_for_a_ring_soon_lists_its_group_only_five_times_a_second()
    {
        int lists = 0;
        Task<RawPeer> served = Daemon.ServeAsync(peer =>
        {
            uint[] others = [.. Enumerable.Range(0, 8).Select(static number => 0x70000000 + (uint)number)];
            AcceptClient(peer);
            List(peer, others);
            _ = peer.ReadRequest();
            peer.Respond(Status(CpgJoinRequest.Id));
            byte[][][] list = Members(others);
            for (int step = 0; peer.ReadRequest()[0] != CpgLeaveRequest.Id; step++)
            {
                peer.Respond(list[step % list.Length][0]);
                lists = 1 + (step / list.Length);
            }
        });
        using CpgConnection connection = await ConnectAsync(TimeSpan.FromSeconds(3));

        _ = await Assert.CatchAsync<QuorumException>(() => connection.JoinAsync("waiting").AsTask());
        LetLeave(await served);

        // A dozen in the first second, and five in each of the others.
        Assert.That(lists, Is.InRange(1, 25));
    }

    // LeaderElection.DisposeAsync waits for such a join.
    [Test]
    [Category(Lane.Slow)]
    public async Task Cancelled_join_of_an_election_ends_after_its_limit_if_the_daemon_never_confirms_the_end()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<RawPeer> served = ServeUntilEndAsync(asked);
        ElectionConnector connector = new(WithLimits(new CorosyncConnectionOptions()), TimeProvider.System);
        using CancellationTokenSource cancellation = new();
        Task join = connector.JoinAsync("silent-end", static _ => { }, cancellation.Token);
        await Wait.ForAsync(asked.Task);
        await cancellation.CancelAsync();
        Assert.That(async () => await Wait.ForAsync(join), Throws.InstanceOf<OperationCanceledException>());
        LetLeave(await served);
    }

    [Test]
    public async Task End_of_a_join_that_was_given_up_is_asked_again_until_the_daemon_takes_it()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<RawPeer> served = ServeUntilEndAsync(asked);
        using CpgConnection connection = await ConnectAsync();
        using CancellationTokenSource cancellation = new();
        Task join = connection.JoinAsync("refused-end", cancellation.Token).AsTask();
        await Wait.ForAsync(asked.Task);
        await cancellation.CancelAsync();
        Assert.That(async () => await join, Throws.InstanceOf<OperationCanceledException>());

        RawPeer peer = await served;
        foreach (CorosyncError refusal in (CorosyncError[])[CorosyncError.TryAgain, CorosyncError.Busy])
        {
            peer.Respond(Status(CpgLeaveRequest.ResponseId, (int)refusal));
            Assert.That(CpgLeaveRequest.Read(peer.ReadRequest()).Group, Is.EqualTo("refused-end"));
        }

        LetLeave(peer);
    }

    // Otherwise a process that tries again while rings are formed fills /dev/shm, and takes its first join for the last.
    [Test]
    public async Task Join_after_one_that_was_given_up_waits_for_its_end_and_takes_another_number()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<RawPeer> served = ServeUntilEndAsync(asked);
        using CpgConnection first = await ConnectAsync();
        using CancellationTokenSource cancellation = new();
        Task join = first.JoinAsync("again", cancellation.Token).AsTask();
        await Wait.ForAsync(asked.Task);
        await cancellation.CancelAsync();
        Assert.That(async () => await join, Throws.InstanceOf<OperationCanceledException>());
        RawPeer peer = await served;

        Task<RawPeer> waiting = Daemon.ServeAsync(AcceptClient);
        using (CpgConnection second = await ConnectAsync(TimeSpan.FromMilliseconds(50)))
        {
            Assert.That(
                async () => await second.JoinAsync("again"),
                Throws.InstanceOf<QuorumException>().With.Property("Error").EqualTo(CorosyncError.TryAgain));
            Assert.That((await waiting).HasRequest, Is.False);
        }

        LetLeave(peer);
        uint number = 0;
        Task<RawPeer> joined = Daemon.ServeAsync(next =>
        {
            AcceptClient(next);
            List(next);
            number = CpgJoinRequest.Read(next.ReadRequest()).ProcessId;
            next.Respond(Status(CpgJoinRequest.Id));
            List(next, number);
        });
        using CpgConnection third = await ConnectAsync();
        await third.JoinAsync("again");
        _ = await joined;
        Assert.That(number, Is.Not.EqualTo((uint)Environment.ProcessId));
        Assert.That(third.Self, Is.EqualTo(new CpgMember(new NodeId(1), number)));
    }

    [Test]
    public async Task List_of_groups_that_is_cancelled_halfway_ends_its_iterator_without_another_call()
    {
        const ulong Iterator = 77;
        byte[] member = RawPeer.Response(10, 168, 1).Put(24, 5).Put(32, "group").Put(160, 1).Put(164, 7);
        Task<RawPeer> halfway = Daemon.ServeAsync(peer =>
        {
            AcceptClient(peer);
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.Response(9, 32, 1).Put(24, Iterator));
            _ = peer.ReadRequest();
            peer.Respond(member);
        });
        using CpgConnection connection = await ConnectAsync();
        using CancellationTokenSource stop = new();
        Task listing = connection.GetGroupsAsync(stop.Token).AsTask();
        RawPeer daemon = await halfway;
        await Wait.UntilAsync(() => daemon.HasRequest, "the request for the second member");

        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => listing.WaitAsync(Wait.Bound));

        _ = daemon.ReadRequest();
        daemon.Respond(member);
        Assert.That(daemon.ReadRequest(), Is.EqualTo(Bytes(new CpgIterFinalizeRequest(Iterator).WriteTo)));
    }

    private static void AcceptClient(RawPeer peer)
    {
        peer.AcceptSharedMemory();
        _ = peer.ReadRequest();
        peer.Respond(Bytes(new CpgLocalGetResponse(CorosyncError.Ok, new NodeId(1)).WriteTo));
    }

    private static void LetLeave(RawPeer peer)
    {
        peer.Respond(Status(CpgLeaveRequest.ResponseId));
        Assert.That(peer.ReadRequest()[0], Is.EqualTo(CpgFinalizeRequest.Id));
        peer.Respond(Status(CpgFinalizeRequest.ResponseId));
        peer.WaitClosed();
    }

    // The answers to the requests of an iterator.
    private static byte[][][] Members(params uint[] processes) =>
    [
        [Bytes(new CpgIterInitResponse(CorosyncError.Ok, 1).WriteTo)],
        .. processes.Select(static byte[][] (process) =>
            [Bytes(new CpgIterNextResponse(CorosyncError.Ok, "group", new(new NodeId(1), process)).WriteTo)]),
        [Bytes(new CpgIterNextResponse(CorosyncError.NoSections).WriteTo)],
        [Status(CpgIterFinalizeRequest.ResponseId)],
    ];

    private static void List(RawPeer peer, params uint[] processes)
    {
        foreach (byte[][] step in Members(processes))
        {
            _ = peer.ReadRequest();
            peer.Respond(step[0]);
        }
    }

    private ValueTask<CpgConnection> ConnectAsync(TimeSpan? timeout = null) => CpgConnection.ConnectAsync(
        WithLimits(new CpgConnectionOptions()) with { RequestTimeout = timeout ?? Wait.Bound });

    // A daemon that forms a ring: it has taken the join and has not carried it out. Ends when it is asked to end the
    // membership, which is not answered.
    private Task<RawPeer> ServeUntilEndAsync(TaskCompletionSource asked) => Daemon.ServeAsync(peer =>
    {
        AcceptClient(peer);
        List(peer);
        _ = peer.ReadRequest();
        peer.Respond(Status(CpgJoinRequest.Id));
        byte[][][] list = Members();
        for (int step = 0; peer.ReadRequest()[0] != CpgLeaveRequest.Id; step++)
        {
            peer.Respond(list[step % list.Length][0]);
            _ = asked.TrySetResult();
        }
    });

    private static byte[] Bytes(Writer write)
    {
        byte[] bytes = new byte[20_000];
        return bytes[..write(bytes)];
    }
}
