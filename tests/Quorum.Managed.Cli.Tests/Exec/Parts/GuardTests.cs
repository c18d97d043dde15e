using Quorum.Managed.TestSupport;
using static Quorum.Managed.Cli.Tests.ProcessStatus;
using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>When the guard signals the command. The test plays exec, and says what time it is.</summary>
public sealed class GuardTests : ChildrenFixture
{
    private static readonly TimeSpan ShortGrace = TimeSpan.FromMinutes(10);

    private readonly CommandChild _child = CreateChild();
    private Guard _guard = null!;
    private Channel _exec = null!;

    public enum Way
    {
        Start,
        LongerRenewal,
        ShorterRenewal,
        EndOfSuspension,
        SecondRun,
        RunAfterSigkill,
    }

    private int Command => _child.Pid;

    [Test]
    public void Command_gets_sigterm_and_sigkill_at_the_last_times_that_exec_has_given([Values] Way way)
    {
        CommandDeadlines time = InHours(2);
        Start(Options, way switch
        {
            Way.Start => time,
            Way.LongerRenewal => InHours(1),
            _ => InHours(3),
        });
        switch (way)
        {
            case Way.LongerRenewal or Way.ShorterRenewal:
                _guard.Handle(GuardMessage.Renew(time));
                break;
            case Way.EndOfSuspension:
                _guard.Handle(GuardMessage.Suspend());
                _guard.Handle(GuardMessage.Continue(time));
                break;
            case Way.SecondRun:
                _guard.Handle(GuardMessage.Lose());
                EndCommand();
                Run(time);
                break;
            case Way.RunAfterSigkill:
                _guard.Handle(GuardMessage.Lose());
                PassTo(InHours(3).DeadAt);
                ReapUntil(GuardMessageKind.Gone);
                Run(time);
                break;
            default:
                break;
        }

        PassTo(time.TermAt - Instant);
        Assert.That(HasPending(Command, SignalNumber.Terminate), Is.False);
        PassTo(time.TermAt);
        Assert.That(HasPending(Command, SignalNumber.Terminate));
        AssertKilledAt(time.DeadAt);
    }

    [Test]
    public void Command_is_dead_in_time_if_a_reload_leaves_no_time_for_sigterm()
    {
        CommandDeadlines time = InHours(2);
        Start(Options, time);
        Moment deadAt = InHours(1).DeadAt;
        _guard.Handle(GuardMessage.Renew(time with { DeadAt = deadAt }));
        AssertKilledAt(deadAt);
    }

    [Test]
    public void Loss_after_the_end_of_the_lease_kills_at_once()
    {
        Start(Options, InHours(1));
        _guard.Handle(GuardMessage.Renew(InHours(1) with { DeadAt = Libc.Now }));
        _guard.Handle(GuardMessage.Lose());
        Assert.That(IsKilled(Command));
    }

    // exec was suspended between its decision and its message.
    [Test]
    public void Command_whose_time_is_already_over_is_not_started()
    {
        Start(Options, InHours(1) with { TermAt = Libc.Now });
        Assert.That(IsKilled(Command), "the process that waits to become the command");
        Assert.That(Take(_exec).Single().Cause, Is.EqualTo(EndCause.TimeIsOver));
    }

    [Test]
    public void Suspended_strict_command_is_dead_before_the_lease_ends()
    {
        CommandDeadlines time = InHours(1);
        Start(Options with { Strict = true }, time);
        _guard.Handle(GuardMessage.Suspend());
        AssertKilledAt(time.DeadAt);
    }

    [Test]
    public void Suspended_command_is_stopped_at_once_and_again_if_somebody_continues_it()
    {
        Start(Options, InHours(1));
        _guard.Handle(GuardMessage.Suspend());
        Wait.Until(() => IsStopped(Command), "a stopped command");
        _ = Libc.Kill(Command, SignalNumber.Continue);
        Assert.That(_guard.PollTimeout, Is.LessThan(TimeSpan.FromSeconds(1)));
        _guard.OnTime(Libc.Now);
        Wait.Until(() => IsStopped(Command), "a command that is stopped again");
    }

    [Test]
    public void Loss_leaves_only_the_grace_however_long_the_stop_grace_is([Values] bool isStopping)
    {
        Start(Options with { Grace = ShortGrace }, InHours(1));
        if (isStopping)
        {
            _guard.Handle(GuardMessage.Stop(SignalNumber.Interrupt, Reach.FirstProcess));
        }

        _guard.Handle(GuardMessage.Lose());
        Moment killAt = Libc.Now + ShortGrace;
        Assert.That(HasPending(Command, SignalNumber.Terminate));

        // exec repeats it with each tick.
        _guard.Handle(GuardMessage.Lose());
        PassTo(killAt);
        Assert.That(IsKilled(Command));
    }

    [Test]
    public void Loss_does_not_prolong_a_stop()
    {
        Start(Options with { StopGrace = ShortGrace }, InHours(1));
        _guard.Handle(GuardMessage.Stop(SignalNumber.Terminate, Reach.FirstProcess));
        Moment killAt = Libc.Now + ShortGrace;
        _guard.Handle(GuardMessage.Lose());
        PassTo(killAt);
        Assert.That(IsKilled(Command));
    }

