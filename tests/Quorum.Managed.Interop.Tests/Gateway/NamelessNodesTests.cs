using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The labels and votes that ha_cluster_exporter 1.3.1 gave on such a cluster.</summary>
[Category(Lane.Gateways), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "The gateway reaches corosync only through the library.")]
public sealed class NamelessNodesTests : CorosyncFixture
{
    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-gateway-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Node_without_a_name_has_that_of_its_address_and_a_device_is_node_0()
    {
        Corosync.RequireNetDevice(Assert.Ignore, Assert.Fail);
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 3, NetDevice = true });
        CorosyncNode node = cluster.Node(1);
        await cluster.StopAsync(1);
        await node.SucceedAsync("sh", "-ec", """
            sed -i '/ name: node/d' "$0"
            sed -n 's/.*ring0_addr: \(.*\)\.\([12]\)$/\1.\2 db\2/p' "$0" >/run/hosts
            mount --bind /run/hosts /etc/hosts
            """, Path.Combine(cluster.StateDirectory, "node1/etc/corosync.conf"));
        await cluster.StartNodeAsync(1);
        await using GatewayProcess gateway = await NodeGateway.StartAsync(cluster, 1, _folder);
        await UntilAsync(
            "member_votes{local=\"true\",node=\"db1\",node_id=\"1\"} 1",
            "member_votes{local=\"false\",node=\"3\",node_id=\"3\"} 1",
            "member_votes{local=\"false\",node=\"Qdevice\",node_id=\"0\"} 1",
            "quorum_node_member{node=\"db2\",node_id=\"2\"} 1",
            "quorum_link_up{node=\"db2\",node_id=\"2\",link=\"0\"} 1");
        await cluster.SignalArbiterAsync("KILL");
        await UntilAsync("member_votes{local=\"false\",node=\"Qdevice\",node_id=\"0\"} 0");

        Task UntilAsync(params string[] series) => gateway.GetUntilAsync(
            "/metrics",
            answer => series.All(each => answer.Body.Contains(each + "\n", StringComparison.Ordinal)),
            string.Join(", ", series));
    }
}
