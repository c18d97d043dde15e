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
    [Category(Lane.Slow)]
    public void An_answer_that_never_comes_ends_the_connection_and_not_every_later_call([Values] bool async)
    {
        Assert.ThrowsAsync<IpcException>(() => Start(async, Short, out _));
        _ = Peer.ReadRequest();
        IpcException? e = null;
        Wait.Until(
            () => (e = Assert.CatchAsync<IpcException>(() => Start(async, Short, out _))) is IpcClosedException,
            "the end of the connection");
        Assert.That(e!.Message, Does.StartWith("The daemon took a request and did not answer it within 1 s."));
        Peer.WaitClosed();
    }

    [Test]
    [Category(Lane.Slow)]
    public async Task A_daemon_that_takes_no_request_may_stand_still_for_longer([Values] bool async)
    {
        // The request lies there unread, as while the daemon stands still or forms a ring.
        Assert.ThrowsAsync<IpcException>(() => Start(async, Short, out _));
        Assert.ThrowsAsync<IpcException>(() => Start(async, TimeSpan.FromSeconds(1.5), out _));
        Task<int> last = Start(async, Long, out _);
        _ = Peer.ReadRequest();
        Peer.Respond(RawPeer.QuorateResponse(true));
        _ = Peer.ReadRequest();
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(last), Is.EqualTo(32));
    }
}
