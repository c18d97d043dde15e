using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// exec on a terminal, which script(1) makes. What is written to script is typed.
public sealed class ExecTerminalTests : ExecFixture
{
    private const string CtrlC = "\u0003";
    private const string CtrlZ = "\u001a";

    private const string TwoWords = "$QUORUM sh -c 'echo ready; read x; echo got $x; read x; echo got $x'";

    [Test]
    public async Task Interactive_command_reads_the_terminal()
    {
        await using NodeProcess terminal = OnTerminal("$QUORUM sh -c 'echo ready; read x; echo got $x; exit 4'");
        await ReadAsync(terminal, "ready");
        await terminal.WriteLineAsync("word");
        await ReadAsync(terminal, "got word");
        Assert.That((await EndAsync(terminal)).ExitCode, Is.EqualTo(4));
    }

    [Test]
    public async Task Command_may_set_the_terminal()
    {
        await using NodeProcess terminal = OnTerminal("$QUORUM sh -c 'stty -echo && stty echo && echo set'");
        await ReadAsync(terminal, "set");
        Assert.That((await EndAsync(terminal)).ExitCode, Is.Zero);
    }

    [Test]
    public async Task Ctrl_c_is_one_sigint_and_nothing_more_before_the_grace()
    {
        CommandResult end = await EndAfterGraceAsync(
            grace => OnTerminal($"$QUORUM --grace {grace} {WitnessProgram}"),
            static terminal => terminal.WriteAsync(CtrlC).GetAwaiter().GetResult(),
            "int");
        Assert.That(end.ExitCode, Is.EqualTo(137));
        Assert.That(end.Output.Split("int").Length - 1, Is.EqualTo(1), end.Output);
        Assert.That(end.Output, Does.Not.Contain("term"));
    }

    [Test]
    public async Task Third_ctrl_c_ends_the_grace()
    {
        await using NodeProcess terminal = OnTerminal($"$QUORUM --grace 1h {WitnessProgram}");
        await StartedAsync(terminal);
        await terminal.WriteAsync(CtrlC);
        await UntilAsync(terminal, "int");
        await terminal.WriteAsync(CtrlC);
        await UntilAsync(terminal, "term");
        await terminal.WriteAsync(CtrlC);
        Assert.That((await EndAsync(terminal)).ExitCode, Is.EqualTo(137));
        await NothingLivesAsync();
    }

