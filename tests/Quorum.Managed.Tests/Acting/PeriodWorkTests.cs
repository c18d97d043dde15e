using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class PeriodWorkTests
{
    // The end of a period is read before the work is queued, by its alarm, and when a thread takes the work.
    private const int LastLook = 3;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [TestCase(1.5, "Use a shorter grace, or a longer totem.consensus.")]
    [TestCase(2, "Use a shorter grace.")]
    public void Refusal_of_a_grace_advises_other_timeouts_only_if_they_would_help(double grace, string advice) =>
        Assert.That(
            PeriodWork.GraceTooLong("the term", Second * grace, Second, Second * 2)?.Message, Does.EndWith(advice));

    [Test]
    public async Task Work_whose_call_was_cancelled_never_starts()
    {
        bool hasStarted = false;
        PeriodWork work = WorkOf(_ => Task.FromResult(hasStarted = true), new SuspendableTimeProvider());

        // The start and the cancellation race on the thread pool.
        for (int round = 0; round < 200; round++)
        {
            using CancellationTokenSource stop = new();
            Assert.That(
                await work.RunAsync(new Period { LastsRead = stop.Cancel }, stop.Token),
                Is.EqualTo(WorkOutcome.NotStarted));
        }

        Assert.That(hasStarted, Is.False);
    }

    [Test]
    public async Task Call_that_is_cancelled_has_not_finished_although_its_work_returns()
    {
        using CancellationTokenSource stop = new();
        PeriodWork work = WorkOf(_ => stop.CancelAsync(), new SuspendableTimeProvider());

        Assert.That(await Wait.ForAsync(work.RunAsync(new Period(), stop.Token)), Is.EqualTo(WorkOutcome.Stopped));
    }

    [Test]
    public async Task Work_does_not_start_if_its_period_ends_while_it_waits_for_a_thread()
    {
        bool hasStarted = false;
        PeriodWork work = WorkOf(_ => Task.FromResult(hasStarted = true), new SuspendableTimeProvider());

        Assert.That(
            await Wait.ForAsync(work.RunAsync(new Period { LooksLeft = 1 }, default)),
            Is.EqualTo(WorkOutcome.NotStarted));
        Assert.That(hasStarted, Is.False);
    }

    [Test]
    public async Task Work_that_ends_after_a_loss_that_only_users_could_see_has_not_finished()
    {
        Period period = new();
        CancellationToken token = default;
        PeriodWork work = WorkOf(
            lost =>
            {
                (token, period.IsLost) = (lost, true);
                return Task.CompletedTask;
            },
            new SuspendableTimeProvider());

        // The token must be cancelled with the end of the work, which is before the last reading of the loss.
        bool wasCancelled = false;
        period.LossRead = () => wasCancelled = token.IsCancellationRequested;
        Assert.That(await Wait.ForAsync(work.RunAsync(period, default)), Is.EqualTo(WorkOutcome.Stopped));
        Assert.That(wasCancelled);
    }

    // The clock of a test says nothing about the thread pool.
    [Test]
    public async Task Work_that_outlives_its_grace_on_the_clock_of_a_test_does_not_blame_the_thread_pool()
    {
        SuspendableTimeProvider time = new();
        using CancellationTokenSource stop = new();
        TaskCompletionSource end = new();
        Period period = new();
        PeriodWork work = WorkOf(_ => Task.WhenAll(stop.CancelAsync(), end.Task), time);
        Task<WorkOutcome> run = work.RunAsync(period, stop.Token);

        await Wait.UntilAsync(() => time.IsArmed(Second, Second), "the timer of the grace");
        time.Advance(Second);

        TimeoutException? error = await Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync(run));
        Assert.That(error?.Message, Does.Contain("after the period ended").And.EndWith("is cancelled."));
        Assert.That(work.Watcher?.Problem, Is.EqualTo(error?.Message));
        Assert.That((work.IsSimulated, work.Ended.IsCompleted), Is.EqualTo((true, false)));
        end.SetResult();
    }

    [Test]
    public void Token_of_work_that_finishes_just_after_the_loss_is_cancelled()
    {
        using CancellationTokenSource early = new();
        using CancellationTokenSource late = new();
        FinishedWork finished = new();
        finished.Keep(early, null);
        Assert.That(early.IsCancellationRequested, Is.False);

        finished.Lose(null);
        finished.Keep(late, null);

        Assert.That((early.IsCancellationRequested, late.IsCancellationRequested), Is.EqualTo((true, true)));
    }

    [Test]
    public async Task Quorate_period_is_lost_at_once_and_has_ended_with_the_one_before()
    {
        using MonitorIdentity identity = MonitorIdentity.Take("period");
        using MonitorCore core = new(new(), identity, new SuspendableTimeProvider(), static _ => { });
        QuoratePeriod before = new(core, default, null);
        QuoratePeriod period = new(core, default, before);

        period.Close(isLost: true, null);
        Assert.That((period.IsLost, period.Name), Is.EqualTo((true, "the quorate period")));
        await Wait.UntilAsync(
            () => period.Lost.IsCancellationRequested && period.Users.IsCancellationRequested, "both tokens");
        Assert.That(period.HasEnded, Is.False);

        before.Close(isLost: true, null);
        await Wait.UntilAsync(() => period.HasEnded, "the end");
    }

    [Test]
    public void Others_may_act_after_a_term_was_lost_and_not_after_its_leader_has_resigned()
    {
        SharedTerm resigned = new("billing", new FakeTerm(1, null));
        SharedTerm refused = new("billing", new FakeTerm(1, null));
        FakeTerm source = new(1, null);
        SharedTerm ended = new("billing", source);

        resigned.StopWork();
        refused.Forfeit();
        source.Lose();

        Assert.That((resigned.OthersMayAct, refused.OthersMayAct, ended.OthersMayAct), Is.EqualTo((false, true, true)));
        Assert.That(new[] { resigned, refused, ended }.Select(static term => term.TryEnter()), Has.All.False);
    }

    // A host ends the process of hung work by this.
    [TestCase(1001, false, false)]
    [TestCase(1000, false, true)]
    [TestCase(1001, true, true)]
    public void Period_is_ending_within_the_grace_of_its_end_or_when_it_is_lost(int left, bool isLost, bool isEnding)
    {
        SuspendableTimeProvider time = new();
        SharedTerm term = new("billing", new FakeTerm(1, time.Now() + TimeSpan.FromMilliseconds(left)));
        if (isLost)
        {
            term.Forfeit();
        }

        PeriodWork work = new(static _ => Task.CompletedTask, Second, stopsInTime: true, time, null) { Owner = time };
        Assert.That(work.RenewOrExpireAndCheckEnding(term), Is.EqualTo(isEnding));
    }

    [Test]
    public async Task Work_does_not_start_if_its_time_gets_short_while_it_waits_for_a_thread()
    {
        SuspendableTimeProvider time = new();
        bool hasStarted = false;
        int readings = 0;
        Period period = new() { LooksLeft = 2, End = () => time.Now() + (++readings < LastLook ? 2 * Second : Second) };
        PeriodWork work = new(_ => Task.FromResult(hasStarted = true), Second, true, time, null) { Owner = time };
        Assert.That(await Wait.ForAsync(work.RunAsync(period, default)), Is.EqualTo(WorkOutcome.NotStarted));
        Assert.That(hasStarted, Is.False);
    }

    [Test]
    public void Work_does_not_start_after_its_call_has_ended_although_all_checks_were_passed()
    {
        SuspendableTimeProvider time = new();
        using CancellationTokenSource stop = new();
        TaskCompletionSource callEnded = new();
        TaskCompletionSource checks = new();
        bool hasStarted = false;
        int readings = 0;
        PeriodWork work = new(_ => Task.FromResult(hasStarted = true), Second, true, time, null) { Owner = time };
        Task<WorkOutcome> run = work.RunAsync(new Period { End = HoldUpTheLastLook }, stop.Token);

        Wait.Until(() => checks.Task.IsCompleted, "the last check");
        stop.Cancel();
        Assert.That(() => Wait.ForAsync(run), Is.EqualTo(WorkOutcome.NotStarted));
        callEnded.SetResult();
        Quiet.For(Second / 10);
        Assert.That(hasStarted, Is.False);

        Moment? HoldUpTheLastLook()
        {
            if (++readings == LastLook)
            {
                checks.SetResult();
                _ = callEnded.Task.Wait(Wait.Bound);
            }

            return time.Now() + (2 * Second);
        }
    }

    [Test]
    public void Token_of_old_work_is_cancelled_while_something_still_holds_it()
    {
        FinishedWork finished = new();
        CancellationTokenSource[] sources = [.. Enumerable.Range(0, 1500).Select(_ => new CancellationTokenSource())];
        Array.ForEach(sources, source => finished.Keep(source, null));
        finished.Lose(null);
        Assert.That(sources.Count(static source => !source.IsCancellationRequested), Is.Zero);
    }

    [Test]
    public async Task Error_of_a_callback_on_the_token_of_finished_work_is_reported()
    {
        using CancellationTokenSource lost = new();
        TaskCompletionSource<Exception> reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = lost.Token.Register(static () => throw new FormatException("callback"));
        TokenCanceller.CancelWithCallbacksOnPool(lost, reported.SetResult);
        Assert.That((await Wait.ForAsync(reported.Task)).GetBaseException(), Is.InstanceOf<FormatException>());
    }

    [Test]
    public async Task Step_that_is_cancelled_throws_although_there_is_time_for_it() =>
        await Assert.CatchAsync<OperationCanceledException>(() => StepTime.WaitAsync(
            Second, static () => 2 * Second, static () => null, TimeProvider.System, new(canceled: true)));

    [Test]
    public void Token_of_old_work_is_collected_if_nothing_holds_it()
    {
        FinishedWork finished = new();
        WeakReference oldest = KeepOne(finished);
        for (int i = 0; i < 1000; i++)
        {
            _ = KeepOne(finished);
        }

        GC.Collect();
        Assert.That(oldest.IsAlive, Is.False);
        GC.KeepAlive(finished);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference KeepOne(FinishedWork finished)
        {
            CancellationTokenSource source = new();
            finished.Keep(source, null);
            return new WeakReference(source);
        }
    }

    [TestCase(true, false, true)]
    [TestCase(true, true, false)]
    [TestCase(false, false, false)]
    public async Task Grace_of_real_work_does_not_run_out_in_a_debugger(bool isDebugged, bool isSimulated, bool waits)
    {
        SuspendableTimeProvider time = new();
        using CancellationTokenSource stop = new();
        TaskCompletionSource end = new();
        PeriodWork work = new(_ => Task.WhenAll(stop.CancelAsync(), end.Task), Second, false, time, null)
        {
            Owner = time,
            IsDebugged = () => isDebugged,
        };
        Task run = work.RunAsync(new Period { IsSimulated = isSimulated }, stop.Token);
        await Wait.UntilAsync(() => time.IsArmed(Second, Second), "the timer of the grace");
        time.Advance(Second);
        await Wait.UntilAsync(() => run.IsCompleted || time.IsArmed(TimeSpan.Zero, Second / 10), "the next look");

        end.SetResult();
        Assert.That(await Wait.ForErrorAsync(run), waits ? Is.Null : Is.InstanceOf<TimeoutException>());
    }

    // The look at the first overdue call is the one that ends the process. Each look asks for a debugger.
    [Test]
    public async Task End_of_the_process_does_not_wait_for_calls_that_become_overdue_later()
    {
        SuspendableTimeProvider time = new();
        Period period = new() { IsSimulated = false, IsLost = true };
        TaskCompletionSource end = new();
        ConcurrentQueue<int> looks = new();
        List<Task> runs = [];
        foreach (int call in Enumerable.Range(0, 3))
        {
            using CancellationTokenSource stop = new();
            PeriodWork work = new(_ => Task.WhenAll(stop.CancelAsync(), end.Task), Second, false, time, null)
            {
                Owner = time,
                ExitDelay = TimeSpan.FromDays(1),
                IsDebugged = () =>
                {
                    looks.Enqueue(call);
                    return false;
                },
            };
            runs.Add(work.RunAsync(period, stop.Token));
            await Wait.UntilAsync(() => work.Watcher is not null, "the cancellation");
            time.Advance(Second / 100);
        }

        time.Advance(Second - (3 * Second / 100));
        looks.Clear();

        // The thread of the timers has fallen behind.
        time.Jump(Second);
        time.Advance(TimeSpan.Zero);

        foreach (Task run in runs)
        {
            Assert.That(await Wait.ForErrorAsync(run), Is.InstanceOf<TimeoutException>());
        }

        end.SetResult();
        Assert.That(looks.First(), Is.Zero);
    }

    private static PeriodWork WorkOf(Func<CancellationToken, Task> work, TimeProvider time) =>
        new(work, Second, stopsInTime: false, time, null) { Owner = time };

    private sealed class Period : IActingPeriod
    {
        public string Name => "the period";

        // It lasts for this many readings of Lasts.
        public int LooksLeft { get; set; } = int.MaxValue;

        public Action? LastsRead { get; init; }

        public bool Lasts
        {
            get
            {
                LastsRead?.Invoke();
                return LooksLeft-- > 0;
            }
        }

        public CancellationToken Lost => default;

        public Action? LossRead { get; set; }

        public bool IsLost
        {
            get
            {
                LossRead?.Invoke();
                return field;
            }
            set;
        }

        public bool IsSimulated { get; init; } = true;

        public TimeSpan? MinRemaining => null;

        public FinishedWork? Finished { get; } = new();

        public RunningCalls Calls { get; } = new();

        public Func<Moment?> End { get; init; } = static () => null;

        public Moment? RenewOrExpire() => End();
    }
}
