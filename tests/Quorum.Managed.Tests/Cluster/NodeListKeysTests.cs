namespace Quorum.Managed.Tests;

// The node list is read key by key, so the reader itself has to find its end, and the links of each node.
public sealed class NodeListKeysTests : RecordedCmapFixture
{
    [TestCase("1 3", "nodelist.node.1.nodeid")]
    [TestCase("3", "nodelist.node.0.nodeid", "nodelist.node.1.nodeid")]
    [TestCase("1 2 3 9", "nodelist.node.10.nodeid=9")]
    [TestCase("1 2 3 9", "nodelist.node.11.nodeid=9", "runtime.votequorum.ev_barrier=4")]
    [TestCase("1 2 3 9", "nodelist.node.34.nodeid=9", "runtime.votequorum.ev_barrier=4")]
    public async Task Entry_without_an_id_does_not_end_the_list(string ids, params string[] edits)
    {
        ClusterConfiguration read = await ReadAsync("three", edits);

        Assert.That(string.Join(' ', read.Nodes.Keys.Order()), Is.EqualTo(ids));
    }

    [Test]
    public async Task Links_need_not_have_consecutive_numbers()
    {
        ClusterConfiguration read = await ReadAsync(
            "three", "nodelist.node.0.ring7_addr=a", "nodelist.node.1.ring7_addr=b", "nodelist.node.2.ring7_addr=c");

        Assert.That(read.Nodes[new(3)].Addresses, Is.EqualTo((string[])["10.77.0.3", "c"]));
    }

    // corosync accepts that, and resolves the node's name.
    [Test]
    public async Task First_node_without_an_address_does_not_hide_those_of_the_others()
    {
        ClusterConfiguration read = await ReadAsync("three", "nodelist.node.0.ring0_addr");

        Assert.That(read.Nodes[new(3)].Addresses, Is.EqualTo((string[])["10.77.0.3"]));
    }

    [Test]
    public void List_that_is_longer_than_any_cluster_is_given_up()
    {
        string[] edits = [.. Enumerable.Range(1, 513).Select(static i => $"nodelist.node.{8 * i}.nodeid=none")];

        Assert.That(() => ReadAsync("three", edits), Throws.InstanceOf<QuorumException>());
    }
}