    [Test]
    public async Task Ctrl_z_suspends_the_job_and_fg_continues_it_with_the_terminal()
    {
        await using NodeProcess terminal = OnTerminal("bash --norc -i");
        await StartAtWordsAsync(terminal);
        await SuspendAsync(terminal);
        await ForegroundAsync(terminal);
        await terminal.WriteLineAsync("second");
        await ReadAsync(terminal, "got second");
        await terminal.WriteLineAsync("echo back $((40+2))");
        await ReadAsync(terminal, "back 42");
        await terminal.WriteLineAsync("exit");
        await EndAsync(terminal);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Ctrl_z_suspends_the_job_again_while_fg_waits_for_corosync()
    {
        await using NodeProcess terminal = OnTerminal("bash --norc -i");
        await StartAtWordsAsync(terminal);
        using (Simulator.Inject(SimulatorFault.Hang()))
        {
            await SuspendAsync(terminal);
            await ForegroundAsync(terminal);
            await SuspendAsync(terminal);
        }

        await ForegroundAsync(terminal);
        await terminal.WriteLineAsync("second");
        await ReadAsync(terminal, "got second");
    }

    // A program may stop itself by SIGSTOP, as an inner shell does for "suspend".
    [Test]
    public async Task Command_that_stops_itself_suspends_the_job()
    {
        await using NodeProcess terminal = OnTerminal("bash --norc -i");
        await terminal.WriteLineAsync("$QUORUM sh -c 'echo ready; read x; kill -STOP $$; read x; echo got $x'");
        await ReadAsync(terminal, "ready");
        await terminal.WriteLineAsync("first");
        await UntilAsync(terminal, "Stopped");
        await ForegroundAsync(terminal);
        await terminal.WriteLineAsync("second");
        await ReadAsync(terminal, "got second");
    }

    // Quorum is not known yet then, which is no loss.
    [Test]
    public async Task Ctrl_c_right_after_fg_is_an_interrupt()
    {
        await using NodeProcess terminal = OnTerminal("bash --norc -i");
        await terminal.WriteLineAsync($"$QUORUM --grace 1h {WitnessProgram} read exit=7");
        await StartedAsync(terminal);
        await terminal.WriteLineAsync("first");
        await ReadAsync(terminal, "got first");
        using (Simulator.Inject(SimulatorFault.Hang()))
        {
            await SuspendAsync(terminal);
            await ForegroundAsync(terminal, "exit=7");
            await terminal.WriteAsync(CtrlC);
            await terminal.WriteLineAsync("echo code $?");
            await ReadAsync(terminal, "code 7");
        }
    }

    // As in ssh -t node 'quorum exec vim; true'.
    [Test]
    public async Task Ctrl_z_does_not_stop_a_job_that_no_shell_could_continue()
    {
        string script = await ScriptAsync("job", $"#!/bin/sh\n{TwoWords}\necho end\n");
        await using NodeProcess terminal = OnTerminal(script);
        await terminal.WriteLineAsync("first");
        await ReadAsync(terminal, "got first");
        await terminal.WriteAsync(CtrlZ);
        await terminal.WriteLineAsync("second");
        await ReadAsync(terminal, "got second");
        await ReadAsync(terminal, "end");
    }

    [Test]
    public async Task Ctrl_z_does_not_stop_a_leader_that_Pacemaker_names()
    {
        Name("billing");
        await using NodeProcess terminal = OnTerminal("bash --norc -i");
        await StartAtWordsAsync(terminal, "--leader billing --leader-source pacemaker");
        await terminal.WriteAsync(CtrlZ);
        await terminal.WriteLineAsync("second");
        await ReadAsync(terminal, "got second");
    }

    [Test]
    public async Task Loss_ends_an_interactive_command()
    {
        await using NodeProcess terminal = OnTerminal("$QUORUM sh -c 'echo ready; read x; echo got $x'");
        await ReadAsync(terminal, "ready");
        LoseQuorum();
        Assert.That((await EndAsync(terminal)).ExitCode, Is.EqualTo(1));
        await NothingLivesAsync();
    }

    // The command has the terminal when it has read a word from it.
    private static async Task StartAtWordsAsync(NodeProcess shell, string options = "")
    {
        await shell.WriteLineAsync(TwoWords.Replace("$QUORUM", "$QUORUM " + options, StringComparison.Ordinal));
        await ReadAsync(shell, "ready");
        await shell.WriteLineAsync("first");
        await ReadAsync(shell, "got first");
    }

    private static async Task SuspendAsync(NodeProcess shell)
    {
        await shell.WriteAsync(CtrlZ);
        await UntilAsync(shell, "Stopped");
    }

    private static Task<string> UntilAsync(NodeProcess terminal, string text) =>
        terminal.ReadUntilAsync(line => line.EndsWith(text, StringComparison.Ordinal)
            || line.Contains(text + " ", StringComparison.Ordinal), Wait.Bound);

    // The shell shows the command line, gives the job the terminal, and then continues it. A key that comes before that
    // is not the job's.
    private async Task ForegroundAsync(NodeProcess shell, string endOfCommand = "got $x'")
    {
        await shell.WriteLineAsync("fg");
        await UntilAsync(shell, endOfCommand);
        int exec = Living().Single(static process => File.ReadAllText($"/proc/{process}/comm") == "quorum\n");
        await Wait.UntilAsync(() => StateOf(exec) != 'T', "an exec that goes on");
    }

    // script(1) starts $SHELL. dash would stay as the parent of exec, and end by the terminal's SIGINT itself.
    private NodeProcess OnTerminal(string command) =>
        Start("env", "SHELL=/bin/sh", "script", "-qec", "exec " + command, "/dev/null");
}
