using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>How failures of an open connection show.</summary>
[NonParallelizable]
public sealed class RequestErrorTests : ErrorTableFixture
{
    [Row("The daemon at … did not answer within … s.")]
    public async Task Daemon_hung_request()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        QuorumConnectionOptions options = Usual with { RequestTimeout = TimeSpan.FromMilliseconds(300) };
        using QuorumConnection connection = ConnectTo(cluster.Node(1), options);
        await cluster.PauseAsync(1);
        Expect(() => connection.GetQuorate(), "quorum did not answer within 0.3 s", "may be stopped");
        await cluster.ContinueAsync(1);
        Wait.Until(() => Answers(connection), "an answer of the daemon that runs again", Patience);
    }

    // The pool is blocked until the call's time is over. Then the client first reads the answer to the call before it.
    [Row("A call timed out after … s, while the daemon at … was answering other calls.")]
    public async Task Call_waited_behind_others()
    {
        using RawDaemon daemon = new();
        TimeSpan limit = TimeSpan.FromSeconds(2);
        Task<RawPeer> accepting = OwnThread.Run(() => daemon.Accept().AcceptSocket().AnswerType());
        using QuorumConnection connection = await QuorumConnection.ConnectAsync(
            Usual with { Endpoint = QuorumEndpoint.Abstract(daemon.Name), RequestTimeout = limit });
        using RawPeer peer = await Wait.ForAsync(accepting);
        Task calls;
        using (new BlockedPool())
        {
            calls = Task.WhenAll(
                connection.Ipc.RequestAsync(RawPeer.Request(0), new byte[64], Wait.Bound).AsTask(),
                connection.GetQuorateAsync().AsTask());
            Quiet.For(limit);
            _ = peer.ReadRequest();
            peer.Respond(RawPeer.QuorateResponse(true));
        }

        Expect(() => Wait.ForAsync(calls).GetAwaiter().GetResult(), "not sent; 1 other call", "fewer calls");
    }

    [Row("The daemon closed the connection, or died.")]
    public async Task Daemon_died_request()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        using QuorumConnection connection = ConnectTo(cluster.Node(1));
        await cluster.KillAsync(1);
        Expect(() => connection.GetQuorate(), "closed the connection, or died. A monitor reconnects", "new connection");
    }

    [Row("The daemon closed the connection, or died.")]
    public async Task Daemon_died_event()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        using QuorumConnection connection = ConnectTo(cluster.Node(1));
        await cluster.KillAsync(1);
        Expect(() => connection.Dispatch(DispatchFlags.All), "closed the connection, or died", "new connection");
    }

    [Row("The daemon sent a message of … bytes; the caller's buffer has room for ….")]
    public void Reply_too_large()
    {
        using RawDaemon daemon = new();
        Task<RawPeer> serving = Task.Run(() =>
        {
            RawPeer peer = daemon.Accept().AcceptSocket().AnswerType();
            _ = peer.ReadRequest();
            peer.Respond(new byte[4096]);
            return peer;
        });
        using QuorumConnection connection = ConnectTo(daemon);
        Expect(() => connection.GetQuorate(), "4096 bytes", "new connection");
        serving.Result.Dispose();
    }

    private static bool Answers(QuorumConnection connection)
    {
        try
        {
            connection.GetQuorate();
            return true;
        }
        catch (QuorumException e) when (e.IsTransient)
        {
            return false;
        }
    }
}
