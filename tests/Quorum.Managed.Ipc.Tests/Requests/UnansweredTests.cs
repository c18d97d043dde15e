using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// Requests that nothing answers, with one behind them that is answered.
[TestFixture(IpcConnectionType.SharedMemory, WaitStrategy.Adaptive)]
[TestFixture(IpcConnectionType.SharedMemory, WaitStrategy.Polling)]
[TestFixture(IpcConnectionType.Socket, WaitStrategy.Adaptive)]
[TestFixture(IpcConnectionType.Socket, WaitStrategy.Polling)]
public class UnansweredTests(IpcConnectionType transport, WaitStrategy strategy) : RequestFixture(transport, strategy)
{
    private const int Messages = 100;
    private static readonly byte[] First = RawPeer.Request(2, 41);
    private static readonly byte[] Second = RawPeer.Request(2, 100);
    private static readonly byte[] Both = [.. First, .. Second, .. Ask];
    private static readonly byte[] Many = [.. Enumerable.Repeat(First, Messages).SelectMany(static message => message)];

    [Test]
    public async Task Requests_go_out_together_and_over_shared_memory_the_next_ones_wait([Values] bool async)
    {
        await Start(async, Both, Long);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(First));
        Assert.That(Peer.ReadRequest(), Is.EqualTo(Second));
        Task next = Start(async, [.. Second, .. Ask], Long);
        if (Connection.ConnectionType == IpcConnectionType.SharedMemory)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
            Assert.That(next.IsCompleted || Peer.HasRequest, Is.False);
            Peer.Respond(RawPeer.QuorateResponse(quorate: true));
        }

        await Wait.ForAsync(next);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(Second));
    }

    [Test]
    public async Task Request_after_them_gets_its_own_response([Values] bool async)
    {
        await Start(async, [.. First, .. Ask], Long);
        Task<int> request = Start(async, Long, out byte[] response);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(First));
        if (Connection.ConnectionType == IpcConnectionType.SharedMemory)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
            Peer.Respond(RawPeer.QuorateResponse(quorate: false));
        }

        Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
        Peer.Respond(RawPeer.QuorateResponse(quorate: true));
        Assert.That(await Wait.ForAsync(request), Is.EqualTo(32));
        Assert.That(response[..32], Is.EqualTo(RawPeer.QuorateResponse(quorate: true)));
    }

    [Test]
    public async Task Nothing_is_sent_when_the_guard_throws([Values] bool async)
    {
        await Assert.ThrowsAsync<NotSupportedException>(
            () => Start(async, Both, Long, static () => throw new NotSupportedException()));
        Assert.That(Peer.HasRequest, Is.False);
    }

    [Test]
    public async Task Nothing_is_sent_with_a_token_that_is_already_cancelled([Values] bool async)
    {
        await Assert.CatchAsync<OperationCanceledException>(
            () => Start(async, Both, Long, cancellationToken: new CancellationToken(canceled: true)));
        Assert.That(Peer.HasRequest, Is.False);
    }

    [Test]
    public async Task Messages_that_do_not_fit_into_the_ring_wait_and_arrive_whole()
    {
        byte[] first = RawPeer.Request(1, 40_000);
        byte[] second = RawPeer.Request(2, 40_000);

        // The daemon answers the first request, but does not take it yet.
        Peer.Respond(RawPeer.QuorateResponse(quorate: true));
        _ = Connection.Request(first, new byte[64], Long);
        Task sending = Start(async: true, [.. second, .. Ask], Long);

        Assert.That(Peer.ReadRequest().SequenceEqual(first));
        await Wait.ForAsync(sending);
        Assert.That(Peer.ReadRequest().SequenceEqual(second));
    }

    [Test]
    public async Task Nothing_is_sent_when_the_time_passes([Values] bool async)
    {
        Peer.FlowControl = 2;
        IpcException e =
            (await Assert.ThrowsAsync<IpcException>(() => Start(async, Both, TimeSpan.FromMilliseconds(20))))!;
        Assert.That(e.Errno, Is.EqualTo(Errno.ETIMEDOUT));
        Assert.That(Peer.HasRequest, Is.False);

        Peer.FlowControl = 0;
        await Start(async, Both, Long);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(First));
    }

    [Test]
    public async Task Wait_can_be_cancelled()
    {
        Peer.FlowControl = 2;
        using CancellationTokenSource cancel = new();
        Task waiting = Start(async: true, Both, Timeout.InfiniteTimeSpan, cancellationToken: cancel.Token);
        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(waiting));
        Assert.That(Peer.HasRequest, Is.False);
    }

    // Over sockets the kernel keeps some ten messages that the daemon has not read.
    [Test]
    public async Task Cancellation_that_comes_when_a_part_was_sent_sends_the_rest()
    {
        using CancellationTokenSource cancel = new();
        Task sending = Start(async: true, [.. Many, .. Ask], Long, cancellationToken: cancel.Token);
        Wait.Until(() => Peer.HasRequest, "the first of the messages");
        await cancel.CancelAsync();
        for (int i = 0; i < Messages; i++)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(First));
        }

        await Wait.ForAsync(sending);
    }

    [Test]
    public async Task Many_messages_are_all_sent_or_the_error_says_how_many_were([Values] bool async)
    {
        if (Connection.ConnectionType == IpcConnectionType.SharedMemory)
        {
            // The ring has room for all, and a batch goes into it as a whole.
            await Start(async, [.. Many, .. Ask], Long);
            Assert.That(Enumerable.Range(0, Messages).Select(_ => Peer.ReadRequest()).ToArray(), Is.All.EqualTo(First));
            return;
        }

        IpcException e = await GrowingLimit.RunAsync(
            TimeSpan.FromMilliseconds(50),
            async limit => (await Assert.ThrowsAsync<IpcException>(() => Start(async, [.. Many, .. Ask], limit)))!,
            _ => Peer.HasRequest);
        int sent = 0;
        while (Peer.HasRequest)
        {
            Assert.That(Peer.ReadRequest(), Is.EqualTo(First));
            sent++;
        }

        Assert.That(e.Message, Does.StartWith($"The daemon took {sent} of {Messages} messages within "));
        Assert.That(e.Error, Is.EqualTo(CorosyncError.FailedOperation), "trying again would send a part twice");
        Task<int> next = Start(async, Long, out _);
        Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
        Peer.Respond(RawPeer.QuorateResponse(quorate: true));
        Assert.That(await Wait.ForAsync(next), Is.EqualTo(32));
    }

    private Task Start(
        bool async,
        byte[] requests,
        TimeSpan timeout,
        Action? throwIfForbidden = null,
        CancellationToken cancellationToken = default)
    {
        Batch batch = new();
        requests.CopyTo(batch.Prepare(requests.Length));
        batch.SetRequests(
            requests.Length,
            Ask.Length,
            throwIfForbidden ?? (static () => { }),
            new RequestLimits(Deadline.After(timeout), timeout, Connection.Address, cancellationToken));
        if (!async)
        {
            return OwnThread.Run(() => Connection.Requests.Run(batch));
        }

        Connection.Requests.Start(batch);
        return new ValueTask(batch, batch.Version).AsTask();
    }
}
