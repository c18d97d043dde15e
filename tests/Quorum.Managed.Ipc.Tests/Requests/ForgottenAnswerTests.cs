using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// A daemon that takes a request and never answers it, as corosync 3.1.2 does with one of cfg.
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public class ForgottenAnswerTests(IpcConnectionType transport) : RequestFixture(transport, WaitStrategy.Adaptive)
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    [SetUp]
    public void TakeAnAnswerForLostSoon() => Connection.Requests.AnswerTimeout = TimeSpan.FromSeconds(1);

    [Test]
    public void The_time_for_an_answer_is_a_second_by_default()
    {
        (IpcConnection connection, _) = Connect(Options);
        using (connection)
        {
            Assert.That(connection.Requests.AnswerTimeout, Is.EqualTo(TimeSpan.FromSeconds(1)));
        }
    }

    [Test]
    [Category(Lane.Slow)]
    public async Task An_answer_that_never_comes_ends_the_connection_and_not_every_later_call([Values] bool async)
    {
        await Assert.ThrowsAsync<IpcException>(() => Start(async, Short, out _));
        _ = Peer.ReadRequest();
        IpcException? e;
        using CancellationTokenSource bound = new(Wait.Bound);
        do
        {
            e = await Assert.CatchAsync<IpcException>(() => Start(async, Short, out _));
        }
        while (e is not IpcClosedException && !bound.IsCancellationRequested);

        Assert.That(e, Is.InstanceOf<IpcClosedException>());
        Assert.That(e!.Message, Does.StartWith("The daemon took a request and did not answer it within 1 s."));
        Peer.WaitClosed();
    }

    [Test]
    public async Task The_time_for_an_answer_begins_when_the_daemon_takes_the_request()
    {
        using CancellationTokenSource cancel = new();
        Task<int> first = Connection.RequestAsync(Ask, new byte[64], Long, cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(first));

        // Each of these calls times out, and leaves the connection open.
        Connection.Requests.AnswerTimeout = TimeSpan.Zero;
        Assert.Throws<IpcException>(() => Connection.Request(Ask, new byte[64], Short / 4));
        Connection.Requests.AnswerTimeout = Long;
        _ = Peer.ReadRequest();
        Assert.Throws<IpcException>(() => Connection.Request(Ask, new byte[64], Short / 4));
    }

    [Test]
    [Category(Lane.Slow)]
    public async Task A_daemon_that_takes_no_request_may_stand_still_for_longer([Values] bool async)
    {
        // The request lies there unread, as while the daemon stands still or forms a ring.
        await Assert.ThrowsAsync<IpcException>(() => Start(async, Short, out _));
        await Assert.ThrowsAsync<IpcException>(() => Start(async, TimeSpan.FromSeconds(1.5), out _));
        Task<int> last = Start(async, Long, out _);
        _ = Peer.ReadRequest();
        Peer.Respond(RawPeer.QuorateResponse(true));
        _ = Peer.ReadRequest();
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(last), Is.EqualTo(32));
    }
}
