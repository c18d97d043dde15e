using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>
/// A listing of one key has four requests. The daemon, which the test plays, answers one of them only after the caller
/// has given up.
/// </summary>
public sealed class GivenUpListingTests : CmapFixture
{
    private const ulong Handle = 0x1234_5678_0000_0001;

    [Test]
    public async Task Listing_that_is_cancelled_at_any_request_ends_its_iterator([Range(0, 3)] int late)
    {
        (CmapConnection connection, RawPeer peer) = await ConnectAsync(Wait.Bound);
        using (connection)
        {
            using CancellationTokenSource stop = new();
            Task listing = connection.ListKeysAsync("a.", stop.Token).ToListAsync().AsTask();
            _ = AnswerUntilIteratorEnds(peer, late, stop.Cancel, listing);
            await Assert.CatchAsync<OperationCanceledException>(() => listing);

            Task<ulong?> next = connection.GetUInt64Async("a").AsTask();
            Assert.That(peer.ReadRequest()[0], Is.EqualTo(Get));
            peer.Respond(RawCmap.NoValue(NotExist));
            Assert.That(await next, Is.Null);
        }
    }

    [Test]
    public async Task Listing_that_times_out_at_any_request_ends_its_iterator(
        [Range(0, 3)] int late, [Values] bool async)
    {
        Assert.That(await GrowingLimit.RunAsync(TimeSpan.FromMilliseconds(100), TimeOutAsync, static got => got));

        // Returns whether the listing got as far as the late request.
        async Task<bool> TimeOutAsync(TimeSpan limit)
        {
            (CmapConnection connection, RawPeer peer) = await ConnectAsync(limit);
            using (connection)
            {
                Task listing = async
                    ? connection.ListKeysAsync("a.").ToListAsync().AsTask()
                    : OwnThread.Run(() => connection.ListKeys("a.").ToList());
                await Wait.UntilAsync(() => listing.IsCompleted || peer.HasRequest, "the first request");
                int requests = peer.HasRequest ? AnswerUntilIteratorEnds(peer, late, null, listing) : 0;
                Assert.That((await Assert.CatchAsync<QuorumException>(
                    () => listing))!.Errno, Is.EqualTo(Ipc.Errno.ETIMEDOUT));
                return requests > late;
            }
        }
    }

    // Returns the number of requests.
    private static int AnswerUntilIteratorEnds(RawPeer peer, int late, Action? cancel, Task listing)
    {
        byte[][] answers = [RawCmap.Iterator(Handle), RawCmap.Key("a.b", RawCmap.U32, 4), RawCmap.NoMoreKeys];
        for (int number = 0; ; number++)
        {
            bool isEnd = peer.ReadRequest().SequenceEqual(RawCmap.EndRequest(Handle));
            if (number == late)
            {
                cancel?.Invoke();
                Wait.Until(() => listing.IsCompleted, "the end of the call");
            }

            peer.Respond(isEnd ? RawCmap.IteratorEnded : answers[number]);
            if (isEnd)
            {
                return number + 1;
            }
        }
    }

    private async Task<(CmapConnection, RawPeer)> ConnectAsync(TimeSpan requestTimeout)
    {
        (CmapConnection connection, RawPeer peer) = await Daemon.ConnectAsync(
            () => CmapConnection.ConnectAsync(Options() with { RequestTimeout = requestTimeout }),
            static peer => peer.AcceptSharedMemory());
        connection.Ipc.Requests.AnswerTimeout = Wait.Bound;
        return (connection, peer);
    }
}
