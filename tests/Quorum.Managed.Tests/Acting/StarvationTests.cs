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
    public void Pool_is_blamed_if_a_thread_came_after_half_of_the_grace_and_more_than_a_moment(
        int grace, int waited, bool isBlamed)
    {
        Clock time = new(TimeSpan.FromMilliseconds(waited));
        using CancellationTokenSource stop = new();
        TaskCompletionSource end = new();
        PeriodWork work = new(HangAsync, TimeSpan.FromMilliseconds(grace), false, time, null) { Owner = time };
        Task run = work.RunAsync(new SharedTerm("billing", new FakeTerm(1, null)), stop.Token);
        Wait.Until(() => time.Timers.Armed > 0 && ThreadPool.PendingWorkItemCount == 0, "the timer of the grace");
        time.Timers.Advance(TimeSpan.FromMilliseconds(grace));

        TimeoutException? error = Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync(run));
        end.SetResult();
        Assert.That(error?.Message, Does.EndWith(isBlamed ? "blocks threads of the pool." : "end it."));

        Task HangAsync(CancellationToken lost) => Task.WhenAll(stop.CancelAsync(), end.Task);
    }

    // All readings but the first are later by that time.
    private sealed class Clock(TimeSpan later) : MonitorClock
    {
        private int _readings;

        public SuspendableTimeProvider Timers { get; } = new();

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Increment(ref _readings) == 1 ? 0 : later.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Timers.CreateTimer(callback, state, dueTime, period);
    }
}
