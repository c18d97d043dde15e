using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// Requests, where rings differ from datagrams.
[TestFixture(WaitStrategy.Adaptive)]
[TestFixture(WaitStrategy.Blocking)]
[TestFixture(WaitStrategy.Polling)]
public class RingRequestTests(WaitStrategy strategy) : RequestFixture(IpcConnectionType.SharedMemory, strategy)
{
    [TestCase(32u, 0xDEADBEEF, Description = "a chunk without the magic")]
    [TestCase(0xFFFFFFFF, RawRing.Committed, Description = "a chunk larger than the ring")]
    public async Task Response_that_is_no_chunk_closes_the_connection(uint size, uint magic)
    {
        Task<int> asking = Start(false, Long, out _);
        _ = Peer.ReadRequest();
        Peer.ResponseRing.Write(new byte[32], size, magic);
        IpcClosedException e = (await Assert.ThrowsAsync<IpcClosedException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.Errno, Is.EqualTo(Errno.EBADMSG));
        Peer.WaitClosed();
    }

    [Test]
    public async Task Request_that_does_not_fit_into_the_ring_waits_and_overwrites_nothing([Values] bool async)
    {
        byte[] first = RawPeer.Request(1, 40_000);
        byte[] second = RawPeer.Request(2, 40_000);

        // The daemon answers the first request, but leaves it in the ring.
        Peer.Respond(RawPeer.QuorateResponse(true));
        _ = Connection.Request(first, new byte[64], Long);
        Task<int> asking = async
            ? Connection.RequestAsync(second, new byte[64], Long).AsTask()
            : OwnThread.RunUntilAsleep(() => Connection.Request(second, new byte[64], Long));
        Assert.That(Peer.RequestRing.SemaphoreValue, Is.EqualTo(1));
        Assert.That(Peer.ReadRequest().SequenceEqual(first));
        Assert.That(Peer.ReadRequest().SequenceEqual(second));
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(asking), Is.EqualTo(32));
    }

    [Test]
    public async Task Dispose_during_a_request_counts_the_client_out_of_the_rings([Values] bool async)
    {
        Task<int> asking = Start(async, Timeout.InfiniteTimeSpan, out _);
        _ = Peer.ReadRequest();
        Connection.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => Wait.ForAsync(asking));
        Peer.WaitClosed();
        Assert.That(Peer.ResponseRing.ReferenceCount, Is.EqualTo(1));
    }

    // The runtime interrupts a thread only where the runtime itself makes it wait, as this strategy does.
    [Test]
    public async Task Interrupted_thread_ends_its_own_call_and_no_request_of_others()
    {
        (IpcConnection connection, RawPeer peer) = Connect(Options with { WaitStrategy = WaitStrategy.Polling });
        using (connection)
        using (peer)
        {
            Task<int> awaited = connection.RequestAsync(Ask, new byte[64], Long).AsTask();
            // The first ones wait for the turn, and the later ones have it.
            for (int i = 0; i < 20; i++)
            {
                Thread? waiting = null;
                Task<int> interrupted = OwnThread.RunUntilAsleep(() =>
                {
                    Volatile.Write(ref waiting, Thread.CurrentThread);
                    return connection.Request(Ask, new byte[64], Long);
                });
                waiting!.Interrupt();
                await Assert.ThrowsAsync<ThreadInterruptedException>(() => Wait.ForAsync(interrupted));
            }

            Assert.That(awaited.IsCompleted, Is.False);
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.QuorateResponse(true));
            Assert.That(await Wait.ForAsync(awaited), Is.EqualTo(32));
        }
    }

    // Other requests may have come while the thread had the turn.
    [Test]
    public async Task Interrupted_thread_leaves_what_was_sent_to_others()
    {
        (IpcConnection connection, RawPeer peer) = Connect(Options with { WaitStrategy = WaitStrategy.Polling });
        using (connection)
        using (peer)
        {
            Task request = Task.CompletedTask;
            Task asking = OwnThread.Run(() =>
            {
                Thread.CurrentThread.Interrupt();
                try
                {
                    request = connection.RequestAsync(Ask, new byte[64], Long).AsTask();
                }
                catch (ThreadInterruptedException)
                {
                    // Not if another thread took over before this one had to wait.
                }
            });
            await Wait.ForAsync(asking);
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.QuorateResponse(true));
            await Wait.UntilAsync(() => peer.ResponseRing.SemaphoreValue == 0, "somebody taking the response");
            await Wait.ForAsync(request);
        }
    }
}
