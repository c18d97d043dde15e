using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// Some of these tests block the thread pool, or count what the whole process allocates.
[NonParallelizable]
public sealed class ManyCallsTests
{
    private const int Calls = 2000;
    private const int BlockingEvery = 20;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TermLength = 10 * Second;

    private SuspendableTimeProvider _time = null!;
    private FakeLeaderSource _source = null!;
    private LeaderElection _election = null!;
    private CancellationTokenSource _stop = null!;
    private TaskCompletionSource _unblock = null!;

    public enum Cause
    {
        Loss,
        LossUnderPacemaker,
        EndOfTerm,
        Caller,
        Disposal,
    }

    [SetUp]
    public void Create()
    {
        (_time, _source, _unblock) = (new(), new(), new());
        _stop = new();
        _election = new("billing", null, _time, (_, _, _) => _source) { Observes = false };
    }

    [TearDown]
    public void End()
    {
        _ = _unblock.TrySetResult();
        _election.Dispose();
        _stop.Dispose();
    }

    [Test]
    public async Task Calls_share_the_threads_that_cancel_them_and_these_threads_end([Values] Cause cause)
    {
        Action stop = GiveTerm(cause);
        ConcurrentBag<Thread> threads = [];
        Task[] calls = Start(_ => threads.Add(Thread.CurrentThread));

        await OwnThread.Run(stop);
        await EndOfAsync(calls);

        Assert.That(threads, Has.Count.EqualTo(Calls));
        Assert.That(threads.Distinct().Count(), Is.LessThan(Calls / 2));
        Wait.Until(() => threads.All(static thread => !thread.IsAlive), "the end of the threads");
    }

    [Test]
    public async Task Callbacks_that_block_hold_up_no_other_call([Values] Cause cause)
    {
        Action stop = GiveTerm(cause);
        Task[] calls = Start(BlockSome);

        await OwnThread.Run(stop);

        await EndOfAsync(calls.Where(static (_, call) => call % BlockingEvery != 0));
        _unblock.SetResult();
        await EndOfAsync(calls);
    }

    [Test]
    public async Task Starved_pool_and_callers_that_block_hold_up_no_cancellation([Values] Cause cause)
    {
        Action stop = GiveTerm(cause);
        int cancelled = 0;
        Task[] calls = [.. Start(_ => Interlocked.Increment(ref cancelled)).Select(ContinueAsync)];

        using (new BlockedPool())
        {
            _ = OwnThread.Run(stop);
            Wait.Until(() => Volatile.Read(ref cancelled) == Calls, "the last cancellation");
        }

        _unblock.SetResult();
        await EndOfAsync(calls);

        async Task ContinueAsync(Task running, int call)
        {
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            BlockSome(call);
        }
    }

    // The newest callback of a token runs first. This one ends the work, as that of Task.WaitAsync does.
    [Test]
    public async Task Caller_that_blocks_holds_up_no_token_that_its_work_has_linked()
    {
        Action stop = GiveTerm(Cause.Caller);
        TaskCompletionSource<CancellationTokenSource> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource graceBegan = new();
        Task caller = _election.RunWhileLeaderAsync((_, lost) => WorkAsync(lost), null, _stop.Token).ContinueWith(
            _ => BlockSome(0), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        using CancellationTokenSource linked = await Wait.ForAsync(started.Task);

        await OwnThread.Run(stop);
        graceBegan.SetResult();

        Wait.Until(() => linked.IsCancellationRequested, "the cancellation of the linked token");
        _unblock.SetResult();
        await caller;

        Task WorkAsync(CancellationToken lost)
        {
            CancellationTokenSource source = CancellationTokenSource.CreateLinkedTokenSource(lost);
            TaskCompletionSource ended = new();
            _ = lost.Register(() =>
            {
                graceBegan.Task.Wait(CancellationToken.None);
                ended.SetResult();
            });
            started.SetResult(source);
            return ended.Task;
        }
    }

    // On a real clock, the expiry thread of the whole process does this.
    [Test]
    public async Task End_of_a_term_is_watched_once_for_all_calls_and_not_after_the_last()
    {
        Moment end = _time.Now() + TermLength;
        FakeTerm term = _source.Give(1, end);
        Task[] calls = Start(static _ => { }, static call => Second + TimeSpan.FromMilliseconds(call));
        int readings = 0;
        term.End = () =>
        {
            _ = Interlocked.Increment(ref readings);
            return end;
        };

        int timers = _time.Armed;
        _time.Advance(Second / 4);

        // The clock's own timer and the expiry thread can both look.
        Assert.That(readings, Is.LessThanOrEqualTo(2));
        Assert.That(timers, Is.EqualTo(1));
        term.Lose();
        await EndOfAsync(calls);
        Wait.Until(() => _time.Armed == 0, "the end of the timers");
    }

    [Test]
    public async Task Call_allocates_no_more_beside_many_others()
    {
        Action stop = GiveTerm(Cause.Loss);
        Task[] calls = Start(static _ => { });

        long before = GC.GetTotalAllocatedBytes(precise: true);
        for (int i = 0; i < Calls; i++)
        {
            _ = await _election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask);
        }

        long each = (GC.GetTotalAllocatedBytes(precise: true) - before) / Calls;
        stop();
        await EndOfAsync(calls);
        Assert.That(each, Is.LessThan(Calls * IntPtr.Size), "as much as a copy of the list of all calls");
    }

