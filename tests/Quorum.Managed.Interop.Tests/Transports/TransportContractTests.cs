using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// What a connection promises holds with the real daemon on both transports, at an abstract address and at a path.
/// </summary>
[TestFixture(ClusterIpc.SharedMemory, false, WaitStrategy.Adaptive)]
[TestFixture(ClusterIpc.SharedMemory, true, WaitStrategy.Adaptive)]
[TestFixture(ClusterIpc.Socket, false, WaitStrategy.Adaptive)]
[TestFixture(ClusterIpc.Socket, true, WaitStrategy.Adaptive)]
[TestFixture(ClusterIpc.SharedMemory, false, WaitStrategy.Polling)]
[TestFixture(ClusterIpc.Socket, false, WaitStrategy.Polling)]
public sealed class TransportContractTests(ClusterIpc ipc, bool path, WaitStrategy strategy)
    : TransportFixture(ipc, path, strategy)
{
    [Test]
    public void Connect_reports_the_daemon_and_its_transport()
    {
        using QuorumConnection connection = Connect();
        Assert.Multiple(() =>
        {
            Assert.That(
                connection.ConnectionType,
                Is.EqualTo(Ipc == ClusterIpc.Socket ? IpcConnectionType.Socket : IpcConnectionType.SharedMemory));
            Assert.That(connection.Address.IsPath, Is.EqualTo(IsPath));
            Assert.That(connection.Daemon.ProcessId, Is.EqualTo(Node.Pid));
            Assert.That(connection.QuorumType, Is.EqualTo(QuorumType.Set));
        });
    }

    [Test]
    public async Task Tracking_gives_the_present_state_first()
    {
        using QuorumConnection connection = Connect();
        await connection.TrackStartAsync(TrackFlags.Changes);
        await using IAsyncEnumerator<QuorumNotification> notifications =
            connection.ReadNotificationsAsync().GetAsyncEnumerator();
        NodeListChanged nodes = (NodeListChanged)await NextAsync(notifications);
        Assert.That(nodes.Members, Is.EqualTo(new[] { new NodeId(1) }));
        QuorumChanged quorum = (QuorumChanged)await NextAsync(notifications);
        Assert.That(quorum.RingId, Is.EqualTo(nodes.RingId));
        Assert.That(quorum.Quorate, Is.EqualTo(connection.GetQuorate()));
        await connection.TrackStopAsync();
    }

    [Test]
    public void Many_requests_from_many_threads_are_all_answered()
    {
        using QuorumConnection connection = Connect();
        Task[] callers = [.. Enumerable.Range(0, 4).Select(caller => Task.Run(async () =>
        {
            for (int i = 0; i < 500; i++)
            {
                _ = connection.GetQuorate();
                _ = await connection.GetQuorateAsync();
            }
        }))];
        Assert.That(Task.WaitAll(callers, Patience));
    }

    [Test]
    public async Task Connecting_again_and_again_leaves_nothing()
    {
        IReadOnlySet<string> files = LeakCheck.Take([Node.Pid]).SharedMemory;
        IReadOnlyList<string> leaked = await HeldResources.LeakedByAsync(() =>
        {
            using QuorumConnection connection = Connect();
            _ = connection.GetQuorate();
            return Task.CompletedTask;
        });
        Assert.That(leaked, Is.Empty);

        // The daemon removes the files of a closed connection some time after the close.
        await Wait.UntilAsync(
            () => LeakCheck.Take([Node.Pid]).SharedMemory.IsSubsetOf(files), "the removal of the files", Patience);
    }

    // The answer that is late is longer than the one that the next call has room for.
    [Test]
    public async Task Connection_is_usable_after_the_daemon_has_stood_still()
    {
        using QuorumConnection connection = Connect(TimeSpan.FromMilliseconds(100));
        for (int i = 0; i < 5; i++)
        {
            await Cluster.PauseAsync(1);
            QuorumException e = Assert.Throws<QuorumException>(() => connection.GetQuorate())!;
            Assert.That(e.Errno, Is.EqualTo(Errno.ETIMEDOUT));
            await Cluster.ContinueAsync(1);
            Wait.Until(HasStopped, "an answer to trackstop");
        }

        bool HasStopped()
        {
            try
            {
                connection.TrackStop();
                return true;
            }
            catch (QuorumException e) when (e.Errno == Errno.ETIMEDOUT)
            {
                return false;
            }
        }
    }

    [Test]
    public async Task Death_of_the_daemon_ends_every_kind_of_wait()
    {
        using QuorumConnection asking = Connect();
        using QuorumConnection listening = Connect();
        using QuorumConnection polled = Connect();
        Task reading = Task.Run(async () =>
        {
            await foreach (QuorumNotification _ in listening.ReadNotificationsAsync())
            {
                // Tracking is off: there are none.
            }
        });
        await Cluster.PauseAsync(1);
        Task<bool> request = OwnThread.Run(asking.GetQuorate);
        Task<bool> requestAsync = polled.GetQuorateAsync().AsTask();
        Assert.That(reading.IsCompleted, Is.False);
        Task killing = Cluster.KillAsync(1);
        foreach (Task waiting in (Task[])[request, requestAsync, reading])
        {
            QuorumConnectionClosedException e =
                (await Assert.ThrowsAsync<QuorumConnectionClosedException>(() => waiting.WaitAsync(Patience)))!;
            Assert.That(e.Error, Is.EqualTo(CorosyncError.Library));
            Assert.That(e.Errno, Is.EqualTo(Errno.ENOTCONN));
        }

        await killing;
        await Cluster.StartNodeAsync(1);
        using QuorumConnection again = Connect();
        Assert.That(() => again.GetQuorate(), Throws.Nothing);
    }
}
