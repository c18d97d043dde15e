using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What status says on a node that is a cluster of its own, and on nodes that only look like one.</summary>
public sealed class ClusterOfOneTests
{
    private const string Words = "a cluster of one node";

    [Test]
    public async Task Status_names_the_cluster_and_the_remedy_and_has_no_problem()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(1) });
        CommandRun text = await StatusAsync(simulator);
        CommandRun json = await StatusAsync(simulator, "--json");

        Assert.That((text.ExitCode, json.ExitCode), Is.EqualTo((0, 0)));
        Assert.That(text.Out, Does.Match($@"\n[^\n]*{Words}[^\n]*lists more nodes, restart corosync here\.\n\z"));
        Assert.That(json.Out, Does.Not.Contain(Words));
        Assert.That(JsonElement.Parse(json.Out).GetProperty("problems").GetArrayLength(), Is.Zero);
    }

    [TestCase(1, 1, "no")]
    [TestCase(2, 1, "yes")]
    [TestCase(1, 0, "yes")]
    public async Task Node_that_is_alone_is_no_cluster_of_one(int ownVotes, int otherVotes, string quorate)
    {
        SimulatedCluster cluster = new([new(1, ownVotes), new(2, otherVotes)]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        cluster.Leave(2);

        CommandRun run = await StatusAsync(simulator);
        Assert.That(run.Out, Does.StartWith($"quorate      {quorate}").And.Not.Contain(Words));
    }

    [TestCase("quorum.two_node", "1", false)]
    [TestCase("quorum.device.model", "net", false)]
    [TestCase("quorum.expected_votes", "3", false)]
    [TestCase("quorum.expected_votes", "1", true)]
    public async Task List_of_one_node_counts_unless_the_file_expects_other_votes(string key, string value, bool isOne)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(1) });
        simulator.SetKey(key, CmapValue.Of(value));

        string text = (await StatusAsync(simulator)).Out;
        Assert.That(text, Does.StartWith("quorate      yes"));
        Assert.That(text, isOne ? Does.Contain(Words) : Does.Not.Contain(Words));
    }

    [Test]
    public async Task Node_without_quorum_is_no_cluster_of_one()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(1) });
        simulator.Cluster.SetExpectedVotes(3);

        Assert.That((await StatusAsync(simulator)).Out, Does.StartWith("quorate      no").And.Not.Contain(Words));
    }

    [Test]
    public async Task Cluster_of_the_package_is_unknown_and_names_the_cure([Values("check", "status")] string command)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(1) });
        simulator.SetKey("totem.cluster_name", CmapValue.Of("debian"));
        simulator.SetKey("nodelist.node.0.ring0_addr", CmapValue.Of("127.0.0.1"));
        CommandRun run = await CommandRun.InvokeAsync(command, "--endpoint", simulator.Endpoint);
        Assert.That(run.ExitCode, Is.EqualTo(2));
        Assert.That(run.Out + run.Error, Does.Contain("that its package starts").And.Not.Contain("majority"));
    }

    // corosync accepts a list that lacks members, and even one that lacks the node itself.
    [TestCase(2, false)]
    [TestCase(1, true)]
    public async Task List_of_one_node_does_not_count_if_it_lacks_a_member(int unlisted, bool isAlone)
    {
        SimulatedCluster cluster = new([new(1, 2), new(2)]);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        if (isAlone)
        {
            cluster.Leave(2);
        }

        // A value without a type hides the key of the simulator.
        simulator.SetKey($"nodelist.node.{unlisted - 1}.nodeid", default(CmapValue));

        Assert.That((await StatusAsync(simulator)).Out, Does.StartWith("quorate      yes").And.Not.Contain(Words));
    }

    private static Task<CommandRun> StatusAsync(QuorumSimulator simulator, params string[] options) =>
        CommandRun.InvokeAsync(["status", .. options, "--endpoint", simulator.Endpoint]);
}
