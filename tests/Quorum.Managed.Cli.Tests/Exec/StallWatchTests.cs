namespace Quorum.Managed.Cli.Tests;

// Whom exec blames for a stop. Times are seconds since exec's last tick, and the guard stops the command at 3.
public sealed class StallWatchTests
{
    [Test]
    public void Stall_is_named_if_the_stop_is_reported_at_once() =>
        Assert.That(new StallWatch(At(0)).Explain(At(4)), Does.StartWith("exec itself did not run for 4 s"));

    [TestCase(4, Description = "a stall between two ticks")]
    [TestCase(0.05, Description = "a stall within a tick")]
    public void Stall_is_named_if_exec_ticks_before_the_stop_is_reported(double began)
    {
        StallWatch watch = new(At(0));
        watch.OnTick(At(began), At(4), termAt: At(3));
        Tick(watch, from: 4, until: 4.3, termAt: 7);
        Assert.That(watch.Explain(At(4.3)), Does.StartWith("exec itself did not run for 4 s"));
    }

    [TestCase(0, Description = "no stall")]
    [TestCase(2.5, Description = "a stall that ended in time")]
    public void Exec_that_ran_when_the_time_was_over_is_not_blamed(double stall)
    {
        StallWatch watch = new(At(0));
        Tick(watch, from: stall, until: 3.2, termAt: 3);
        Assert.That(watch.Explain(At(3.2)), Is.Null);
    }

    [Test]
    public void Stall_is_not_blamed_for_a_later_stop()
    {
        StallWatch watch = new(At(0));
        watch.OnTick(At(4), At(4), termAt: At(3));
        Tick(watch, from: 4, until: 7, termAt: 7);
        Assert.That(watch.Explain(At(7)), Is.Null);
    }

    [Test]
    public void Stall_that_the_library_has_noticed_too_is_named_once()
    {
        StallWatch watch = new(At(0));
        string pause = new ProcessPause(At(4), TimeSpan.FromSeconds(4), TimeSpan.Zero).ToString();
        Assert.That(watch.AddTo(pause, At(4)), Is.EqualTo(watch.Explain(At(4))));
        Assert.That(watch.AddTo("not quorate", At(4)), Does.StartWith("not quorate (exec itself did not run"));
    }

    private static Moment At(double seconds) => new(TimeSpan.FromSeconds(seconds).Ticks);

    private static void Tick(StallWatch watch, double from, double until, double termAt)
    {
        for (Moment now = At(from); now <= At(until); now += ExecMachine.TickInterval)
        {
            watch.OnTick(now, now, At(termAt));
        }
    }
}
