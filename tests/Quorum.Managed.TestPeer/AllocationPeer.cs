using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.TestPeer;

// Counts what all threads allocate for calls that wait. That needs a process of its own, because the test runner polls
// its parent process, and allocates 168 bytes for that every 100 ms. On a busy machine no round is shorter than that.
//
// The runtime allocates now and then too, as for a new thread. So rounds go on until one counts nothing: an allocation
// of the product would be in every round. Prints the least count.
internal static class AllocationPeer
{
    private const int Rounds = 30;
    private static readonly TimeSpan Time = TimeSpan.FromMinutes(1);

    // A lambda that captured the call would allocate.
    private static ValueTask _call;

    // delay: how late the answer is.
    [SuppressMessage("Reliability", "CA2012", Justification = "Each is awaited once, when all have begun.")]
    public static int Run(int callers, int calls, TimeSpan delay, bool cancellable)
    {
        using RawDaemon daemon = new();
        QuorumConnectionOptions options = new()
        {
            Endpoint = QuorumEndpoint.Abstract(daemon.Name),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        };
        (QuorumConnection connected, RawPeer peer) = daemon.Connect(
            () => QuorumConnection.Connect(options), static peer => peer.AcceptSharedMemory().AnswerType());
        using RawAnswerer answerer = new RawAnswerer(peer) { NeedsPermit = true }.Start();
        using QuorumConnection connection = connected;
        using CancellationTokenSource source = new();
        ValueTask<bool>[] pending = new ValueTask<bool>[callers];
        long least = long.MaxValue;
        Stopwatch running = Stopwatch.StartNew();
        for (int round = 0; least > 0 && (round < Rounds || running.Elapsed < Time); round++)
        {
            long before = GC.GetTotalAllocatedBytes(precise: true);
            for (int call = 0; call < calls; call++)
            {
                for (int caller = 0; caller < callers; caller++)
                {
                    pending[caller] = connection.GetQuorateAsync(cancellable ? source.Token : CancellationToken.None);
                }

                Quiet.For(delay);

                // The first call was sent before the others began. They share the answer to a second request.
                for (int caller = 0; caller < callers; caller++)
                {
                    ValueTask awaiting = AwaitAsync(pending[caller]);
                    if (caller < 2)
                    {
                        Permit(answerer, awaiting);
                    }

                    Finish(awaiting);
                }
            }

            least = Math.Min(least, GC.GetTotalAllocatedBytes(precise: true) - before);
        }

        Console.WriteLine($"{least} bytes");
        return 0;
    }

    // An await that begins before its answer is permitted always waits. The builder reuses this method's object.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private static async ValueTask AwaitAsync(ValueTask<bool> answer) => _ = await answer;

    private static void Permit(RawAnswerer answerer, ValueTask call)
    {
        if (call.IsCompleted)
        {
            throw new InvalidOperationException("The call has completed before it was answered.");
        }

        answerer.Permit();
    }

    private static void Finish(ValueTask call)
    {
        _call = call;
        Wait.Until(static () => _call.IsCompleted, "the answer");
        call.GetAwaiter().GetResult();
    }
}
