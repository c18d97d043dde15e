using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>A member sends as early and as late as it can.</summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class FirstAndLastMessageTests(ClusterIpc ipc) : CorosyncFixture
{
    private const string Group = "short-lived";

    private CorosyncCluster _cluster = null!;

    private NetworkNamespace Network => _cluster.Node(1).Network;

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

    // The event and the end of Join race, and either may win.
    [Test]
    public async Task Member_can_send_and_leave_in_the_callback_of_its_own_join()
    {
        using ManagedMember other = new(Network, Group);
        using CancellationTokenSource limit = new(Patience);
        CpgCallbacks callbacks = new()
        {
            GroupChanged = static (connection, _) =>
            {
                connection.Send("state"u8);
                connection.Leave();
            },
        };
        for (int round = 0; round < 50; round++)
        {
            using CpgConnection member = ManagedMember.Connect(Network, new() { Callbacks = callbacks });
            Task reading = Task.Run(() => member.Dispatch(DispatchFlags.One, limit.Token));
            await member.JoinAsync(Group);
            await reading;
            Assert.That(member.Group, Is.Null);
            Assert.That(await MessagesUntilOneLeavesAsync(other), Is.EqualTo(1));
        }
    }

    [Test]
    public async Task Messages_that_the_daemon_has_not_taken_survive_the_end_of_the_connection(
        [Values("Dispose", "DisposeAsync", "cancelled leave")] string end)
    {
        using ManagedMember other = new(Network, Group);
        using ManagedMember sender = new(Network, Group, new() { LingerTime = Wait.Bound });
        CpgConnection connection = sender.Connection;
        await _cluster.PauseAsync(1);
        connection.SendAll(new ReadOnlyMemory<byte>[8]);
        Task closing = end switch
        {
            "Dispose" => Task.Run(connection.Dispose),
            "DisposeAsync" => connection.DisposeAsync().AsTask(),
            _ => CancelLeave(),
        };
        await _cluster.ContinueAsync(1);
        await closing.WaitAsync(Wait.Bound);
        Assert.That(await MessagesUntilOneLeavesAsync(other), Is.EqualTo(8));

        async Task CancelLeave()
        {
            await Assert.CatchAsync<OperationCanceledException>(
                async () => await connection.LeaveAsync(new(canceled: true)));
            Assert.Throws<ObjectDisposedException>(() => connection.Send([]));
        }
    }

    [Test]
    public async Task Dispose_returns_although_the_daemon_never_takes_the_message()
    {
        using ManagedMember sender = new(Network, Group);
        await _cluster.PauseAsync(1);
        sender.Send("last"u8);
        await Task.Run(sender.Dispose).WaitAsync(Wait.Bound);
    }

    [Test]
    public async Task Dispose_does_not_wait_for_a_daemon_that_has_died()
    {
        using ManagedMember sender = new(Network, Group, new() { LingerTime = 2 * Wait.Bound });
        await _cluster.PauseAsync(1);
        sender.Send("last"u8);
        await _cluster.KillAsync(1);
        await sender.Connection.DisposeAsync().AsTask().WaitAsync(Wait.Bound);
    }

    [Test]
    public async Task Dispose_does_not_wait_if_the_daemon_has_taken_the_message()
    {
        using ManagedMember sender = new(Network, Group);
        sender.Send("last"u8);
        _ = sender.Connection.GetMembers(Group);
        await _cluster.PauseAsync(1);
        Task unanswered = sender.Connection.GetMembersAsync(Group).AsTask();
        Assert.That(sender.Connection.DisposeAsync().AsTask().IsCompletedSuccessfully);
        await Assert.CatchAsync<ObjectDisposedException>(() => unanswered);
    }

    [Test]
    public async Task Connection_of_a_lease_closes_without_waiting_for_its_message()
    {
        using ManagedMember sender = new(Network, Group, new() { HasPrivateGroup = true });
        await _cluster.PauseAsync(1);
        sender.Send("last"u8);
        Assert.That(sender.Connection.DisposeAsync().AsTask().IsCompletedSuccessfully);
    }

    [Test]
    public void Errors_of_misuse_describe_the_call_that_was_made()
    {
        using CpgConnection group = ManagedMember.Connect(Network);
        using QuorumConnection quorum = Network.Run(() => QuorumConnection.Connect(PatientOptions.Local));
        quorum.TrackStart(TrackFlags.ChangesOnly);
        using (Assert.EnterMultipleScope())
        {
            Assert.That(Assert.Throws<ArgumentNullException>(() => group.Join(null!))!.ParamName, Is.EqualTo("group"));
            Assert.That(Assert.Throws<InvalidOperationException>(group.Leave)!.Message, Does.Not.Contain("send"));
            Assert.That(
                Assert.Throws<QuorumRefusedException>(() => quorum.TrackStart(TrackFlags.ChangesOnly))!.Message,
                Does.EndWith("already tracking."));
        }
    }

    private static async Task<int> MessagesUntilOneLeavesAsync(ManagedMember member)
    {
        using CancellationTokenSource limit = new(Patience);
        return await member.Connection.ReadNotificationsAsync(limit.Token)
            .TakeWhile(static notification => notification is not CpgGroupChanged { Left.Count: > 0 })
            .CountAsync(static notification => notification is CpgMessage, limit.Token);
    }
}
