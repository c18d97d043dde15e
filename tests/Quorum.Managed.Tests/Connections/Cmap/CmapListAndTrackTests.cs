using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>Listing and watching keys, with a daemon that the test plays.</summary>
public sealed class CmapListAndTrackTests() : ServiceFixture("cmap")
{
    private const ulong Handle = 0x1234_5678_0000_0001;
    private const byte Text = RawCmap.Text;
    private const byte U32 = RawCmap.U32;

    private static byte[] Iterator => RawCmap.Iterator(Handle);

    private static byte[] End => RawCmap.NoMoreKeys;

    [Test]
    public async Task Keys_are_listed_and_the_iterator_is_ended([Values] bool async)
    {
        List<byte[]> requests = await UseAsync(
            [[Iterator], [Key("a.b", U32, 4)], [Key("a.c", Text, 9)], [End], [RawCmap.IteratorEnded]],
            async connection => Assert.That(
                async ? await ListAsync(connection.ListKeysAsync("a.")) : connection.ListKeys("a."),
                Is.EqualTo(new[] { new CmapKey("a.b", CmapValueType.U32, 4), new("a.c", CmapValueType.Text, 9) })));
        byte[] next = RawCmap.NextRequest(Handle);
        Assert.That(requests, Is.EqualTo((byte[][])
        [
            RawCmap.IteratorRequest("a."), next, next, next, RawCmap.EndRequest(Handle),
        ]));
    }

    [Test]
    public async Task Key_that_the_daemon_repeats_is_listed_once()
    {
        await UseAsync(
            [[Iterator], [Key("a", U32, 4)], [Key("b", U32, 4)], [Key("a", U32, 4)], [End], [RawCmap.IteratorEnded]],
            async connection => Assert.That(
                (await ListAsync(connection.ListKeysAsync())).Select(static key => key.Name),
                Is.EqualTo((string[])["a", "b"])));
    }

    [Test]
    public async Task Whole_list_is_read_for_a_caller_that_wants_one_key([Values] bool async)
    {
        List<byte[]> requests = await UseAsync(
            [[Iterator], [Key("a", U32, 4)], [End], [RawCmap.IteratorEnded]],
            async connection =>
            {
                if (async)
                {
                    await foreach (CmapKey _ in connection.ListKeysAsync())
                    {
                        break;
                    }
                }
                else
                {
                    _ = connection.ListKeys().First();
                }
            });
        Assert.That(requests[^1], Is.EqualTo(RawCmap.EndRequest(Handle)));
    }

    [Test]
    public async Task Iterator_of_a_failed_listing_is_ended_before_the_next_call_even_after_try_again()
    {
        const int TryAgain = 6;
        List<byte[]> requests = await UseAsync(
            [
                [Iterator], [Status(5, TryAgain)], [Status(6, TryAgain)], [RawCmap.IteratorEnded],
                [RawCmap.NoValue(error: 12)],
            ],
            connection =>
            {
                Assert.That(() => connection.ListKeys().First(), Throws.InstanceOf<QuorumRefusedException>());
                Assert.That(connection.GetUInt64("a"), Is.Null);
                return Task.CompletedTask;
            });
        Assert.That(requests[2..4], Is.All.EqualTo(RawCmap.EndRequest(Handle)));
    }

    // The iterator's end has to wait for the answer, and the caller must not.
    [Test]
    public async Task Cancelled_listing_returns_and_sends_nothing_while_the_daemon_owes_an_answer()
    {
        List<byte[]> requests = await UseAsync([[Iterator], []], async connection =>
        {
            using CancellationTokenSource stop = new();
            await using IAsyncEnumerator<CmapKey> keys =
                connection.ListKeysAsync("a.", stop.Token).GetAsyncEnumerator();
            Task<bool> first = keys.MoveNextAsync().AsTask();
            await Unanswered.Task.WaitAsync(Wait.Bound);
            await stop.CancelAsync();
            Assert.That(async () => await first.WaitAsync(Wait.Bound), Throws.InstanceOf<OperationCanceledException>());
        });
        Assert.That(requests, Has.Count.EqualTo(2));
    }

    [Test]
    public async Task Listing_that_the_daemon_refuses_asks_for_no_key_and_ends_no_iterator()
    {
        await UseAsync([[RawPeer.Response(4, 32, 8)], [RawCmap.NoValue(error: 12)]], connection =>
        {
            Assert.That(() => connection.ListKeys().First(), Throws.InstanceOf<QuorumRefusedException>());
            Assert.That(connection.GetUInt64("a"), Is.Null);
            return Task.CompletedTask;
        });
    }