    [Test]
    public async Task Reason_for_the_stop_is_not_found_again_for_each_call()
    {
        FakeTerm term = _source.Give(1);
        int readings = 0;
        term.Reason = () => $"reason {Interlocked.Increment(ref readings)}";
        Task[] calls = Start(static _ => { });

        await OwnThread.Run(term.Lose);
        await EndOfAsync(calls);

        // Calls that have only just started can end on other threads, at the same moment.
        Assert.That(readings, Is.LessThan(Calls / 2));
    }

    [Test]
    public async Task Cancelled_call_throws_once()
    {
        Action stop = GiveTerm(Cause.Caller);
        Task[] calls = Start(static _ => { });
        int thrown = 0;
        AppDomain.CurrentDomain.FirstChanceException += Count;

        await OwnThread.Run(stop);
        await EndOfAsync(calls);

        AppDomain.CurrentDomain.FirstChanceException -= Count;
        Assert.That(calls.All(static call => call.IsCanceled));
        Assert.That(thrown, Is.LessThan(2 * Calls));

        void Count(object? sender, FirstChanceExceptionEventArgs e) => Interlocked.Increment(ref thrown);
    }

    [Test]
    public async Task One_call_looks_for_a_renewal_and_holds_up_none_with_a_shorter_grace()
    {
        Moment end = _time.Now() + Second;
        FakeTerm source = new(1, end);
        SharedTerm term = new("billing", source);
        TimeSpan look = TimeSpan.FromMilliseconds(10);
        Task slow = RunAsync(2 * TermLength);
        await OwnThread.Run(() => _time.Advance(look));
        Task others = Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => RunAsync(Second)));
        await OwnThread.Run(() => _time.Advance(look));
        Assert.That(_time.Armed, Is.EqualTo(1));

        source.End = () => end + TermLength;
        await OwnThread.Run(() => _time.Advance(look));

        await Wait.ForAsync(others);
        Assert.That(slow.IsCompleted, Is.False);
        await _stop.CancelAsync();
        await EndOfAsync([slow]);

        Task RunAsync(TimeSpan grace) =>
            new PeriodWork(static _ => Task.CompletedTask, grace, stopsInTime: true, _time, null) { Owner = term }
                .RunAsync(term, _stop.Token);
    }

    private static async Task EndOfAsync(IEnumerable<Task> calls)
    {
        Task all = Task.WhenAll(calls);

        // The test must not continue on a thread of the library.
        await Wait.UntilAsync(() => all.IsCompleted, "the end of the calls");
        Assert.That(all.Exception?.InnerExceptions, Is.Null.Or.All.InstanceOf<ObjectDisposedException>());
    }

    // Returns what stops the work.
    private Action GiveTerm(Cause cause)
    {
        FakeTerm term = _source.Give(1, cause == Cause.LossUnderPacemaker ? null : _time.Now() + TermLength);
        return cause switch
        {
            Cause.EndOfTerm => () => _time.Advance(TermLength - Second),
            Cause.Caller => _stop.Cancel,
            Cause.Disposal => _election.Dispose,
            _ => term.Lose,
        };
    }

    // Returns when all work runs. Each work ends within a callback on its token, after it has called cancelled.
    private Task[] Start(Action<int> cancelled, Func<int, TimeSpan>? grace = null)
    {
        int started = 0;
        Task[] calls =
        [
            .. Enumerable.Range(0, Calls).Select(call => _election.RunWhileLeaderAsync(
                (_, lost) => WorkAsync(call, lost),
                new() { Restart = false, Grace = grace?.Invoke(call) },
                _stop.Token)),
        ];
        Wait.Until(() => Volatile.Read(ref started) == Calls, "the start of all work");
        return calls;

        Task WorkAsync(int call, CancellationToken lost)
        {
            TaskCompletionSource ended = new();
            _ = lost.Register(() =>
            {
                cancelled(call);
                ended.SetCanceled(lost);
            });
            _ = Interlocked.Increment(ref started);
            return ended.Task;
        }
    }

    private void BlockSome(int call)
    {
        if (call % BlockingEvery == 0)
        {
            _unblock.Task.Wait();
        }
    }
}
