using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

public class ConnectDeadlineTests
{
    // On a busy machine the last answer can overtake a short limit's timer. A limit for each step would never pass.
    [Test]
    public async Task One_limit_covers_the_handshake_and_the_first_exchange([Values] bool async)
    {
        (TimeSpan limit, QuorumConnectException? e) = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(1),
            async limit => (Limit: limit, Error: await ConnectSlowlyAsync(limit, async)),
            static run => run.Error is not null);
        Assert.That(e?.Errno, Is.EqualTo(Errno.ETIMEDOUT));
        Assert.That(
            e?.Message,
            Does.Contain($"within {limit.TotalSeconds} s").And.Not.Contain("stays usable"),
            "there is no connection");
    }

    // Each step is answered within the limit, and all of them together are not.
    private static async Task<QuorumConnectException?> ConnectSlowlyAsync(TimeSpan limit, bool async)
    {
        using RawDaemon daemon = new();
        QuorumConnectionOptions options =
            new() { Endpoint = QuorumEndpoint.Abstract(daemon.Name), ConnectTimeout = limit };
        void Answer(RawPeer peer)
        {
            // The client has come, so its time runs.
            Quiet.For(limit * 0.8);
            peer.AcceptSharedMemory();
            try
            {
                _ = peer.ReadRequest();
                if (!peer.Socket.Poll(limit * 0.8, SelectMode.SelectRead))
                {
                    peer.Respond(RawPeer.TypeResponse(5));
                }
            }
            catch (EndOfStreamException)
            {
                // The client has given up, as it should.
            }
        }

        try
        {
            (QuorumConnection connection, RawPeer _) = async
                ? await daemon.ConnectAsync(() => QuorumConnection.ConnectAsync(options), Answer)
                : daemon.Connect(() => QuorumConnection.Connect(options), Answer);
            await connection.DisposeAsync();
            return null;
        }
        catch (QuorumConnectException e)
        {
            return e;
        }
    }
}
