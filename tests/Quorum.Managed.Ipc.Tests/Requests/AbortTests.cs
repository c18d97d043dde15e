using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

// One caller aborts the connection while another one waits.
public class AbortTests : RawDaemonFixture
{
    [Test]
    public async Task Abort_gives_its_reason_to_a_caller_that_waits(
        [Values] bool async,
        [Values(WaitStrategy.Adaptive, WaitStrategy.Blocking, WaitStrategy.Polling)] WaitStrategy strategy)
    {
        (IpcConnection connection, RawPeer peer) = Connect(Options with { WaitStrategy = strategy });
        using (connection)
        using (peer)
        {
            byte[] response = new byte[64];
            byte[] ask = RawPeer.Request(0);
            Task<int> asking = async
                ? connection.RequestAsync(ask, response, Timeout.InfiniteTimeSpan).AsTask()
                : OwnThread.Run(() => connection.Request(ask, response, Timeout.InfiniteTimeSpan));
            _ = peer.ReadRequest();
            InvalidDataException cause = new("no event looks like this");
            IpcClosedException reason = connection.Abort(IpcStage.Event, cause);
            IpcClosedException e = (await Assert.ThrowsAsync<IpcClosedException>(() => Wait.ForAsync(asking)))!;
            Assert.That(e.InnerException, Is.SameAs(reason));
        }
    }

    [Test]
    public void Abort_without_a_cause_throws_and_leaves_the_connection_usable()
    {
        (IpcConnection connection, RawPeer peer) = Connect();
        using (connection)
        using (peer)
        {
            Assert.Throws<ArgumentNullException>(() => connection.Abort(IpcStage.Event, null!));
            Assert.That(peer.SendEvent(new byte[60]));
            Assert.That(connection.TryReadEvent(new byte[64]), Is.EqualTo(60));
        }
    }

    // A program reconnects after IpcClosedException, and must not do that after its own Dispose.
    [Test]
    public void Calls_after_Dispose_throw_ObjectDisposedException_even_if_the_connection_had_ended()
    {
        (IpcConnection connection, RawPeer peer) = Connect();
        using (peer)
        {
            InvalidDataException cause = new("no event looks like this");
            _ = connection.Abort(IpcStage.Event, cause);
            connection.Dispose();

            Assert.Throws<ObjectDisposedException>(() => connection.Request(RawPeer.Request(0), new byte[64], Long));
            Assert.Throws<ObjectDisposedException>(() => connection.TryReadEvent(new byte[64]));
            Assert.Throws<ObjectDisposedException>(() => connection.Abort(IpcStage.Event, cause));
        }
    }

    [Test]
    [Category(Lane.Slow)]
    public async Task Abort_ends_a_caller_that_reads_events([Values] bool async)
    {
        for (int round = 0; round < 200; round++)
        {
            (IpcConnection connection, RawPeer peer) = Connect();
            using (connection)
            using (peer)
            {
                Task reading = Task.Run(async () =>
                {
                    byte[] buffer = new byte[64];
                    while (true)
                    {
                        Assert.That(connection.TryReadEvent(buffer), Is.EqualTo(-1));
                        if (async)
                        {
                            await connection.WaitForEventAsync();
                        }
                        else
                        {
                            _ = connection.WaitForEvent(Long);
                        }
                    }
                });
                connection.Abort(IpcStage.Request, new InvalidDataException("no response looks like this"));
                await Assert.ThrowsAsync<IpcClosedException>(() => Wait.ForAsync(reading));
            }
        }
    }
}
