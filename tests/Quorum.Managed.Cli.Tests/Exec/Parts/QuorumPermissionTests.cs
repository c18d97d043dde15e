using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The times that <c>exec</c> and <c>exec --strict</c> take from the monitor.</summary>
public sealed class QuorumPermissionTests : MonitorFixture
{
    private static readonly TimeSpan KillTime = TimeSpan.FromMilliseconds(100);

    [Test]
    public void Command_may_run_for_max_staleness_after_the_last_question_that_was_answered()
    {
        Moment askedAt = Time.Now();
        using QuorumPermission permission = Start(isStrict: false);
        HangFor(Options.MaxStaleness / 2);
        permission.Read(Time.Now());
        Assert.That(permission.ConfirmedAt, Is.EqualTo(askedAt));
        Assert.That(permission.Deadlines.TermAt, Is.EqualTo(askedAt + Options.MaxStaleness));

        HangFor(Options.MaxStaleness);
        permission.Read(Time.Now());
        Assert.That(permission.MayContinue, Is.False);
    }

    [Test]
    public void Loss_between_two_ticks_stops_the_command_even_if_quorum_is_back()
    {
        using QuorumPermission permission = Start(isStrict: false);
        SetQuorate(false);
        SetQuorate(true);
        permission.Read(Time.Now());
        Assert.That(permission.MayContinue, Is.False);
    }

    // The command's times and its fencing token would be those of the state without quorum.
    [Test]
    public void Quorum_that_comes_during_a_tick_counts_only_from_the_next_one()
    {
        using QuorumPermission permission = Start(isStrict: false);
        SetQuorate(false);
        permission.Read(Time.Now());
        SetQuorate(true);
        permission.Begin();
        Assert.That(permission.IsHeld, Is.False);
        permission.Read(Time.Now());
        Assert.That(permission.IsHeld);
    }

    [Test]
    public void Strict_command_has_its_grace_and_is_dead_before_the_lease_ends()
    {
        using QuorumPermission permission = Start(isStrict: true);
        Moment end = Time.Now() + Monitor.LeaseRemaining!.Value;
        Assert.That(permission.Deadlines, Is.EqualTo(new CommandDeadlines(end - KillTime - Grace, end - KillTime)));
        Assert.That(permission.IsEnding(end - KillTime - Instant), Is.False);
        Assert.That(permission.IsEnding(end - KillTime));
    }

    // exec compares the lease with the real clock, so the fake one begins ahead of it, or behind it. The first
    // lease comes after 3 s, and lasts about 3.5 s.
    [TestCase(3600, true)]
    [TestCase(-6, false)]
    public void Strict_command_starts_only_if_the_lease_is_not_running_out(int secondsAhead, bool starts)
    {
        Time.Jump(Libc.Now + TimeSpan.FromSeconds(secondsAhead) - Time.Now());
        using QuorumPermission permission = Start(isStrict: true);
        Assert.That(permission.CanStart(held: TimeSpan.FromMinutes(1)), Is.EqualTo(starts));
    }
}
