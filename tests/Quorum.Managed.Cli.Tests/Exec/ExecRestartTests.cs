using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// The commands are real shells, as those of users are. So plain "dotnet test" needs no C compiler for them.
[Category(Lane.Quick)]
public sealed class ExecRestartTests : ExecFixture
{
    // A shell can miss a signal that comes just as its "wait" or "read" begins, but it runs the trap after a sleep.
    private const string Script = "trap 'echo term; exit 0' TERM; echo start $$; while :; do sleep 0.1; done";

    [Test]
    public async Task With_restart_the_command_runs_again_when_quorum_is_back([Values("sh", "bash")] string shell)
    {
        await using NodeProcess exec = Start(Words(["--restart", "--grace", "1h"], shell, "-c", Script));
        int first = await StartedAsync(exec);
        LoseQuorum();
        await ReadAsync(exec, "term");
        await GoneAsync(first);
        Simulator.Cluster.Heal();
        int second = await StartedAsync(exec);
        Assert.That(second, Is.Not.EqualTo(first));
        exec.Signal(NodeProcess.Terminate);
        await ReadAsync(exec, "term");
        Assert.That((await EndAsync(exec)).ExitCode, Is.Zero);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Warning_about_two_node_also_comes_if_a_reload_sets_it_later()
    {
        await using NodeProcess exec = Exec(Script, "--restart");
        await StartedAsync(exec);
        Simulator.SetKey("quorum.two_node", CmapValue.Of((byte)1));
        Simulator.Cluster.Kill(3);
        await SaysAsync(exec, "'two_node: 1' and 3 nodes: the line is left over. After a cut, one or two nodes");
    }

    // After a reload that adds auto_tie_breaker, corosync keeps two_node until it is restarted.
    [Test]
    public async Task Warning_about_two_node_also_comes_if_the_file_has_a_tie_breaker([Values(2, 3)] int nodes)
    {
        await using QuorumSimulator cluster = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(nodes) });
        cluster.SetKey("quorum.two_node", CmapValue.Of((byte)1));
        cluster.SetKey("quorum.auto_tie_breaker", CmapValue.Of((byte)1));
        await using NodeProcess exec = Start(Program, "exec", "--endpoint", cluster.Endpoint, "--", "sh", "-c", Script);
        await SaysAsync(exec, "two_node: 1");
    }

    [Test]
    public async Task Warning_comes_if_this_side_is_quorate_without_the_majority()
    {
        Simulator.Cluster.SetQuorate(true);
        await using NodeProcess exec = Exec(Obedient, "--restart");
        await StartedAsync(exec);
        Simulator.Cluster.Partition([1], [2, 3]);
        await SaysAsync(exec, "another side may run the command too");
    }

    [Test]
    public async Task With_restart_a_command_that_ends_by_itself_ends_exec()
    {
        CommandResult result = await RunAsync(Words(["--restart"], "sh", "-c", "exit 9"));
        Assert.That(result.ExitCode, Is.EqualTo(9), result.Error);
    }
}
