using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>Awaited calls use objects from a pool of the whole process. No caller may notice that.</summary>
public sealed class AwaitedRequestTests : QuorumConnectionFixture
{
    [Test]
    [SuppressMessage("Reliability", "CA2012", Justification = "The test makes this mistake on purpose.")]
    public async Task Result_that_is_taken_too_early_throws_and_each_caller_still_gets_its_own_answer()
    {
        (QuorumConnection connection, RawPeer peer) = Connect(Options);
        using (connection)
        {
            ValueTask<bool> first = connection.GetQuorateAsync();
            Assert.Throws<InvalidOperationException>(() => _ = first.Result);
            Task<bool> awaited = first.AsTask();
            Task<bool> second = connection.GetQuorateAsync().AsTask();
            foreach (bool quorate in (bool[])[true, false])
            {
                _ = peer.ReadRequest();
                peer.Respond(RawPeer.QuorateResponse(quorate));
            }

            Assert.That(await Wait.ForAsync(Task.WhenAll(awaited, second)), Is.EqualTo((bool[])[true, false]));
        }
    }

    [Test]
    public void Connection_that_is_dropped_after_an_awaited_call_is_closed_by_the_garbage_collector()
    {
        Task<RawPeer> serving = Daemon.ServeAsync(static peer => peer.AcceptSharedMemory().AnswerType());
        AskAndDrop(serving);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        Assert.That(serving.Result.Socket.Poll(0, SelectMode.SelectRead), "the connection is still open");
    }

    [Test]
    public void Call_that_has_ended_keeps_nothing_of_its_caller()
    {
        (QuorumConnection connection, RawPeer peer) = Connect(Options);
        using (connection)
        {
            WeakReference state = AskWithState(connection, peer);
            GC.Collect();
            Assert.That(state.IsAlive, Is.False);
        }
    }

    // The answer is there in advance, so the call ends on this thread, and no other thread ever refers to it.
    private static T Complete<T>(RawPeer peer, Func<ValueTask<T>> ask)
    {
        peer.Respond(RawPeer.QuorateResponse(true));
        Task<T> asking = ask().AsTask();
        Assert.That(asking.IsCompletedSuccessfully);
        _ = peer.ReadRequest();
        return asking.Result;
    }

    // The state is out of reach of the test's own frame.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference AskWithState(QuorumConnection connection, RawPeer peer)
    {
        object state = new();
        _ = Complete(
            peer,
            () => connection.RequestAsync<GetQuorateRequest, GetQuorateResponse, object>(default, _ => state, default));
        return new WeakReference(state);
    }

    // The connection is out of reach of the test's own frame.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void AskAndDrop(Task<RawPeer> serving)
    {
        QuorumConnection connection = QuorumConnection.Connect(Options);
        _ = Complete(serving.Result, () => connection.GetQuorateAsync());
    }
}
