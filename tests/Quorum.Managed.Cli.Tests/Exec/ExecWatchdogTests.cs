using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// What happens to the command when exec or its guard can no longer do their work.
public sealed class ExecWatchdogTests : ExecFixture
{
    private const int Stop = 19;
    private const int Continue = 18;
    private const int TerminalStop = 20;

    [Test]
    public async Task Command_is_ended_while_exec_is_suspended()
    {
        await using NodeProcess exec = Exec(Obedient, "--max-staleness", Staleness);
        await StartedAsync(exec);
        exec.Signal(Stop);
        await ReadAsync(exec, "term");
        exec.Signal(Continue);
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain("exec itself did not run for").And.Contain("CPU limit or a MemoryHigh="));
        await NothingLivesAsync();
    }

    [Test]
    public async Task Stopped_exec_does_not_save_a_command_that_ignores_sigterm()
    {
        await using NodeProcess exec = Exec(Stubborn, "--max-staleness", Staleness, "--grace", "300ms");
        int command = await StartedAsync(exec);
        exec.Signal(Stop);
        await GoneAsync(command);
    }

    [Test]
    public async Task Killed_exec_leaves_nothing([Values] bool isStubborn)
    {
        await using NodeProcess exec = Exec(isStubborn ? Stubborn : Obedient, "--grace", "300ms");
        await StartedAsync(exec);
        exec.Signal(NodeProcess.Kill);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Killed_exec_leaves_nothing_that_left_the_group()
    {
        await using NodeProcess exec = Start(Words(
            ["--grace", "300ms"], "bash", "-c", "(setsid sh -c \"$1\" &); sleep 1000", "bash", Stubborn));
        await StartedAsync(exec);
        exec.Signal(NodeProcess.Kill);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Killed_exec_that_waits_leaves_nothing()
    {
        LoseQuorum();
        await using NodeProcess exec = Exec("echo ran");
        await SaysAsync(exec, "still waiting");
        exec.Signal(NodeProcess.Kill);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Killed_guard_leaves_nothing()
    {
        await using NodeProcess exec = Start(Words(
            [], "bash", "-c", "(setsid sh -c \"$1\" &); sleep 1000", "bash", Stubborn));
        await StartedAsync(exec);
        Kill(GuardOf(exec), NodeProcess.Kill);
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(137), end.Error);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Killed_guard_ends_the_wait()
    {
        LoseQuorum();
        await using NodeProcess exec = Exec("echo ran");
        await SaysAsync(exec, "still waiting");
        Kill(GuardOf(exec), NodeProcess.Kill);
        CommandResult end = await EndAsync(exec);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((2, "")), end.Error);
        await NothingLivesAsync();
    }

    // As the OOM killer does, or a person.
    [TestCase(NodeProcess.Kill)]
    [TestCase(NodeProcess.Terminate)]
    [TestCase(Stop)]
    public async Task Signal_to_the_process_that_waits_to_become_the_command_does_not_keep_it_from_running(int signal)
    {
        LoseQuorum();
        await using NodeProcess exec = Exec("echo ran");
        await SaysAsync(exec, "still waiting");
        int waiting = await PreparedAsync();
        Kill(waiting, signal);
        // On a busy machine a killed process takes a while to die. Until then it can still be made the command.
        await Wait.UntilAsync(() => signal == Stop || !Living().Contains(waiting), "its death");
        Simulator.Cluster.Heal();
        CommandResult end = await EndAsync(exec);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "ran\n")), end.Error);
    }

    [Test]
    public async Task Stopped_guard_is_continued_for_the_stop()
    {
        await using NodeProcess exec = Exec(Obedient);
        await StartedAsync(exec);
        Kill(GuardOf(exec), Stop);
        LoseQuorum();
        Assert.That((await EndAsync(exec)).ExitCode, Is.EqualTo(1));
        await NothingLivesAsync();
    }

    [Test]
    public async Task Signals_to_execs_group_spare_the_guard([Values(Stop, NodeProcess.Kill)] int signal)
    {
        await using NodeProcess exec = Start(
            ["setsid", .. Words(["--max-staleness", Staleness], "sh", "-c", Obedient)]);
        int command = await StartedAsync(exec);
        Kill(-exec.Pid, signal);
        await GoneAsync(command);
    }

    // With any --max-staleness: the answer that exec waits for comes soon.
    [Test]
    public async Task Suspended_exec_suspends_the_command_and_continues_it_with_quorum()
    {
        await using NodeProcess exec = Exec(Stubborn, "--max-staleness", "10m");
        int command = await StartedAsync(exec);
        exec.Signal(TerminalStop);
        await Wait.UntilAsync(() => StateOf(exec.Pid) == 'T' && StateOf(command) == 'T', "a stopped job");
        exec.Signal(Continue);
        await Wait.UntilAsync(() => StateOf(command) != 'T', "a command that goes on");
        exec.Signal((int)SignalNumber.User1);
        await ReadAsync(exec, "usr1");
    }

    [Test]
    public async Task Suspended_command_cannot_be_continued_behind_execs_back()
    {
        await using NodeProcess exec = Exec("echo start $$; while :; do sleep 1000 & wait $!; done");
        int command = await StartedAsync(exec);
        exec.Signal(TerminalStop);
        await Wait.UntilAsync(() => StateOf(exec.Pid) == 'T' && StateOf(command) == 'T', "a stopped job");
        Kill(command, Continue);
        await Wait.UntilAsync(() => StateOf(command) == 'T', "the command is stopped again");
    }

    [Test]
    public async Task Suspended_command_does_not_go_on_when_quorum_was_lost_meanwhile()
    {
        await using NodeProcess exec = Exec(Obedient + " read");
        int command = await StartedAsync(exec);
        exec.Signal(TerminalStop);
        await Wait.UntilAsync(() => StateOf(exec.Pid) == 'T' && StateOf(command) == 'T', "a stopped job");
        await exec.WriteLineAsync("act");
        LoseQuorum();
        exec.Signal(Continue);
        CommandResult end = await EndAsync(exec);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((1, "term\n")), end.Error);
        await NothingLivesAsync();
    }

    // exec passes the signal on after it has looked at quorum, and the signal stays pending in a stopped command.
    [Test]
    public async Task Suspended_command_does_not_go_on_by_an_answer_from_before_the_suspension()
    {
        await using NodeProcess exec = Exec(Stubborn);
        int command = await StartedAsync(exec);
        exec.Signal(TerminalStop);
        await Wait.UntilAsync(() => StateOf(exec.Pid) == 'T' && StateOf(command) == 'T', "a stopped job");
        Simulator.Cluster.Freeze(1);
        exec.Signal(Continue);
        exec.Signal((int)SignalNumber.User1);
        await Wait.UntilAsync(
            () => ProcessStatus.HasPending(command, SignalNumber.User1) && StateOf(command) == 'T',
            "a command that is still stopped");
    }
}
