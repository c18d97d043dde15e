using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The commands that ask once, where two_node keeps a single node quorate.</summary>
public sealed class LeftOverTwoNodeTests
{
    [TestCase("check", 2, 0)]
    [TestCase("check", 3, 2)]
    [TestCase("status", 2, 0)]
    [TestCase("status", 3, 2)]
    public async Task Single_node_is_quorate_only_in_a_real_pair(string command, int nodes, int exitCode)
    {
        await using QuorumSimulator simulator = CutOff(nodes);
        CommandRun run = await AskAsync(simulator, command);
        Assert.That(run.ExitCode, Is.EqualTo(exitCode));
        Assert.That(run.Error, exitCode == 0 ? Is.Empty : Does.Contain("'two_node: 1' is left over"));
    }

    [Test]
    public async Task Unreadable_two_node_is_not_taken_for_none([Values("check", "status")] string command)
    {
        await using QuorumSimulator simulator = CutOff(3);
        simulator.SetKey("quorum.two_node", CmapValue.Of("yes"));
        CommandRun run = await AskAsync(simulator, command);
        Assert.That(run.ExitCode, Is.EqualTo(2));
        Assert.That(run.Error, Does.Contain("quorum.two_node has an unexpected value"));
    }

    [Test]
    public async Task Check_without_gives_no_forecast_for_a_minority()
    {
        await using QuorumSimulator simulator = CutOff(3);
        CommandRun run = await AskAsync(simulator, "check", "--without", "3");
        Assert.That((run.ExitCode, run.Out), Is.EqualTo((2, "Not known: this node's own state is unknown.\n")));
    }

    // The simulator refuses two_node for three nodes, so its key and its effect are set here.
    private static QuorumSimulator CutOff(int nodes)
    {
        SimulatedCluster cluster = new(nodes);
        QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        simulator.SetKey("quorum.two_node", CmapValue.Of((byte)1));
        cluster.Partition([1], nodes == 2 ? [2] : [2, 3]);
        cluster.SetQuorate(true);
        return simulator;
    }

    private static Task<CommandRun> AskAsync(QuorumSimulator simulator, params string[] command) =>
        CommandRun.InvokeAsync([.. command, "--endpoint", simulator.Endpoint]);
}
