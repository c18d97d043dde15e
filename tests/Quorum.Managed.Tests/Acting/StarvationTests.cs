using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// The queue of the thread pool counts too, so no other test may fill it.
[NonParallelizable]
public sealed class StarvationTests
{
    [TestCase(1000, 600, true)]
    [TestCase(1000, 400, false)]
    [TestCase(100, 120, true)]
    [TestCase(100, 80, false)]
    public async Task Pool_is_blamed_if_a_thread_came_after_half_of_the_grace_and_more_than_a_moment(
        int grace, int waited, bool isBlamed)
    {
        Clock time = new(TimeSpan.FromMilliseconds(waited));
        SharedTerm term = new("billing", new FakeTerm(1, null));
        using ManualResetEventSlim started = new();
        TaskCompletionSource end = new();
        PeriodWork work = new(HangAsync, TimeSpan.FromMilliseconds(grace), false, time, null) { Owner = time };
        Task run = work.RunAsync(term, default);
        Assert.That(started.Wait(Wait.Bound));
        term.Forfeit();
        Wait.Until(() => time.HasPoolCome && ThreadPool.PendingWorkItemCount == 0, "the pool");
        time.Ticks = TimeSpan.FromMilliseconds(grace).Ticks;

        TimeoutException? error = await Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync(run));
        end.SetResult();
        Assert.That(error?.Message, Does.EndWith(isBlamed ? "blocks threads of the pool." : "is cancelled."));

        Task HangAsync(CancellationToken lost)
        {
            started.Set();
            return end.Task;
        }
    }

    [Test]
    public void Planned_stop_waits_for_a_full_pool_until_others_may_act()
    {
        SharedTerm term = new("billing", new FakeTerm(1, null));
        using CancellationTokenSource stop = new();
        using ManualResetEventSlim started = new();
        int looks = 0;
        PeriodWork work = new(HangAsync, TimeSpan.FromMilliseconds(1), false, new MonitorClock(), null)
        {
            Owner = term,

            // It is asked at each look after the grace.
            IsDebugged = () => Interlocked.Increment(ref looks) < 0,
        };
        Task run = work.RunAsync(term, stop.Token);
        Assert.That(started.Wait(Wait.Bound));
        using BlockedPool blocked = new();

        stop.Cancel();
        Wait.Until(() => Volatile.Read(ref looks) > 1 || run.IsCompleted, "the end of the grace");
        Assert.That(run.IsCompleted, Is.False);

        term.Forfeit();
        Wait.Until(() => run.IsCompleted, "the end of the call");
        Assert.That(run.Exception?.InnerException, Is.InstanceOf<TimeoutException>());

        Task HangAsync(CancellationToken lost)
        {
            started.Set();
            return new TaskCompletionSource().Task;
        }
    }

    // .NET would hand an ordinary await to the pool.
    [Test]
    public void Loss_on_a_thread_with_a_SynchronizationContext_needs_no_pool()
    {
        SharedTerm term = new("billing", new FakeTerm(1, null));
        TaskCompletionSource started = new();
        PeriodWork work =
            new(HangAsync, TimeSpan.FromMilliseconds(1), false, new MonitorClock(), null) { Owner = term };
        Task run = work.RunAsync(term, default);
        Assert.That(started.Task.Wait(Wait.Bound));
        using BlockedPool blocked = new();

        new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new Context());
            term.Forfeit();
        }).Start();

        Wait.Until(() => run.IsCompleted, "the end of the call");
        Assert.That(run.Exception?.InnerException, Is.InstanceOf<TimeoutException>());

        Task HangAsync(CancellationToken lost)
        {
            started.SetResult();
            return new TaskCompletionSource().Task;
        }
    }

    [Test]
    public void Claim_waits_until_the_pool_has_just_run()
    {
        SuspendableTimeProvider time = new();
        using SemaphoreSlim served = new(0);
        PoolCheck check = new(time, () => served.Release());
        for (int election = 0; election < 2; election++)
        {
            using (new BlockedPool())
            {
                Assert.That((Passes(), Passes()), Is.EqualTo((false, false)));
            }

            Assert.That(served.Wait(Wait.Bound) && Passes());
            time.Advance(TimeSpan.FromMinutes(1));
        }

        bool Passes()
        {
            TaskCompletionSource<bool> passes = new();
            RenewalThread.Post(() => passes.SetResult(check.TryPass()));
            return passes.Task.Result;
        }
    }

    private sealed class Context : SynchronizationContext;

    // A thread of the pool reads the time at which it is said to have come.
    private sealed class Clock(TimeSpan cameAt) : MonitorClock
    {
        public long Ticks { get; set; }

        public bool HasPoolCome { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp()
        {
            if (!Thread.CurrentThread.IsThreadPoolThread)
            {
                return Ticks;
            }

            HasPoolCome = true;
            return cameAt.Ticks;
        }
    }
}
