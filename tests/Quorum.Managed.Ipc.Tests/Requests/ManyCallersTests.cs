using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// What callers that share a connection can rely on. Interleaving.Tests counts the steps of each call.
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public class ManyCallersTests(IpcConnectionType transport) : RequestFixture(transport, WaitStrategy.Adaptive)
{
    [Test]
    public async Task After_a_pause_each_waiting_thread_is_served_before_any_is_served_again()
    {
        const int Threads = 16;
        List<Task> callers = [OwnThread.Run(() => CallTwice(0))];
        List<int> served = [RequestHeader.Read(Peer.ReadRequest()).Id];
        foreach (int id in Enumerable.Range(1, Threads - 1))
        {
            Thread? thread = null;
            callers.Add(OwnThread.RunUntilAsleep(() =>
            {
                Volatile.Write(ref thread, Thread.CurrentThread);
                return CallTwice(id);
            }));
            Wait.Until(() => thread?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true, "the wait for the turn");
        }

        // Longer than a thread may be overtaken.
        Quiet.For(TimeSpan.FromMilliseconds(400));
        Peer.Respond(RawPeer.QuorateResponse(true));
        served.AddRange(Enumerable.Range(1, (2 * Threads) - 1).Select(_ => Answer()));
        await Wait.ForAsync(Task.WhenAll(callers));

        Assert.That(served.Take(Threads), Is.Unique);

        int CallTwice(int id) => Connection.Request(RawPeer.Request(id), new byte[64], Long)
            + Connection.Request(RawPeer.Request(id), new byte[64], Long);
    }

    [Test]
    public void A_call_in_the_middle_of_a_backlog_is_cancelled_without_a_step_of_any_other_thread()
    {
        using BlockedPool blocked = new();
        using CancellationTokenSource cancel = new();
        Pile(100);
        ValueTask<int> call = Connection.RequestAsync(Ask, new byte[64], Long, cancel.Token);
        Pile(100);

        cancel.Cancel();

        Assert.That(call.IsCanceled);
    }

    [Test]
    public async Task A_backlog_that_has_timed_out_is_never_sent()
    {
        Pile(1);
        Task[] backlog = [.. Enumerable.Range(0, 1000).Select(
            i => Start(async: true, TimeSpan.FromMilliseconds(1 + (i % 50)), out _))];
        await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(Task.WhenAll(backlog)));

        Task<int> next = Connection.RequestAsync(RawPeer.Request(7), new byte[64], Long).AsTask();

        Assert.That((Answer(), Answer()), Is.EqualTo((0, 7)));
        Assert.That(await Wait.ForAsync(next), Is.EqualTo(32));
    }

    [Test]
    public void After_Dispose_one_turn_ends_the_whole_backlog()
    {
        using BlockedPool blocked = new();
        Pile(2000);
        ValueTask<int> last = Connection.RequestAsync(Ask, new byte[64], Long);
        Connection.Dispose();

        Assert.Throws<ObjectDisposedException>(() => Connection.Request(Ask, new byte[64], Long));

        Assert.That(last.IsFaulted);
    }

    [Test]
    public void A_waiting_call_holds_no_memory_for_its_answer()
    {
        const int Calls = 1000;
        byte[] answer = new byte[32 * 1024];
        long before = GC.GetAllocatedBytesForCurrentThread();

        Pile(Calls, answer);

        Assert.That((GC.GetAllocatedBytesForCurrentThread() - before) / Calls, Is.LessThan(answer.Length / 8));
    }

    [Test]
    public async Task Timeout_behind_others_at_a_silent_daemon_says_that_nothing_was_sent([Values] bool async)
    {
        Pile(12);

        Task asking = Start(async, TimeSpan.FromMilliseconds(20), out _);

        IpcException e = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(asking)))!;
        Assert.That(e.Error, Is.EqualTo(CorosyncError.TryAgain));
        Assert.That(e.Message, Does.Contain("did not answer within 0.02 s. The request was not sent; 12 other calls"));
    }

    private int Answer()
    {
        int id = RequestHeader.Read(Peer.ReadRequest()).Id;
        Peer.Respond(RawPeer.QuorateResponse(true));
        return id;
    }

    // Calls that end with the connection at the latest.
    private void Pile(int calls, byte[]? answer = null)
    {
        for (int i = 0; i < calls; i++)
        {
            ValueTask<int> call = Connection.RequestAsync(Ask, answer ?? new byte[64], Long);
            Assert.That(call.IsCompleted, Is.False);
        }
    }
}
