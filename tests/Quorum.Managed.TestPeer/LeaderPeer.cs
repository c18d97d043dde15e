using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.TestPeer;

// A candidate whose work writes a line every 20 ms: the time, the fencing token, how long the term lasts at the least,
// and the candidate's name. Nothing is left when it has ended its work, or when it stood still and the term is over.
// Several of them append to one file. Times are microseconds since the machine's start: a wall clock that is set does
// not change them.
//
// The wall clock is wrong by some seconds, as on another node.
//
// With random numbers the work also ends by itself after some seconds: it returns or throws, and leaves something behind
// that goes on to write while the term says that it leads; or it resigns; or it tells that its token, or that of an
// earlier term, was refused.
//
// SIGTERM ends it in order. SIGCHLD, which nothing else sends here, keeps all threads of the pool busy for some
// seconds.
internal static class LeaderPeer
{
    private const int ChildSignal = 17;

    private static readonly ManualResetEventSlim Never = new();
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Busy = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan LongestWork = TimeSpan.FromSeconds(20);

    private static volatile bool _wasStarved;

    private enum Whim
    {
        Return,
        Throw,
        Resign,
        Refuse,
        RefuseLate,
    }

    public static async Task<int> RunAsync(
        string election, string name, int clockError, TimeSpan? leaseDuration, Random? random)
    {
        using CancellationTokenSource stop = new();
        using PosixSignalRegistration end = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stop.Cancel();
        });
        using PosixSignalRegistration starve =
            PosixSignalRegistration.Create((PosixSignal)ChildSignal, static _ => Starve());
        await using LeaderElection leader = new(
            election,
            new()
            {
                Source = LeaderSource.Election,
                Value = name,
                LeaseDuration = leaseDuration,

                // The test starves the pool, and judges what the work writes afterwards.
                ExitDelay = Timeout.InfiniteTimeSpan,

                // The test takes any line on standard error for a failure, but causes losses on purpose.
                UnobservedError = static _ => { },
            },
            clockError == 0 ? null : new WrongClock(TimeSpan.FromSeconds(clockError)));
        await using Stream file = Console.OpenStandardOutput();
        Leadership? last = null;
        while (true)
        {
            try
            {
                await leader.RunWhileLeaderAsync(random is null ? WriteAsync : WorkAsync, cancellationToken: stop.Token);
            }
            catch (WhimException)
            {
                // The work may do so. This process is a candidate again.
            }
            catch (TimeoutException) when (_wasStarved)
            {
                // The work had no thread on which to end within its grace. The test still judges what it writes.
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The others need not wait.
                return 0;
            }
        }

        async Task WriteAsync(Leadership term, CancellationToken end)
        {
            using PeriodicTimer pace = new(Pace);
            while (!end.IsCancellationRequested && term.Remaining != TimeSpan.Zero)
            {
                Write(term, static term => term.Remaining ?? default);
                _ = await pace.WaitForNextTickAsync(CancellationToken.None);
            }

            Write(term, static _ => default);
        }

        async Task WorkAsync(Leadership term, CancellationToken lost)
        {
            Leadership before = last ?? term;
            last = term;
            using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(lost);
            end.CancelAfter(LongestWork * random!.NextDouble());
            await WriteAsync(term, end.Token);
            if (lost.IsCancellationRequested)
            {
                return;
            }

            switch ((Whim)random.Next(5))
            {
                case Whim.Return:
                    _ = WriteAsync(term, lost);
                    return;
                case Whim.Throw:
                    _ = WriteAsync(term, lost);
                    throw new WhimException();
                case Whim.Resign:
                    await leader.ResignAsync(lost);
                    return;
                case Whim.Refuse:
                    term.TokenRefused(term.FencingToken + (ulong)random.Next(10_000));
                    break;
                default:
                    before.TokenRefused(term.FencingToken);
                    break;
            }

            await WriteAsync(term, lost);
        }

        // The time is read first: who stands still before the second reading would else lead for too long.
        void Write(Leadership term, Func<Leadership, TimeSpan> left)
        {
            long now = Stopwatch.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond;
            file.Write(Encoding.ASCII.GetBytes(string.Create(
                CultureInfo.InvariantCulture,
                $"{now} {term.FencingToken} {(long)left(term).TotalMicroseconds} {name}\n")));
        }
    }

    private static void Starve()
    {
        _wasStarved = true;
        using HeldRenewalThread held = new();
        ThreadPool.GetMaxThreads(out int most, out _);
        for (int i = 0; i < Math.Min(most, 200); i++)
        {
            _ = ThreadPool.UnsafeQueueUserWorkItem(static _ => Never.Wait(Busy), null);
        }

        _ = Never.Wait(Busy);
    }

    private sealed class WhimException : Exception;

    private sealed class WrongClock(TimeSpan error) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + error;
    }
}
