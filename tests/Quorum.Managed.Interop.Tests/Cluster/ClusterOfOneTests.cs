using Quorum.Managed.Interop.Tests.Recipes;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

/// <summary>
/// A refused reload can make a cluster's node list look like that of a single node, and can leave a single node as it
/// was. Only the single node is named.
/// </summary>
[Category(Lane.Commands)]
[NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
public sealed class ClusterOfOneTests : CorosyncFixture
{
    private const string Words = "a cluster of one node";

    // Every release refuses a file in which a running node has another address.
    private const string ChangeAddress = @"s/(ring0_addr: [0-9.]*)\.1\b/\1.11/";

    [Test]
    public async Task Single_node_is_named_before_and_after_it_has_refused_a_file()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { PrivateSharedMemory = true, DefaultTiming = true });
        Assert.That(await StatusAsync(cluster), Does.Contain(Words));

        await RefuseAsync(cluster, edit: "");
        Assert.That(await StatusAsync(cluster), Does.Contain(Words));
    }

    // The other nodes have no votes, so the expected votes fit the list that is left.
    [Test]
    public async Task Node_that_is_alone_is_not_named_although_a_refusal_has_deleted_the_others()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 3, Votes = [1, 0, 0] });
        await cluster.StopAsync(2);
        await cluster.StopAsync(3);
        await cluster.WaitMembersAsync([1], quorate: true);
        Assert.That(await StatusAsync(cluster), Does.Not.Contain(Words));

        await RefuseAsync(cluster, NodeListPage.Without(2, 3));
        Assert.That(await StatusAsync(cluster), Does.Contain("refused a reload").And.Not.Contain(Words));
    }

    // Only knet shows the nodes that have never been members.
    [Test]
    public async Task Node_that_has_met_nobody_is_not_named_after_a_refusal_with_udpu()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 2, Votes = [1, 0], Transport = ClusterTransport.Udpu });
        await cluster.StopAsync(2);
        await cluster.StopAsync(1);
        await cluster.StartNodeAsync(1);
        await cluster.WaitMembersAsync([1], quorate: true);

        await RefuseAsync(cluster, NodeListPage.Without(2));
        Assert.That(await StatusAsync(cluster), Does.Not.Contain(Words));
    }

    private static async Task RefuseAsync(CorosyncCluster cluster, string edit)
    {
        await cluster.EditAsync([1], edit);
        await cluster.EditAsync([1], ChangeAddress);
        CommandResult reload = await cluster.Node(1).RunAsync("corosync-cfgtool", "-R");
        Assert.That(reload.Output + reload.Error, Does.Contain("Could not reload"));
    }

    private static async Task<string> StatusAsync(CorosyncCluster cluster)
    {
        CommandResult status = await QuorumCli.RunAsync(cluster.Node(1), "status");
        Assert.That(status.ExitCode, Is.Zero, status.ToString());
        return status.Output;
    }
}
