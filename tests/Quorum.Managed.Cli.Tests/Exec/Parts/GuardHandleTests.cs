using Quorum.Managed.TestSupport;
using static Quorum.Managed.Cli.Tests.ProcessStatus;
using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// When exec does the work of a guard that has failed. The guard is a process that only sleeps beside its child. The
/// test speaks for it, and says what time it is.
/// </summary>
public sealed class GuardHandleTests : ChildrenFixture
{
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(1.5);
    private static readonly CommandDeadlines WithoutLease = new(CommandDeadlines.Never, CommandDeadlines.Never);

    private GuardHandle _handle = null!;
    private Channel _toGuard = null!;
    private Channel _toExec = null!;
    private int _guard;
    private int _command;

    [SetUp]
    public void StartGuard()
    {
        _guard = Spawn("/bin/sh", "-c", "/bin/sleep 1000 & exec /bin/sleep 1000");
        Wait.Until(() => (_command = ChildrenOf(_guard).FirstOrDefault()) > 0, "the command");
        (_toGuard, _toExec) = Connect();
        _handle = new GuardHandle(() => (_guard, _toGuard), Options, static _ => { });
    }

    [Test]
    public void Command_dies_with_the_lease_if_the_guard_answers_and_then_hangs([Values] bool isRenewed)
    {
        CommandDeadlines time = InHours(1);
        _handle.Start(isRenewed ? InHours(2) : time, token: 0);
        if (isRenewed)
        {
            _handle.Renew(time);
        }

        _handle.Lose();
        Answer();
        _ = _handle.TakeOver(time.DeadAt - Instant);
        Assert.That(IsKilled(_command), Is.False);
        _ = _handle.TakeOver(time.DeadAt);
        Assert.That(IsKilled(_command));
    }

    [Test]
    public void Command_dies_soon_after_the_grace_if_the_guard_answers_and_then_hangs([Values] bool isStopping)
    {
        _handle.Start(WithoutLease, token: 0);
        if (isStopping)
        {
            _handle.Stop(SignalNumber.Terminate, Reach.FirstProcess);
        }

        Moment before = Libc.Now;
        _handle.Lose();
        Moment after = Libc.Now;
        Answer();
        _ = _handle.TakeOver(before + Options.Grace);
        Assert.That(IsKilled(_command), Is.False);
        _ = _handle.TakeOver(after + Options.Grace + AnswerTime + Instant);
        Assert.That((IsKilled(_command), IsKilled(_guard)), Is.EqualTo((true, false)));
        _ = _handle.TakeOver(after + Options.Grace + TimeSpan.FromSeconds(10));
        Assert.That(IsKilled(_guard));
    }

    [TestCase(false, 1500)]
    [TestCase(true, 100)]
    public void Guard_that_does_not_answer_is_killed_with_the_command(bool isLeaseOver, int milliseconds)
    {
        TimeSpan timeout = TimeSpan.FromMilliseconds(milliseconds);
        _handle.Start(InHours(isLeaseOver ? -1 : 1), token: 0);
        Moment before = Libc.Now;
        _handle.Lose();
        Moment after = Libc.Now;
        _ = _handle.TakeOver(before + timeout);
        Assert.That(IsKilled(_guard), Is.False);
        _ = _handle.TakeOver(after + timeout + Instant);
        Assert.That((IsKilled(_command), IsKilled(_guard)), Is.EqualTo((true, true)));
    }

    [Test]
    public void Command_is_killed_at_once_if_the_guard_is_gone()
    {
        _handle.Start(InHours(1), token: 0);
        Libc.Close(GiveAway(_toExec));
        _ = _handle.Receive();
        _ = _handle.TakeOver(Libc.Now);
        Assert.That((IsKilled(_command), IsKilled(_guard)), Is.EqualTo((true, true)));
    }

    [Test]
    public void Stopped_guard_is_continued_while_it_has_a_lease_to_keep_to()
    {
        CommandDeadlines time = InHours(1);
        _handle.Start(time, token: 0);
        _ = Libc.Kill(_guard, SignalNumber.Stop);
        Wait.Until(() => IsStopped(_guard), "a stopped guard");
        _handle.Renew(time);
        Assert.That(IsStopped(_guard), Is.False);
    }

    [Test]
    public void Deadline_of_a_command_that_is_being_stopped_only_becomes_earlier()
    {
        CommandDeadlines time = InHours(2);
        Moment earlier = InHours(1).DeadAt;
        _handle.Start(time, token: 0);
        _handle.Renew(time);
        _ = Take(_toExec);
        _handle.Shorten(CommandDeadlines.Never);
        _handle.Shorten(earlier);
        _handle.Shorten(time.DeadAt);
        Assert.That(Take(_toExec).Select(static message => message.Deadlines.DeadAt), Is.EqualTo([earlier]));
    }

    [Test]
    public void Shorter_lease_reaches_a_guard_that_could_not_take_the_message_at_first()
    {
        CommandDeadlines shorter = InHours(1);
        _handle.Start(InHours(2), token: 0);
        while (_toGuard.Send(GuardMessage.Prepare()))
        {
            // Until the guard's buffer is full.
        }

        _handle.Renew(shorter);
        _ = Take(_toExec);
        _handle.Renew(shorter);
        Assert.That(Take(_toExec).Select(static message => message.Deadlines), Is.EqualTo([shorter]));
    }

    private void Answer()
    {
        _ = _toExec.Send(GuardMessage.Ending(EndCause.Asked));
        Assert.That(_handle.Receive(), Is.Not.Null);
    }
}
