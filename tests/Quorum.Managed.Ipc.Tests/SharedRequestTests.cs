using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

#pragma warning disable CS0618 // Programs that were written for version 0.1 use this obsolete type.

namespace Quorum.Managed.Ipc.Tests;

public class SharedRequestTests() : RequestFixture(IpcConnectionType.SharedMemory, WaitStrategy.Adaptive)
{
    [Test]
    public async Task Each_call_sends_the_request_and_returns_its_response([Values] bool async)
    {
        IpcSharedRequest shared = new(Connection, Ask, responseBytes: 32);
        foreach (bool quorate in (bool[])[true, false])
        {
            byte[] response = new byte[64];
            Task<int> asking = async
                ? shared.RequestAsync(response, Long).AsTask()
                : OwnThread.Run(() => shared.Request(response, Long));
            Assert.That(Peer.ReadRequest(), Is.EqualTo(Ask));
            Peer.Respond(RawPeer.QuorateResponse(quorate));
            Assert.That(await Wait.ForAsync(asking), Is.EqualTo(32));
            Assert.That(response[..32], Is.EqualTo(RawPeer.QuorateResponse(quorate)));
        }
    }

    [Test]
    public void Request_without_a_connection_or_without_a_response_cannot_be_made()
    {
        Assert.Throws<ArgumentNullException>(() => _ = new IpcSharedRequest(null!, Ask, responseBytes: 32));
        Assert.Throws<ArgumentOutOfRangeException>(() => _ = new IpcSharedRequest(Connection, Ask, responseBytes: 0));
    }
}
