using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// After an incident, exec's lines tell when the command ran, with which fencing token, and whether it was killed.
public sealed class ExecJournalTests : ExecFixture
{
    private const string Killed = @"sent SIGKILL to the command [\d.]+ m?s after the stop began";

    [Test]
    public async Task Start_after_a_wait_or_a_loss_is_reported_with_the_commands_fencing_token()
    {
        LoseQuorum();
        await using NodeProcess exec = Exec("echo token $QUORUM_FENCING_TOKEN; " + Obedient, "--restart");
        await SaysAsync(exec, "still waiting");
        for (int run = 0; run < 2; run++)
        {
            Simulator.Cluster.Heal();
            string? token = await exec.ReadLineAsync(Wait.Bound);
            await StartedAsync(exec);

            // On a busy machine the votes that a fencing token needs can come too late.
            await SaysAsync(
                exec, $"starting the command: this node is quorate, {(token is "token" ? "no " : "")}fencing {token}");
            LoseQuorum();
            await ReadAsync(exec, "term");
        }

        exec.Signal(NodeProcess.Terminate);
        Assert.That((await EndAsync(exec)).Error, Does.Not.Contain("SIGKILL"));
    }

    [Test]
    public async Task Start_without_a_wait_is_reported_only_for_a_leader_with_restart(
        [Values] bool leads, [Values] bool restarts)
    {
        Name("billing");
        string[] leader = leads ? ["--leader=billing", "--leader-source=pacemaker"] : [];
        CommandResult end = await RunAsync(Words(restarts ? [.. leader, "--restart"] : leader, "true"));

        // A busy machine can make exec wait.
        bool isReported = (leads && restarts) || end.Error.Contains("still waiting", StringComparison.Ordinal);
        string state = leads ? "the leader of billing, fencing token 7" : "quorate";
        Assert.That(end.ExitCode, Is.Zero, end.Error);
        Assert.That(end.Error, isReported
            ? Does.Contain("starting the command: this node is " + state)
            : Does.Not.Contain("starting the command"));
    }

    [TestCase(true, false, "--stop-grace 1h --stop-grace 100ms --grace 1h", "--stop-grace gives more time")]
    [TestCase(false, true, "--stop-grace 1h --grace 100ms", "--grace gives more time")]
    [TestCase(true, true, "--stop-grace 1h --grace 100ms", "--grace gives more time")]
    public async Task Sigkill_is_reported_once_with_the_option_that_gives_more_time(
        bool stops, bool loses, string options, string remedy)
    {
        await using NodeProcess exec = Exec(Stubborn, options.Split(' '));
        await StartedAsync(exec);
        if (stops)
        {
            exec.Signal(NodeProcess.Terminate);
        }

        if (loses)
        {
            LoseQuorum();
        }

        string[] lines = (await EndAsync(exec)).Error.Split('\n');
        Assert.That(lines, Has.One.Contain("SIGKILL").And.One.Match($"{Killed}.* {remedy}"));
    }

    [Test]
    public async Task Sigkill_for_what_the_command_left_behind_is_reported()
    {
        await using NodeProcess exec = Exec("trap '' TERM; sleep 1000 &", "--stop-grace", "100ms");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.Zero);
        Assert.That(end.Error, Does.Match("SIGKILL to the processes that the command left .* --stop-grace"));
    }

    [Test]
    public async Task Sigkill_after_the_death_of_exec_or_its_guard_is_reported(
        [Values] bool guardDies, [Values] bool isStopping)
    {
        await using NodeProcess exec = Exec(Stubborn, "--grace", "100ms", "--stop-grace", "1h");
        await StartedAsync(exec);
        if (isStopping)
        {
            exec.Signal(NodeProcess.Terminate);
            await ReadAsync(exec, "term");
        }

        Kill(guardDies ? GuardOf(exec) : exec.Pid, NodeProcess.Kill);
        await SaysAsync(exec, guardDies
            ? "the guard process was ended, killing the command with SIGKILL"
            : "exec has died, and its guard sent SIGKILL to the command");
        await NothingLivesAsync();
    }
}
