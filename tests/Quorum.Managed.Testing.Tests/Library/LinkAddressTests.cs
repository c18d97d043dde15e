using System.Net;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

/// <summary>
/// cfg reports one address family for all links of a node. A view still shows only addresses that the node has. In the
/// arguments, # stands for the node's id.
/// </summary>
public sealed class LinkAddressTests
{
    [Test]
    public async Task View_has_the_address_of_each_link(
        [Values("10.0.0.# fd00::#", "fd00::# 10.0.0.#", "10.0.0.# fd00::# 10.0.2.#", "10.0.0.# 10.0.1.#")] string links,
        [Values] bool hasHostNames)
    {
        await AssertAddressesAsync(links, hasHostNames, isOld: false, expected: links);
    }

    [TestCase("10.0.0.# fd00::#", false, "10.0.0.# fd00::#")]
    [TestCase("fd00::# 10.0.0.#", false, "fd00::# 10.0.0.#")]
    [TestCase("10.0.0.# 10.0.1.#", true, "10.0.0.# 10.0.1.#")]
    [TestCase("fd00::# fd01::#", true, "fd00::# fd01::#")]
    [TestCase("10.0.0.# fd00::# 10.0.2.#", true, "10.0.0.# link1.node# 10.0.2.#")]
    public async Task View_of_a_corosync_that_reports_no_links_takes_from_the_file_what_cfg_cannot_report(
        string links, bool hasHostNames, string expected)
    {
        await AssertAddressesAsync(links, hasHostNames, isOld: true, expected);
    }

    private static async Task AssertAddressesAsync(string links, bool hasHostNames, bool isOld, string expected)
    {
        SimulatedCluster cluster = new([NodeOf(1), NodeOf(2), NodeOf(3)]);
        await using QuorumSimulator simulator =
            QuorumSimulator.Start(new() { Cluster = cluster, Outgoing = isOld ? new WithoutNodeStatus() : null });
        for (int position = 0; hasHostNames && position < 3; position++)
        {
            for (int link = 0; link < links.Split(' ').Length; link++)
            {
                simulator.SetKey(
                    $"nodelist.node.{position}.ring{link}_addr", CmapValue.Of($"link{link}.node{position + 1}"));
            }
        }

        cluster.Leave(3);

        ClusterView view = await ClusterView.ReadAsync(new()
        {
            Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        });

        Assert.That(view.Nodes[1].Links, isOld ? Is.Null : Is.Not.Null);
        Assert.That(
            view.Nodes.Skip(1).Select(static node => string.Join(' ', node.Addresses)),
            Is.EqualTo((string[])[expected.Replace('#', '2'), expected.Replace('#', '3')]));
        Assert.That(string.Join(' ', view.Nodes[0].Addresses), Is.EqualTo(links.Replace('#', '1')));

        SimulatedNode NodeOf(uint id) =>
            new(id) { Addresses = [.. links.Replace('#', (char)('0' + id)).Split(' ').Select(IPAddress.Parse)] };
    }

    // corosync 2.99 to 3.1.0 refuse that request.
    private sealed class WithoutNodeStatus : IOutgoingMessages
    {
        public byte[] Answer(string service, byte[] answer) =>
            service == WireLimits.CfgServiceName && answer.Get<int>(0) == NodeStatusRequest.ResponseId
                ? answer[..StatusResponse.Refusal.WriteTo(answer)]
                : answer;

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
    }
}
