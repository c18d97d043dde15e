using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What exec tells its guard, step by step. The test plays the permission and the guard.</summary>
public sealed class ExecMachineTests : ChildrenFixture
{
    private ExecMachine _machine = null!;
    private Channel _toExec = null!;
    private int? _exitCode;

    public enum Obstacle
    {
        NoPermission,
        NoTimeToStop,
        NotSettled,
        GroupConnectionLost,
    }

    private ScriptedPermission Script { get; set; } = null!;

    [SetUp]
    public void CreatePermission() => Script = new ScriptedPermission();

    [TearDown]
    public void DisposePermission() => Script.Dispose();

    [Test]
    public void Command_does_not_start_while_anything_stands_in_its_way([Values] Obstacle obstacle)
    {
        Create(Options with { Settle = obstacle == Obstacle.NotSettled ? TimeSpan.FromDays(1) : TimeSpan.Zero });
        Script.Holds = obstacle != Obstacle.NoPermission;
        Script.HasTime = obstacle != Obstacle.NoTimeToStop;
        if (obstacle == Obstacle.GroupConnectionLost)
        {
            JoinGroup().Dispose();
        }

        Assert.That(WordsOfStep(), Is.Empty);
    }

    [Test]
    public void Time_to_settle_begins_again_after_each_loss()
    {
        Create(Options);
        Script.HasTime = false;
        Script.Holds = true;
        _ = Step();
        Moment lostAt = Libc.Now;
        Script.Holds = false;
        _ = Step();
        Script.Holds = true;
        _ = Step();
        Assert.That(Script.HeldFor, Is.LessThanOrEqualTo(Libc.Now - lostAt));
    }

    [Test]
    public void Guard_gets_the_times_with_the_start_and_with_each_renewal([Values] bool isStopping)
    {
        Create(Options);
        Script.Holds = true;
        GuardMessage start = Step().Single();
        Assert.That((start.Deadlines, start.Token), Is.EqualTo((Script.Time, Script.Token)));
        if (isStopping)
        {
            Say(GuardMessage.Ending(EndCause.LeftBehind));
        }

        foreach (int hours in (int[])[3, 1])
        {
            Script.Time = InHours(hours);
            Assert.That(Step().Single().Deadlines, Is.EqualTo(Script.Time));
        }
    }

    [Test]
    public void Loss_stops_the_command_in_the_same_step([Values] bool isStopping)
    {
        Run(Options);
        if (isStopping)
        {
            Say(GuardMessage.Ending(EndCause.LeftBehind));
        }

        Script.Holds = false;
        Script.Time = InHours(3);
        Assert.That(WordsOfStep(), Is.EqualTo([GuardMessageKind.Lose]));
    }

    // The guard hangs, or a reload has shortened the lease.
    [Test]
    public void Command_that_runs_at_its_deadline_is_stopped_even_with_permission()
    {
        Run(Options);
        Script.Time = InHours(-1);
        Assert.That(WordsOfStep(), Is.EqualTo([GuardMessageKind.Lose]));
    }

    [Test]
    public void Lease_that_becomes_shorter_after_the_loss_brings_sigkill_forward()
    {
        Run(Options);
        Lose();
        Script.DeadAt = InHours(1).DeadAt;
        Assert.That(
            Step().Single(static message => message.Kind == GuardMessageKind.Renew).Deadlines.DeadAt,
            Is.EqualTo(Script.DeadAt));
    }

    [Test]
    public void Term_is_given_up_only_when_nothing_of_the_command_is_left([Values] bool guardActsFirst)
    {
        Run(Options with { Restart = true });
        if (guardActsFirst)
        {
            Say(GuardMessage.Ending(EndCause.TimeIsOver));
        }

        Lose();
        Say(GuardMessage.Ended(status: 0));
        _ = Step();
        Assert.That((Script.IsReleased, _exitCode), Is.EqualTo((false, (int?)null)));
        Say(GuardMessage.Gone(default));
        _ = Step();
        Assert.That(Script.IsReleased);
    }

    // Otherwise the death of exec would tell other nodes that they may lead, while the command still runs.
    [Test]
    public void Guard_holds_the_connection_to_the_group_before_each_start()
    {
        using SafeHandle group = JoinGroup();
        Create(Options with { Restart = true });
        Script.Holds = true;
        Assert.That(WordsOfStep(), Is.EqualTo([GuardMessageKind.Hold, GuardMessageKind.Start]));
        Lose();
        Say(GuardMessage.Gone(default));
        Assert.That(WordsOfStep(), Is.EqualTo([GuardMessageKind.Prepare]));

        Say(GuardMessage.Ready(pid: 0));
        Script.Holds = true;
        GuardMessageKind[] words = [];
        Wait.Until(() => (words = WordsOfStep()).Length > 0, "the next start");
        Assert.That(words, Is.EqualTo([GuardMessageKind.Hold, GuardMessageKind.Start]));
    }

