using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

public sealed class ExecExitCodeTests : ExecFixture
{
    [TestCase("exit 0", 0)]
    [TestCase("exit 7", 7)]
    [TestCase("kill -9 $$", 137)]
    [TestCase("kill -15 $$", 143)]
    public async Task Command_that_ends_by_itself_gives_its_own_code(string script, int code)
    {
        CommandResult result = await RunAsync(Words([], "sh", "-c", script));
        Assert.That(result.ExitCode, Is.EqualTo(code), result.Error);
        await NothingLivesAsync();
    }

    [TestCase("no-such-command", 127, "no-such-command: not found")]
    [TestCase("/no/such/command", 127, "/no/such/command: not found")]
    [TestCase("/etc/passwd", 126, "/etc/passwd: cannot be run")]
    [TestCase("/etc", 126, "/etc: cannot be run")]
    [TestCase("", 127, "not found")]
    public async Task Command_that_cannot_be_run_gives_the_code_of_a_shell(string command, int code, string message)
    {
        CommandResult result = await RunAsync(Words([], command));
        Assert.That(result.ExitCode, Is.EqualTo(code), result.Error);
        Assert.That(result.Error, Does.Contain(message));
    }

    [Test]
    public async Task Script_without_first_line_is_run_by_the_shell()
    {
        string script = await ScriptAsync("script", "echo $1; exit 4\n");
        CommandResult result = await RunAsync(Words([], script, "word"));
        Assert.That((result.ExitCode, result.Output), Is.EqualTo((4, "word\n")), result.Error);
    }

    [TestCase(1)]
    [TestCase(42, "--lost-exit-code", "42")]
    public async Task Loss_gives_its_code_whatever_the_command_answers(int code, params string[] options)
    {
        await using NodeProcess exec = Exec(Obedient, options);
        await StartedAsync(exec);
        LoseQuorum();
        await ReadAsync(exec, "term");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(code), end.Error);
        Assert.That(end.Error, Does.Contain("quorum lost").And.Contain("'quorum status' says what"));
        await NothingLivesAsync();
    }

    [TestCase(1)]
    [TestCase(75, "--timeout-exit-code", "75")]
    public async Task Timeout_without_quorum_gives_its_code(int code, params string[] options)
    {
        LoseQuorum();
        CommandResult result = await TimeOutAsync(options);
        Assert.That((result.ExitCode, result.Output), Is.EqualTo((code, "")), result.Error);
        Assert.That(result.Error, Does.Match(@"not quorate after \d+ s: inquorate"));
    }

    [Test]
    public async Task Timeout_without_daemon_is_unknown()
    {
        CommandResult result = await RunAsync(
            Program, "exec", "--endpoint", CommandRun.NoSuchEndpoint, "--timeout", "1s", "echo", "ran");
        Assert.That((result.ExitCode, result.Output), Is.EqualTo((2, "")), result.Error);
    }

    // Without a node list the votes for a fencing token never come, and exec waits for them for a second.
    [Test]
    public async Task Timeout_on_a_quorate_node_does_not_call_it_not_quorate()
    {
        for (int node = 0; node < Simulator.Cluster.Nodes.Count; node++)
        {
            Simulator.SetKey($"nodelist.node.{node}.nodeid", default(Protocol.CmapValue));
        }

        CommandResult result = await RunAsync(Words(["--timeout", "1s"], "true"));

        // On a busy machine exec may have no answer yet, or may look so late that it starts the command.
        Assert.That(
            result.Error,
            result.ExitCode == 1
                ? Does.Contain("not started after 1 s: this node is quorate, but")
                : Does.Not.Contain("1 s: quorate"));
    }

    [Test]
    public async Task Timeout_limits_the_settle_time_too()
    {
        CommandResult result = await TimeOutAsync("--settle", "1h");
        Assert.That((result.ExitCode, result.Output), Is.EqualTo((1, "")), result.Error);
    }

    [Test]
    public async Task Timeout_holds_when_quorum_is_lost_while_it_settles()
    {
        CommandResult end = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(1),
            async limit =>
            {
                Simulator.Cluster.Heal();
                await using NodeProcess exec =
                    Exec("echo ran", "--timeout", $"{limit.TotalSeconds}s", "--settle", "1h");
                LoseQuorum();
                return await EndAsync(exec);
            },
            IsAnswered);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((1, "")), end.Error);
    }

    [TestCase("exec")]
    [TestCase("exec", "--grace", "soon", "--", "true")]
    [TestCase("exec", "--max-staleness", "1ms", "--", "true")]
    [TestCase("exec", "--lost-exit-code", "256", "true")]
    [TestCase("exec", "--no-such-option", "true")]
    public async Task Wrong_arguments_are_a_usage_error(params string[] args)
    {
        CommandResult result = await RunAsync([Program, .. args]);
        Assert.That(result.ExitCode, Is.EqualTo(ExitCodes.Usage), result.Error);
        Assert.That(result.Error, Does.Contain("Help: quorum"));
    }

    // With a limit in which the daemon answers.
    private Task<CommandResult> TimeOutAsync(params string[] options) => GrowingLimit.RunAsync(
        TimeSpan.FromSeconds(1),
        limit => RunAsync(Words(["--timeout", $"{limit.TotalSeconds}s", .. options], "echo", "ran")),
        IsAnswered);

    private static bool IsAnswered(CommandResult result) =>
        !result.Error.Contains(" s: unknown", StringComparison.Ordinal);
}
