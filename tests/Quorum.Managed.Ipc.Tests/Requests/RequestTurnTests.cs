using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// Callers that block and callers that await, one after the other.
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public class RequestTurnTests(IpcConnectionType transport) : RequestFixture(transport, WaitStrategy.Adaptive)
{
    [Test]
    public async Task Awaited_requests_are_answered_in_their_order()
    {
        Task<int>[] asking = [.. Enumerable.Range(1, 10).Select(
            i => Connection.RequestAsync(RawPeer.Request(i), new byte[64], Long).AsTask())];
        for (int i = 0; i < asking.Length; i++)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(RawPeer.Request(i + 1)));
            Assert.That(asking.Skip(i).Any(static task => task.IsCompleted), Is.False);
            Peer.Respond(RawPeer.QuorateResponse(true));
            Assert.That(await Wait.ForAsync(asking[i]), Is.EqualTo(32));
        }
    }

    // A connection has one order for what a thread asks for, in whichever way.
    [Test]
    public async Task A_caller_that_blocks_does_not_overtake_what_it_has_awaited_before()
    {
        Task<int>[] awaited = [];
        Task<int> last = OwnThread.Run(() =>
        {
            Volatile.Write(ref awaited, [.. Enumerable.Range(1, 3).Select(
                i => Connection.RequestAsync(RawPeer.Request(i), new byte[64], Long).AsTask())]);
            return Connection.Request(RawPeer.Request(4), new byte[64], Long);
        });
        for (int i = 1; i <= 4; i++)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(RawPeer.Request(i)));
            Peer.Respond(RawPeer.QuorateResponse(true));
        }

        Assert.That(await Wait.ForAsync(last), Is.EqualTo(32));
        Assert.That(await Wait.ForAsync(Task.WhenAll(Volatile.Read(ref awaited))), Is.All.EqualTo(32));
    }

    [Test]
    public async Task A_caller_that_blocks_behind_awaited_requests_keeps_its_own_limit()
    {
        Task<int> first = Connection.RequestAsync(RawPeer.Request(1), new byte[64], Long).AsTask();
        Task<int> second = Connection.RequestAsync(RawPeer.Request(2), new byte[64], Long).AsTask();
        IpcException e = Assert.Throws<IpcException>(
            () => Connection.Request(RawPeer.Request(3), new byte[64], TimeSpan.FromMilliseconds(20)))!;
        Assert.That(e.Errno, Is.EqualTo(Errno.ETIMEDOUT));
        for (int i = 1; i <= 2; i++)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(RawPeer.Request(i)));
            Peer.Respond(RawPeer.QuorateResponse(true));
        }

        Assert.That(await Wait.ForAsync(Task.WhenAll(first, second)), Is.All.EqualTo(32));
    }

    // A program may block all threads of its pool in calls of this connection.
    [Test]
    public void A_caller_that_blocks_goes_on_with_awaited_requests_when_the_pool_does_not()
    {
        using BlockedPool blocked = new();
        ValueTask<int> first = Connection.RequestAsync(Ask, new byte[64], Long);
        ValueTask<int> second = Connection.RequestAsync(Ask, new byte[64], Long);
        Task<int> third = OwnThread.RunUntilAsleep(() => Connection.Request(Ask, new byte[64], Long));
        Task<int> fourth = OwnThread.RunUntilAsleep(() => Connection.Request(Ask, new byte[64], Long));
        for (int i = 0; i < 4; i++)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
            Peer.Respond(RawPeer.QuorateResponse(true));
        }

        // The time limit of other waits needs a thread of the pool.
        Assert.That(((IAsyncResult)third).AsyncWaitHandle.WaitOne(Long));
        Assert.That(((IAsyncResult)fourth).AsyncWaitHandle.WaitOne(Long));
        Assert.That(first.IsCompletedSuccessfully && second.IsCompletedSuccessfully);
    }

    // Without the pool, it is the blocking caller that works on the awaited request.
    [Test]
    public void A_caller_that_blocks_keeps_its_own_limit_while_it_works_on_an_awaited_request()
    {
        using BlockedPool blocked = new();
        ValueTask<int> awaited = Connection.RequestAsync(Ask, new byte[64], Long);

        IpcException e = Assert.Throws<IpcException>(
            () => Connection.Request(Ask, new byte[64], TimeSpan.FromMilliseconds(20)))!;

        Assert.That((e.Errno, awaited.IsCompleted), Is.EqualTo((Errno.ETIMEDOUT, false)));
    }

    [Test]
    public void An_awaited_request_can_be_cancelled_while_a_caller_that_blocks_works_on_an_earlier_one()
    {
        using BlockedPool blocked = new();
        using CancellationTokenSource cancel = new();
        ValueTask<int> first = Connection.RequestAsync(Ask, new byte[64], Timeout.InfiniteTimeSpan);
        ValueTask<int> second = Connection.RequestAsync(Ask, new byte[64], Timeout.InfiniteTimeSpan, cancel.Token);
        Task<int> third = StartUntilItWaits(async: false, Timeout.InfiniteTimeSpan, out _);

        cancel.Cancel();

        Wait.Until(() => second.IsCanceled, "the end of the cancelled request");
        for (int i = 0; i < 2; i++)
        {
            _ = Peer.ReadRequest();
            Peer.Respond(RawPeer.QuorateResponse(true));
        }

        Assert.That(((IAsyncResult)third).AsyncWaitHandle.WaitOne(Long) && first.IsCompletedSuccessfully);
    }

    // Long requests borrow their memory. If two of them got the same memory, the daemon would get the wrong question.
    [Test]
    public async Task Long_requests_that_wait_together_keep_their_own_bytes_after_earlier_calls()
    {
        foreach (byte[] earlier in (byte[][])[RawPeer.Request(1, 3000), Ask, Ask])
        {
            Peer.Respond(RawPeer.QuorateResponse(true));
            _ = Connection.Request(earlier, new byte[64], Long);
            _ = Peer.ReadRequest();
        }

        Peer.FlowControl = 2;
        byte[][] requests = [.. Enumerable.Range(2, 3).Select(static id => RawPeer.Request(id, 3000))];
        Task<int>[] asking = [.. requests.Select(one => Connection.RequestAsync(one, new byte[64], Long).AsTask())];
        Peer.FlowControl = 0;
        foreach (byte[] request in requests)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(request));
            Peer.Respond(RawPeer.QuorateResponse(true));
        }

        await Wait.ForAsync(Task.WhenAll(asking));
    }

    [Test]
    public async Task A_caller_that_awaits_is_not_starved_by_callers_that_block()
    {
        using CancellationTokenSource stop = new();
        byte[] last = RawPeer.Request(1);
        Task answering = OwnThread.Run(() =>
        {
            for (bool isLast = false; !isLast;)
            {
                isLast = Peer.ReadRequest().SequenceEqual(last);
                Peer.Respond(RawPeer.QuorateResponse(true));
            }
        });
        Task<int>[] busy = [.. Enumerable.Range(0, 4).Select(_ => OwnThread.Run(() =>
        {
            int calls = 0;
            while (!stop.IsCancellationRequested)
            {
                _ = Connection.Request(Ask, new byte[64], Long);
                calls++;
            }

            return calls;
        }))];
        for (int i = 0; i < 200; i++)
        {
            _ = await Wait.ForAsync(Connection.RequestAsync(Ask, new byte[64], Long).AsTask());
        }

        await stop.CancelAsync();
        Assert.That(await Wait.ForAsync(Task.WhenAll(busy)), Has.All.Positive);
        _ = await Wait.ForAsync(Connection.RequestAsync(last, new byte[64], Long).AsTask());
        await Wait.ForAsync(answering);
    }

    [Test]
    public async Task An_interrupted_thread_leaves_the_turn_to_the_next()
    {
        Task<int> first = Start(async: false, Long, out _);
        _ = Peer.ReadRequest();
        Thread? waiting = null;
        Task<int> interrupted = OwnThread.RunUntilAsleep(() =>
        {
            Volatile.Write(ref waiting, Thread.CurrentThread);
            return Connection.Request(Ask, new byte[64], Long);
        });
        Task<int> last = StartUntilItWaits(async: false, Long, out _);
        waiting!.Interrupt();
        await Assert.ThrowsAsync<ThreadInterruptedException>(() => Wait.ForAsync(interrupted));
        Peer.Respond(RawPeer.QuorateResponse(true));
        _ = Peer.ReadRequest();
        Peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(first) + await Wait.ForAsync(last), Is.EqualTo(64));
    }
}