    // In a planned stop, they may be the real program, whose script has ended at SIGTERM.
    [Test]
    public void Leftovers_have_the_stop_grace_only_in_a_planned_stop([Values] bool isStopping)
    {
        Start(Options with { LeftoverGrace = ShortGrace }, InHours(1));
        int leftover = SpawnSleeper();
        if (isStopping)
        {
            _guard.Handle(GuardMessage.Stop(SignalNumber.Terminate, Reach.FirstProcess));
        }

        _ = Libc.Kill(Command, SignalNumber.Kill);
        ReapUntil(GuardMessageKind.Ended);
        PassTo(Libc.Now + TimeSpan.FromSeconds(1));
        Assert.That(IsKilled(leftover), Is.False);
        PassTo(Libc.Now + ShortGrace);
        Assert.That(IsKilled(leftover), Is.EqualTo(!isStopping));
    }

    // An exec that was not restarted after an upgrade starts the new guard.
    [Test]
    public void Options_without_their_last_part_give_leftovers_the_stop_grace() =>
        Assert.That(GuardOptions.Parse("1:2:False:True:3:False").LeftoverGrace.Ticks, Is.EqualTo(2));

    [Test]
    public void Planned_stop_does_not_let_the_command_outlive_the_lease()
    {
        CommandDeadlines time = InHours(1);
        Start(Options, time);
        _guard.Handle(GuardMessage.Stop(SignalNumber.Interrupt, Reach.FirstProcess));
        PassTo(time.TermAt);
        Assert.That(HasPending(Command, SignalNumber.Terminate));
        AssertKilledAt(time.DeadAt);
    }

    [Test]
    public void Death_of_exec_stops_the_command_as_a_loss_does()
    {
        CommandDeadlines time = InHours(1);
        Start(Options, time);
        _guard.OnExecGone();
        Assert.That(HasPending(Command, SignalNumber.Terminate));
        AssertKilledAt(time.DeadAt);
    }

    // Nobody is left who would notice a loss during the rest of the grace.
    [Test]
    public void Death_of_exec_during_a_stop_kills_the_command_at_once()
    {
        Start(Options, InHours(1));
        _guard.Handle(GuardMessage.Stop(SignalNumber.Terminate, Reach.FirstProcess));
        _guard.OnExecGone();
        PassTo(Libc.Now);
        Assert.That(IsKilled(Command));
    }

    // As long as the guard has not reaped the second process, that process is one which SIGKILL does not end.
    [Test]
    public void Others_learn_of_the_death_of_exec_only_when_the_last_process_has_ended()
    {
        CommandDeadlines time = InHours(1);
        Start(Options, time);
        _ = SpawnSleeper();
        (Channel others, Channel presence) = Connect();
        _guard.Hold(GiveAway(presence));
        _guard.OnExecGone();
        _ = Libc.Kill(Command, SignalNumber.Kill);
        ReapUntil(GuardMessageKind.Ended);
        PassTo(time.DeadAt);
        _guard.OnTime(time.DeadAt + TimeSpan.FromHours(1));
        Assert.That((others.Receive()?.Kind, _guard.IsDone), Is.EqualTo((GuardMessageKind.None, false)));

        ReapUntil(GuardMessageKind.Gone);
        Assert.That(others.Receive(), Is.Null, "the connection is closed");
    }

    private static unsafe CommandChild CreateChild() => new(plan: null);

    private void Start(ExecOptions options, CommandDeadlines time)
    {
        (_exec, Channel own) = Connect();
        GuardOptions given = GuardOptions.Parse(GuardOptions.Of(options).Text);
        _guard = new Guard(Tree, own, _child, new KillSchedule(Tree, group: null), given);
        Run(time);
    }

    // The guard would fork the command's process, which a process with many threads cannot do safely.
    private void Run(CommandDeadlines time)
    {
        int command = Spawn("/usr/bin/env", "setsid", "sleep", "1000");
        Wait.Until(() => LeadsGroup(command), "the command's process group");
        typeof(CommandChild).GetProperty(nameof(CommandChild.Pid))!.SetValue(_child, command);
        _guard.Handle(GuardMessage.Start(time, token: 0));
    }

    // The guard sleeps until the time that it has asked for.
    private void PassTo(Moment now)
    {
        if (_guard.Due <= now)
        {
            _guard.OnTime(now);
        }
    }

    private void AssertKilledAt(Moment deadAt)
    {
        PassTo(deadAt - Instant);
        Assert.That(IsKilled(Command), Is.False, "just before its time");
        PassTo(deadAt);
        Assert.That(IsKilled(Command), "at its time");
    }

    private void EndCommand()
    {
        _ = Libc.Kill(Command, SignalNumber.Kill);
        ReapUntil(GuardMessageKind.Gone);
    }

    private void ReapUntil(GuardMessageKind kind) => Wait.Until(
        () =>
        {
            _guard.Reap();
            return Take(_exec).Exists(message => message.Kind == kind);
        },
        $"the message {kind}");
}