    [Test]
    public void Guard_also_holds_a_connection_that_is_made_while_the_command_runs()
    {
        Run(Options);
        using SafeHandle group = JoinGroup();
        Assert.That(WordsOfStep(), Does.Contain(GuardMessageKind.Hold));
    }

    [Test]
    public void Command_does_not_start_again_beside_a_process_that_could_not_be_ended()
    {
        Run(Options with { Restart = true });
        Lose();
        Say(GuardMessage.Gone(new Leftover(Count: 1, ExamplePid: 0, Errno: 0)));
        Assert.That(WordsOfStep(), Is.Empty);
        Assert.That(_exitCode, Is.EqualTo(ExitCodes.NotEnded));
    }

    // The end of exec would tell other nodes that they may lead.
    [Test]
    public void Leader_does_not_give_up_on_a_process_that_its_guard_could_not_end()
    {
        using SafeHandle group = JoinGroup();
        Create(Options);
        Script.Holds = true;
        _ = Step();
        Script.IsReleased = false;
        Say(GuardMessage.Ending(EndCause.LeftBehind));
        Say(GuardMessage.Gone(new Leftover(Count: 1, ExamplePid: 0, Errno: 0)));
        _ = Step();
        Assert.That(_exitCode, Is.Not.EqualTo(ExitCodes.NotEnded));
        Assert.That(Script.IsReleased, Is.False);
    }

    private void Create(ExecOptions options)
    {
        (Channel toGuard, _toExec) = Connect();
        GuardHandle guard = new(() => (SpawnSleeper(), toGuard), options, static _ => { });
        _machine = new ExecMachine(Script, options, new StartState(0, 0, 0), guard, new StderrWriter());
        _machine.Start();
        _ = Step();
        Say(GuardMessage.Ready(pid: 0));
    }

    private void Run(ExecOptions options)
    {
        Create(options);
        Script.Holds = true;
        Assert.That(WordsOfStep(), Is.EqualTo([GuardMessageKind.Start]));
        Script.IsReleased = false;
    }

    // The guard answers before the next step, so exec never takes it for hung, however slow this machine is.
    private void Lose()
    {
        Script.Holds = false;
        Assert.That(WordsOfStep(), Does.Contain(GuardMessageKind.Lose));
        Say(GuardMessage.Ending(EndCause.Asked));
    }

    private SafeHandle JoinGroup() => Script.Group = new SafeFileHandle(Connect().Item1.Descriptor, false);

    private void Say(GuardMessage message) => Assert.That(_toExec.Send(message));

    private List<GuardMessage> Step()
    {
        _exitCode = _machine.Step();
        return Take(_toExec);
    }

    private GuardMessageKind[] WordsOfStep() => [.. Step().Select(static message => message.Kind)];

    private sealed class ScriptedPermission : Permission
    {
        public bool Holds { get; set; }

        public bool HasTime { get; set; } = true;

        public CommandDeadlines Time { get; set; } = InHours(2);

        public Moment? DeadAt { get; set; }

        public SafeHandle? Group { get; set; }

        public bool IsReleased { get; set; }

        // For how long exec last believed that it has had the permission.
        public TimeSpan HeldFor { get; private set; } = TimeSpan.MaxValue;

        public override string Subject => "the test's permission";

        public override string Granted => "permitted";

        public override string Missing => "not permitted";

        public override bool IsHeld => Holds;

        public override bool IsDenied => !Holds;

        public override Moment ConfirmedAt => default;

        public override CommandDeadlines Deadlines => Time;

        public override Moment? Deadline => DeadAt;

        public override ulong Token => 7;

        public override int MissingCode => ExitCodes.NotQuorate;

        public override SafeHandle? GroupSocket => Group;

        public override void Start(Action changed)
        {
        }

        public override void Read(Moment now)
        {
        }

        public override void Begin()
        {
        }

        public override bool CanStart(TimeSpan held)
        {
            HeldFor = held;
            return HasTime;
        }

        public override void Release() => IsReleased = true;

        public override WaitingReason? Waiting() => null;

        public override string WhyStopped() => "the test says so";

        public override string ToString() => Holds ? Granted : Missing;

        public override void Dispose() => Group?.Dispose();
    }
}
