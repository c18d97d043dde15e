using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ExpiryThreadTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(20);
    private static readonly MonitorClock Clock = new();

    [Test]
    public async Task Timer_runs_once_on_the_expiry_thread()
    {
        Counter counter = new();
        using IExpiryTimer timer = ExpiryThread.Create(Clock, counter.Count);

        timer.SetTo(Clock.Now() + Soon);

        Assert.That(await Wait.ForAsync(counter.WasOnExpiryThread), Is.True);
        await OtherTimerAsync();
        Assert.That(counter.Runs, Is.EqualTo(1));
        Assert.That(ExpiryThread.IsCurrent, Is.False);
    }

    [Test]
    public async Task Timer_that_is_not_due_does_not_run([Values("new", "later", "disposed")] string state)
    {
        Counter counter = new();
        SuspendableTimeProvider time = new();
        using IExpiryTimer timer = ExpiryThread.Create(time, counter.Count);
        if (state != "new")
        {
            timer.SetTo(time.Now() + TimeSpan.FromMilliseconds(1));
        }

        if (state == "disposed")
        {
            timer.Dispose();
        }
        else if (state == "later")
        {
            timer.SetTo(time.Now() + TimeSpan.FromDays(1));
        }

        time.Advance(TimeSpan.FromSeconds(1));
        await OtherTimerAsync();

        Assert.That(counter.Runs, Is.Zero);
    }

    [Test]
    public void Timer_that_is_disposed_leaves_nothing_at_the_users_clock()
    {
        SuspendableTimeProvider time = new();
        IExpiryTimer timer = ExpiryThread.Create(time, static () => { });
        timer.SetTo(time.Now() + TimeSpan.FromDays(1));
        Assert.That(time.Armed, Is.EqualTo(1));
        timer.Dispose();
        Assert.That(time.Armed, Is.Zero);
    }

    [Test]
    public async Task Timer_runs_although_another_one_was_disposed()
    {
        Counter counter = new();
        using IExpiryTimer timer = ExpiryThread.Create(Clock, counter.Count);
        ExpiryThread.Create(Clock, static () => { }).Dispose();

        timer.SetTo(Clock.Now() - Soon);

        await Wait.ForAsync(counter.WasOnExpiryThread);
    }

    [Test]
    public async Task Timer_waits_for_a_clock_that_stands_still_and_runs_when_that_is_moved()
    {
        Counter counter = new();
        SuspendableTimeProvider time = new();
        using IExpiryTimer timer = ExpiryThread.Create(time, counter.Count);
        timer.SetTo(time.Now() + TimeSpan.FromMilliseconds(1));

        await OtherTimerAsync();
        Assert.That(counter.Runs, Is.Zero);

        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.That(counter.Runs, Is.Positive);
    }

    // The timers of a clock that follows real time wait for the thread pool.
    [Test]
    public async Task Thread_steps_in_if_the_timer_of_the_users_clock_is_late()
    {
        Counter counter = new();
        SuspendableTimeProvider time = new();
        using IExpiryTimer timer = ExpiryThread.Create(time, counter.Count);
        timer.SetTo(time.Now() + Soon);

        time.Jump(Soon);

        Assert.That(await Wait.ForAsync(counter.WasOnExpiryThread), Is.True);
    }

    [Test]
    public async Task Alarm_is_not_late_if_the_process_is_suspended_while_it_is_set([Range(1, 3)] int reading)
    {
        SuspendedClock time = new();
        SharedTerm term = new("billing", new FakeTerm(1, time.Now() + TimeSpan.FromSeconds(2)));
        time.SuspendAt(reading);

        using EndAlarm alarm = new(term, time, static _ => TimeSpan.FromSeconds(1));

        await Wait.UntilAsync(() => time.Now().Ticks > 0 && alarm.Token.IsCancellationRequested, "the alarm");
    }

    // If each one waited for the thread's regular look at the clock, all would take many times the bound of a wait.
    [Test]
    public async Task Timer_that_is_due_wakes_the_thread()
    {
        using SemaphoreSlim ran = new(0);
        using IExpiryTimer timer = ExpiryThread.Create(Clock, () => ran.Release());
        await Wait.ForAsync(OwnThread.Run(() =>
        {
            for (int round = 0; round < 2000; round++)
            {
                timer.SetTo(Clock.Now());
                Assert.That(ran.Wait(Wait.Bound));
            }
        }));
    }

    [Test]
    public async Task All_timers_share_one_thread()
    {
        ConcurrentBag<int> threads = [];
        IExpiryTimer[] timers =
        [
            .. Enumerable.Range(0, 50)
                .Select(_ => ExpiryThread.Create(Clock, () => threads.Add(Environment.CurrentManagedThreadId))),
        ];
        try
        {
            for (int i = 0; i < timers.Length; i++)
            {
                timers[i].SetTo(Clock.Now());
                await Wait.UntilAsync(() => threads.Count > i, "the timer");
            }
        }
        finally
        {
            Array.ForEach(timers, static timer => timer.Dispose());
        }

        Assert.That(threads.Distinct().Count(), Is.EqualTo(1));
    }

    [Test]
    public async Task Timer_that_is_put_off_while_the_thread_reads_the_clock_does_not_run()
    {
        Counter counter = new();
        SuspendedClock time = new();
        using IExpiryTimer timer = ExpiryThread.Create(time, counter.Count);
        TaskCompletionSource putOff = new(TaskCreationOptions.RunContinuationsAsynchronously);
        time.ReadByExpiry = () =>
        {
            time.ReadByExpiry = null;
            timer.SetTo(time.Now() + TimeSpan.FromDays(1));
            putOff.SetResult();
        };
        timer.SetTo(time.Now());

        await Wait.ForAsync(putOff.Task);
        await OtherTimerAsync();
        Assert.That(counter.Runs, Is.Zero);
    }

    // By its end, the thread has looked at all earlier timers twice.
    private static async Task OtherTimerAsync()
    {
        for (int round = 0; round < 2; round++)
        {
            Counter counter = new();
            using IExpiryTimer timer = ExpiryThread.Create(Clock, counter.Count);
            timer.SetTo(Clock.Now() + Soon);
            await Wait.ForAsync(counter.WasOnExpiryThread);
        }
    }

    // Stands still, but for a jump of a minute before one reading. Its own timers never run.
    private sealed class SuspendedClock : TimeProvider
    {
        private int _readingsLeft = int.MaxValue;

        public override long TimestampFrequency => 1;

        public Action? ReadByExpiry { get; set; }

        public void SuspendAt(int reading) => _readingsLeft = reading;

        public override long GetTimestamp()
        {
            (ExpiryThread.IsCurrent ? ReadByExpiry : null)?.Invoke();
            return Interlocked.Decrement(ref _readingsLeft) > 0 ? 0 : 60;
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(static _ => { }, null, dueTime, period);
    }

    private sealed class Counter
    {
        private readonly TaskCompletionSource<bool> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _runs;

        public Task<bool> WasOnExpiryThread => _first.Task;

        public int Runs => Volatile.Read(ref _runs);

        public void Count()
        {
            Interlocked.Increment(ref _runs);
            _first.TrySetResult(ExpiryThread.IsCurrent);
        }
    }
}
