namespace Quorum.Managed.Tests;

// The thread of these tests is as quick as a thread can be: it has run before the call that wakes it returns.
public sealed class ExpiryTimersTests
{
    private JumpingClock _time = null!;
    private ExpiryTimers _timers = null!;
    private bool _threadRuns;
    private int _runs;

    [SetUp]
    public void Create()
    {
        (_time, _runs) = (new(), 0);
        _timers = new(() => _threadRuns = true, () => _threadRuns = _timers.RunDue() is not null);
    }

    [Test]
    public void Thread_that_is_woken_finds_the_timer_due()
    {
        using IExpiryTimer timer = _timers.Create(_time, () => _runs++);

        timer.SetTo(_time.Now());

        Assert.That(_runs, Is.EqualTo(1));
    }

    [Test]
    public void Thread_ends_as_soon_as_the_last_timer_is_disposed()
    {
        _timers.Create(_time, static () => { }).Dispose();

        Assert.That(_threadRuns, Is.False);
    }

    [Test]
    public void Suspension_while_a_timer_is_set_does_not_put_it_off([Range(1, 3)] int reading)
    {
        using IExpiryTimer timer = _timers.Create(_time, () => _runs++);
        Moment due = _time.Now() + TimeSpan.FromSeconds(2);
        _time.JumpAt(reading);

        timer.SetTo(due);
        _ = _timers.RunDue();

        Assert.That(_runs, Is.EqualTo(1));
    }

    [Test]
    public void Thread_that_could_not_be_started_is_started_for_the_next_timer()
    {
        int starts = 0;
        ExpiryTimers timers = new(() => _ = ++starts > 1 ? 0 : throw new InsufficientMemoryException(), () => { });
        Assert.Throws<InsufficientMemoryException>(() => timers.Create(_time, static () => { }));

        using IExpiryTimer timer = timers.Create(_time, static () => { });

        Assert.That((starts, timers.Count), Is.EqualTo((2, 1)));
    }
}
