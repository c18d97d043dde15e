using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class BeatsTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private SuspendableTimeProvider _time = null!;
    private Beats _beats = null!;

    [SetUp]
    public void Create() => _beats = new Beats(_time = new SuspendableTimeProvider());

    [Test]
    public async Task Monitors_of_one_beat_share_a_timer_and_a_thread()
    {
        Task<int>[] threads = [.. Enumerable.Range(0, 100).Select(_ => AtBeatAsync(() => { }))];
        Assert.That(_time.Armed, Is.EqualTo(1));
        _time.Advance(Interval - TimeSpan.FromMilliseconds(1));
        Assert.That(threads.Where(thread => thread.IsCompleted), Is.Empty);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.That((await Wait.ForAsync(Task.WhenAll(threads))).Distinct().Count(), Is.EqualTo(1));
        await Wait.UntilAsync(() => _time.Armed == 0, "the end of the timers");
    }

    [Test]
    public async Task A_monitor_that_blocks_holds_up_the_others_only_for_a_moment()
    {
        using ManualResetEventSlim released = new();
        TaskCompletionSource blocks = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task first = AtBeatAsync(() =>
        {
            blocks.SetResult();
            released.Wait();
        });
        Task second = AtBeatAsync(() => { });
        try
        {
            _time.Advance(Interval);
            await Wait.ForAsync(blocks.Task);
            _time.Advance(Beats.HelpAfter);
            await Wait.ForAsync(second);
        }
        finally
        {
            released.Set();
        }

        await Wait.ForAsync(first);
    }

    [Test]
    public async Task A_monitor_that_comes_after_its_beat_has_rung_is_woken_too()
    {
        Moment beat = _time.Now() + Interval;
        for (int i = 0; i < 2; i++)
        {
            Task woken = _beats.WaitAsync(beat, Interval, Interval);
            _time.Advance(Interval);
            await Wait.ForAsync(woken);
        }
    }

    [Test]
    public async Task A_timer_lasts_until_the_last_of_its_monitors_has_ended([Values] bool allEnd)
    {
        using CancellationTokenSource first = new(), second = new();
        Moment beat = _time.Now() + Interval;
        _ = _beats.WaitAsync(beat, Interval, Interval, first.Token);
        Task woken = _beats.WaitAsync(beat, Interval, Interval, second.Token);
        await first.CancelAsync();
        Assert.That(_time.Armed, Is.EqualTo(1));
        if (allEnd)
        {
            await second.CancelAsync();
            Assert.That(_time.Armed, Is.Zero);
            woken = _beats.WaitAsync(beat, Interval, Interval, CancellationToken.None);
        }

        _time.Advance(Interval);
        await Wait.ForAsync(woken);
    }

    // A timer can be early, so the next beat is the same one again. Without a new timer the monitor would spin.
    [Test]
    public async Task A_monitor_that_waits_again_while_its_beat_rings_gets_a_new_timer()
    {
        Moment beat = _time.Now() + Interval;
        bool hasTimer = false;
        Task woken = AtBeatAsync(() =>
        {
            _ = _beats.WaitAsync(beat, Interval, Interval);
            hasTimer = _time.IsArmed(Interval, Interval);
        });
        _time.Advance(Interval);
        await Wait.ForAsync(woken);
        Assert.That(hasTimer);
    }

    [Test]
    public void A_monitor_that_has_just_ended_does_not_take_the_timer_from_another()
    {
        Moment beat = _time.Now() + Interval;
        _ = _beats.WaitAsync(beat, Interval, Interval, CancellationToken.None);
        _ = _beats.WaitAsync(beat, Interval, Interval, new CancellationToken(canceled: true));
        Assert.That(_time.Armed, Is.EqualTo(1));
    }

    // The kernel's timers do not count a suspension, so a timer that was set before one comes late.
    [Test]
    public void Monitors_with_different_intervals_share_no_timer()
    {
        Moment beat = _time.Now() + Interval;
        _ = _beats.WaitAsync(beat, 100 * Interval, 100 * Interval);
        _ = _beats.WaitAsync(beat, Interval, Interval);
        Assert.That(_time.IsArmed(Interval, Interval));
    }

    // A monitor waits for millions of beats with one token.
    [Test]
    public async Task Token_keeps_nothing_of_a_beat_that_is_over()
    {
        using CancellationTokenSource stop = new();
        WeakReference round = await Task.Run(() =>
        {
            Beats beats = new(_time);
            _ = beats.WaitAsync(_time.Now() + Interval, Interval, Interval, stop.Token);
            _time.Advance(Interval);
            return new WeakReference(beats);
        });
        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !round.IsAlive;
            },
            "the collection of the beat");
    }

    // Returns the thread that was woken.
    private async Task<int> AtBeatAsync(Action ask)
    {
        await _beats.WaitAsync(_time.Now() + Interval, Interval, Interval).ConfigureAwait(false);
        ask();
        return Environment.CurrentManagedThreadId;
    }
}