    // The first key is gone when its value is asked for, and the second one has become a text.
    [Test]
    public async Task Values_are_listed_with_their_keys_and_those_that_go_away_are_left_out([Values] bool async)
    {
        byte[] text = RawCmap.Value("abc", room: 16385);
        byte[] tooLong = RawCmap.NoValue(error: 7);
        await UseAsync(
            [
                [Iterator], [Key("gone", U32, 4)], [Key("other", U32, 4)], [Key("text", Text, 3)], [End],
                [RawCmap.IteratorEnded], [RawCmap.NoValue(error: 12)], [tooLong], [text], [text],
            ],
            async connection => Assert.That(
                async ? await ListAsync(connection.ListAsync()) : connection.List(),
                Is.EqualTo(new KeyValuePair<string, CmapValue>[]
                {
                    new("other", CmapValue.Of("abc")), new("text", CmapValue.Of("abc")),
                })));
    }

    [Test]
    public async Task Prefix_that_is_too_long_or_has_a_NUL_is_misuse_and_nothing_is_sent()
    {
        await UseAsync([], connection =>
        {
            foreach (string prefix in (string[])[new string('p', 256), "a\0"])
            {
                Assert.That(() => connection.ListKeys(prefix), Throws.ArgumentException);
                Assert.That(() => connection.ListAsync(prefix), Throws.ArgumentException);
                Assert.That(() => connection.TrackAdd(prefix), Throws.ArgumentException);
                Assert.That(async () => await connection.TrackAddAsync(prefix), Throws.ArgumentException);
            }

            Assert.That(() => connection.TrackAdd("p", CmapChanges.None), Throws.InstanceOf<ArgumentException>());
            Assert.That(
                () => connection.TrackDelete(1),
                Throws.ArgumentException.With.Property("ParamName").EqualTo("tracker"));
            return Task.CompletedTask;
        });
    }

    [Test]
    public async Task Changes_are_reported_to_their_trackers_callback_and_to_no_other_after_its_end([Values] bool async)
    {
        List<string> seen = [];
        byte[] added = RawCmap.Tracker(Handle);
        byte[] deleted = RawCmap.TrackerDeleted(1);
        List<byte[]> requests = await UseAsync(
            [[added], [Change(2), Change(1), Status(99), Change(1), added], [deleted]],
            async connection =>
            {
                ulong first = async
                    ? await connection.TrackAddAsync("a.", null, (_, change) => seen.Add($"first {change.Key}"))
                    : connection.TrackAdd("a.", null, (_, change) => seen.Add($"first {change.Key}"));
                ulong second = connection.TrackAdd(
                    "", CmapChanges.Modified, (_, change) => seen.Add($"second {change.NewValue} {change.OldValue}"));
                Assert.That(connection.Dispatch(DispatchFlags.OneNonBlocking), Is.EqualTo(1));
                Assert.That(connection.Dispatch(DispatchFlags.OneNonBlocking), Is.EqualTo(1));
                connection.TrackDelete(first);
                Assert.That(connection.Dispatch(DispatchFlags.All), Is.Zero, "its tracker is no more");
                Assert.That((int[])[(int)first, (int)second], Is.EqualTo((int[])[1, 2]));
            });
        Assert.That(seen, Is.EqualTo((string[])["second xy abc", "first a.k"]));
        Assert.That(requests, Is.EqualTo((byte[][])
        [
            RawCmap.TrackerRequest("a.", changes: 15, tag: 1),
            RawCmap.TrackerRequest("", changes: 10, tag: 2),
            RawCmap.TrackerDeletion(Handle),
        ]));
    }

    private static byte[] Key(string name, byte type, ulong length) => RawCmap.Key(name, type, length);

    private static byte[] Change(ulong tag) => RawCmap.Changed(tag, "a.k", "xy", "abc");

    private static async Task<List<T>> ListAsync<T>(IAsyncEnumerable<T> items)
    {
        List<T> list = [];
        await foreach (T item in items)
        {
            list.Add(item);
        }

        return list;
    }

    private Task<List<byte[]>> UseAsync(byte[][][] steps, Func<CmapConnection, Task> use) =>
        WithAnswersAsync(
            () => CmapConnection.ConnectAsync(WithLimits(new CorosyncConnectionOptions())), steps, use);
}
