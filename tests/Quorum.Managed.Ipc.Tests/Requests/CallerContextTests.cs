using System.Runtime.CompilerServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// What a caller brings along is the caller's: its token is in the exception, and nothing keeps its context.
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public class CallerContextTests(IpcConnectionType transport) : RawDaemonFixture(transport)
{
    private static readonly AsyncLocal<object?> Value = new();

    [Test]
    public async Task Connection_does_not_keep_the_context_of_who_made_or_used_it()
    {
        (IpcConnection connection, RawPeer peer) = Connect();
        connection.Dispose();
        peer.Dispose();
        WeakReference value = await OwnThread.Run(() => UseWithValue(out connection, out peer));
        using (connection)
        using (peer)
        {
            Wait.Until(
                () =>
                {
                    GC.Collect();
                    GC.WaitForPendingFinalizers();
                    return !value.IsAlive;
                },
                "nobody keeping the value");
            GC.KeepAlive(connection);
        }
    }

    [Test]
    public async Task Cancelled_wait_for_events_names_the_callers_token()
    {
        (IpcConnection connection, RawPeer peer) = Connect();
        using (connection)
        using (peer)
        using (CancellationTokenSource cancel = new())
        {
            Task waiting = connection.WaitForEventAsync(cancel.Token).AsTask();
            await cancel.CancelAsync();
            OperationCanceledException e =
                (await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(waiting)))!;
            Assert.That(e.CancellationToken, Is.EqualTo(cancel.Token));
        }
    }

    // The value is out of reach of the test's own frame.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference UseWithValue(out IpcConnection connection, out RawPeer peer)
    {
        Value.Value = new object();
        (connection, peer) = Connect();
        Task<int> asking = connection.RequestAsync(RawPeer.Request(0), new byte[64], Long).AsTask();
        _ = peer.ReadRequest();
        peer.Respond(RawPeer.QuorateResponse(true));
        _ = asking.Result;
        ValueTask events = connection.WaitForEventAsync(CancellationToken.None);
        Assert.That(peer.SendEvent(new byte[60]));
        events.AsTask().Wait();
        WeakReference value = new(Value.Value);
        Value.Value = null;
        return value;
    }
}
