using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// ptrace stands in for an overloaded machine: it holds the guard, and SIGCONT does not end that.
public sealed class ExecSlowGuardTests : ExecFixture
{
    // PTRACE_ATTACH would send SIGSTOP, which a SIGCONT from exec discards if the guard has not run in between.
    private const string Hold = """
        import ctypes, os, sys
        seize, interrupt, all_children, guard = 0x4206, 0x4207, 0x40000000, int(sys.argv[1])
        assert ctypes.CDLL(None).ptrace(seize, guard, 0, 0) == 0
        assert ctypes.CDLL(None).ptrace(interrupt, guard, 0, 0) == 0
        os.waitpid(guard, all_children)
        print("held", flush=True)
        sys.stdin.read()
        """;

    // The second guard starts while exec has connections to corosync, which the command must not inherit.
    private static string Command => "ls /proc/self/fd | xargs echo; " + Stubborn;

    [SetUp]
    public void RequireTracing()
    {
        RequireRoot("to trace the guard");
        GeneratedTools.Require("python3", "python3");
    }

    [TestCase("so exec kills it and the command")]
    [TestCase("still waiting for the guard process to end")]
    public async Task With_restart_the_command_runs_again_under_a_new_guard(string heldUntil)
    {
        await using NodeProcess exec = Exec(Command, "--restart", "--grace", "100ms");
        string? descriptors = await exec.ReadLineAsync(Wait.Bound);
        int first = await StartedAsync(exec);
        await LoseQuorumWithSlowGuardAsync(exec, heldUntil);
        Assert.That(await exec.ReadLineAsync(Wait.Bound), Is.EqualTo(descriptors), exec.Error);
        Assert.That(IsAlive(first), Is.False);

        await StartedAsync(exec);
        exec.Signal(NodeProcess.Kill);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Guard_that_falls_silent_between_two_runs_is_replaced()
    {
        await using NodeProcess exec = Exec(Obedient, "--restart", "--max-staleness", Staleness);
        int command = await StartedAsync(exec);
        int guard = GuardOf(exec);

        // The guard ends the run by itself, and exec can ask for the next one only when the guard is held.
        // Living() already misses a process that is still dying, so this waits until the guard has reaped it.
        exec.Signal((int)SignalNumber.Stop);
        await Wait.UntilAsync(() => StateOf(command) == 'X' && StateOf(guard) == 'S', "an idle guard");
        await using NodeProcess tracer = Start("python3", "-c", Hold, $"{guard}");
        await ReadAsync(tracer, "held");
        exec.Signal((int)SignalNumber.Continue);
        await SaysAsync(exec, "so exec kills it with SIGKILL and replaces it");
        await GoneAsync(guard);

        tracer.CloseInput();
        await StartedAsync(exec);
    }

    // Only the end of the lease can end this command: both graces would outlast the test. cat is a child of exec
    // and no part of the command, so it must live to pass the line on.
    [Test]
    public async Task Command_dies_with_the_lease_even_if_the_guard_hangs_after_it_has_sent_sigterm()
    {
        SetConsensus(TimeSpan.FromHours(1));
        await using NodeProcess exec = InShell(
            "exec 2> >(cat >&2); exec $QUORUM --strict --grace 30m --lease-margin 1ms sh -c \"$1\"", Stubborn);
        int command = await StartedAsync(exec);
        int guard = GuardOf(exec);
        exec.Signal(NodeProcess.Terminate);
        await ReadAsync(exec, "term");
        await Wait.UntilAsync(() => StateOf(guard) == 'S', "a guard that has answered");
        await using NodeProcess tracer = Start("python3", "-c", Hold, $"{guard}");
        await ReadAsync(tracer, "held");
        EndLeaseByReload();
        await GoneAsync(command);
        await SaysAsync(exec, "because the lease was ending");

        tracer.CloseInput();
        Assert.That((await EndAsync(exec)).Error.Split('\n'), Has.One.Contain("SIGKILL"));
        await NothingLivesAsync();
    }

    private async Task LoseQuorumWithSlowGuardAsync(NodeProcess exec, string heldUntil)
    {
        int guard = GuardOf(exec);
        await using NodeProcess tracer = Start("python3", "-c", Hold, $"{guard}");
        await ReadAsync(tracer, "held");
        LoseQuorum();
        await GoneAsync(guard);
        await SaysAsync(exec, heldUntil);
        Simulator.Cluster.Heal();
        tracer.CloseInput();
        await EndAsync(tracer);
    }
}
