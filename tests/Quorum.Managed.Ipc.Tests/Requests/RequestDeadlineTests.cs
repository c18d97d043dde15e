using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// One limit for all of a request: the wait for other callers, sending, and the response.
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public class RequestDeadlineTests(IpcConnectionType transport) : RequestFixture(transport, WaitStrategy.Adaptive)
{
    [Test]
    public async Task A_request_behind_a_caller_that_stays_fails_with_its_own_limit_in_the_message(
        [Values] bool firstAsync, [Values] bool async)
    {
        Task<int> first = Start(firstAsync, Long, out _);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
        Task<int> asking = Start(async, TimeSpan.FromMilliseconds(20), out _);
        IpcException e = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.Errno, Is.EqualTo(Errno.ETIMEDOUT));
        Assert.That(e.Message, Does.Contain("within 0.02 s"));
        Assert.That(Peer.HasRequest, Is.False);
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(first), Is.EqualTo(32), "the first caller's response");
    }

    [Test]
    public async Task An_awaited_request_behind_a_caller_that_stays_can_be_cancelled([Values] bool firstAsync)
    {
        Task<int> first = Start(firstAsync, Long, out _);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
        using CancellationTokenSource cancel = new();
        Task<int> asking = Connection.RequestAsync(Ask, new byte[64], Long, cancel.Token).AsTask();
        await cancel.CancelAsync();
        OperationCanceledException e =
            (await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.CancellationToken, Is.EqualTo(cancel.Token));
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(first), Is.EqualTo(32));
        Assert.That(Peer.HasRequest, Is.False);
    }

    [Test]
    public async Task A_request_that_gets_its_turn_after_its_limit_sends_nothing([Values] bool async)
    {
        TimeSpan limit = TimeSpan.FromSeconds(7);
        // The default deadline is past.
        BytesExchange late = BytesExchange.Create(Ask, 64, new RequestLimits(default, limit, Connection.Address));
        if (async)
        {
            Connection.Requests.Start(late);
        }

        Task asking = async
            ? new ValueTask(late, late.Version).AsTask()
            : OwnThread.Run(() => Connection.Requests.Run(late));
        IpcException e = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.Errno, Is.EqualTo(Errno.ETIMEDOUT));
        Assert.That(e.Message, Does.Contain($"{Connection.Address} did not answer within 7 s"));
        Assert.That(Peer.HasRequest, Is.False);
    }

    [Test]
    public async Task The_message_never_says_within_0_s([Values] bool async)
    {
        Task<int> asking = Start(async, TimeSpan.FromMicroseconds(100), out _);
        IpcException e = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.Message, Does.Contain("within 0.0001 s"));
    }

    [Test]
    public async Task Connect_ends_at_a_deadline_that_comes_before_its_timeout([Values] bool blocking)
    {
        using RawDaemon silent = new();
        IpcConnectionOptions options =
            Options with { Addresses = [IpcAddress.Abstract(silent.Name)], ConnectTimeout = TimeSpan.FromHours(1) };
        Task connecting = OwnThread.Run(
            () => new IpcConnector(options, default).ConnectAsync(blocking, CancellationToken.None).AsTask()).Unwrap();
        IpcException e = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(connecting)))!;
        Assert.That(e.Message, Does.Contain("within 3600 s"));
    }
}
