using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>
/// A connection gives its descriptors and mappings back without the help of the garbage collector. A service that
/// allocates little and reconnects often would otherwise reach its limit of open files.
/// </summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
[NonParallelizable]
public sealed class LeakTests(IpcConnectionType transport) : QuorumConnectionFixture
{
    private static readonly byte[] Event = RawEvents.Quorum(true, 1, 1);

    public enum Failure
    {
        Refusal,
        EndBeforeAnswer,
        UnknownTransport,
        MissingFile,
        EmptyName,
        EndAfterHandshake,
        MalformedType,
    }

    public enum WaitEnd
    {
        Event,
        Cancellation,
        Disposal,
        Death,
    }

    [Test]
    public Task Connection_that_is_disposed_leaves_nothing([Values] bool async) => AssertNoLeakAsync(async () =>
    {
        (QuorumConnection connection, RawPeer peer) = await ConnectAsync(answer: Accept, async: async);
        using (connection)
        using (peer)
        {
            _ = connection.PollHandle;
            Task<bool> asking = GetQuorateAsync(connection, async);
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.QuorateResponse(true));
            Assert.That(await Wait.ForAsync(asking));
        }
    });

    [Test]
    public Task Connect_that_fails_leaves_nothing([Values] Failure failure) => AssertNoLeakAsync(async () =>
    {
        using RawDaemon daemon = new();
        QuorumConnectionOptions options = Options with { Endpoint = QuorumEndpoint.Abstract(daemon.Name) };
        Task<QuorumConnection> connecting = QuorumConnection.ConnectAsync(options).AsTask();
        Fail(daemon, failure);
        await Assert.ThrowsAsync<QuorumConnectException>(() => Wait.ForAsync(connecting));
    });

    [Test]
    public Task Connect_without_a_listener_leaves_nothing() => AssertNoLeakAsync(() =>
    {
        QuorumConnectionOptions options = Options with { Endpoint = QuorumEndpoint.Abstract(Daemon.Name + "-nobody") };
        Assert.Throws<QuorumConnectException>(() => QuorumConnection.Connect(options));
        return Task.CompletedTask;
    });

    [Test]
    public Task Connect_that_tries_again_leaves_nothing() => AssertNoLeakAsync(async () =>
    {
        Task<QuorumConnection> connecting = OwnThread.Run(() => QuorumConnection.Connect(Options));
        using RawPeer starting = Daemon.Accept();
        starting.Send(RawPeer.Refusal(-Errno.EAGAIN));
        using RawPeer started = Daemon.Accept();
        Accept(started);
        (await Wait.ForAsync(connecting)).Dispose();
    });

    [Test]
    public Task Connect_that_is_cancelled_leaves_nothing([Values] bool afterHandshake) => AssertNoLeakAsync(async () =>
    {
        using CancellationTokenSource cancel = new();
        Task<QuorumConnection> connecting = QuorumConnection.ConnectAsync(Options, cancel.Token).AsTask();
        using RawPeer peer = Daemon.Accept();
        if (afterHandshake)
        {
            _ = Handshake(peer).ReadRequest();
        }

        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(connecting));
    });

    [Test]
    public Task Dispatch_that_waited_with_a_token_leaves_nothing([Values] WaitEnd end) => AssertNoLeakOfWaitAsync(
        end,
        static (connection, token) => OwnThread.RunUntilAsleep(() => connection.Dispatch(DispatchFlags.One, token)));

    [Test]
    public Task Await_foreach_that_waited_leaves_nothing([Values] WaitEnd end) => AssertNoLeakOfWaitAsync(
        end,
        static async (connection, token) =>
        {
            await foreach (QuorumNotification _ in connection.ReadNotificationsAsync(token))
            {
                break;
            }
        });

    private static async Task AssertNoLeakAsync(Func<Task> round) =>
        Assert.That(await HeldResources.LeakedByAsync(round), Is.Empty);

    private Task AssertNoLeakOfWaitAsync(WaitEnd end, Func<QuorumConnection, CancellationToken, Task> startWaiting) =>
        AssertNoLeakAsync(async () =>
        {
            (QuorumConnection connection, RawPeer peer) = Connect(Options, Accept);
            using (connection)
            using (peer)
            using (CancellationTokenSource cancel = new())
            {
                Task waiting = Wait.ForAsync(startWaiting(connection, cancel.Token));
                switch (end)
                {
                    case WaitEnd.Event:
                        Assert.That(peer.SendEvent(Event));
                        await waiting;
                        break;
                    case WaitEnd.Cancellation:
                        await cancel.CancelAsync();
                        await Assert.CatchAsync<OperationCanceledException>(() => waiting);
                        break;
                    case WaitEnd.Disposal:
                        connection.Dispose();
                        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
                        break;
                    case WaitEnd.Death:
                        peer.Die();
                        await Assert.ThrowsAsync<QuorumConnectionClosedException>(() => waiting);
                        break;
                }
            }
        });

    private void Fail(RawDaemon daemon, Failure failure)
    {
        RawPeer peer = daemon.Accept();
        switch (failure)
        {
            case Failure.Refusal:
                peer.Send(RawPeer.Refusal(-Errno.EACCES));
                break;
            case Failure.EndBeforeAnswer:
                peer.Die();
                break;
            case Failure.UnknownTransport:
                peer.Send(RawPeer.Acceptance(77, 65536, "a", "b", "c"));
                break;
            case Failure.MissingFile:
                // The client tries a second time if something is missing.
                AcceptWithBadLastName(peer, static name => name + "-missing");
                AcceptWithBadLastName(daemon.Accept(), static name => name + "-missing");
                break;
            case Failure.EmptyName:
                AcceptWithBadLastName(peer, static _ => "");
                break;
            case Failure.EndAfterHandshake:
                _ = Handshake(peer).ReadRequest();
                peer.Die();
                break;
            case Failure.MalformedType:
                _ = Handshake(peer).ReadRequest();
                peer.Respond(new byte[3]);
                break;
        }
    }

    // The client has already opened and mapped other files when it comes to the last name.
    private void AcceptWithBadLastName(RawPeer peer, Func<string, string> spoil)
    {
        if (transport == IpcConnectionType.SharedMemory)
        {
            string[] names = peer.CreateRings();
            peer.Send(RawPeer.Acceptance(1, 65536, names[0], names[1], spoil(names[2])));
        }
        else
        {
            RawDatagrams made = peer.CreateSockets();
            peer.Send(RawPeer.Acceptance(0, 65536, made.ControlPath, spoil(made.BaseName), ""));
        }
    }

    private void Accept(RawPeer peer) => Handshake(peer).AnswerType();

    private RawPeer Handshake(RawPeer peer) =>
        transport == IpcConnectionType.Socket ? peer.AcceptSocket() : peer.AcceptSharedMemory();
}
