using System.Net;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// cfg reports one address family for all links of a node. The library still shows only addresses that the node has.
/// In the arguments, # stands for the node's id.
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

    [TestCase("10.0.0.# fd00::#", false, "10.0.0.# fd00::#")]
    [TestCase("fd00::# 10.0.0.#", false, "fd00::# 10.0.0.#")]
    [TestCase("10.0.0.# 10.0.1.#", false, "10.0.0.# 10.0.1.#")]
    [TestCase("10.0.0.# 10.0.1.#", true, "10.0.0.# 10.0.1.#")]
    [TestCase("10.0.0.# fd00::# 10.0.2.#", true, "10.0.0.# 10.0.2.#")]
    [TestCase("fd00::# 10.0.0.#", true, "fd00::#")]
    public async Task Connection_returns_only_true_addresses(string links, bool isOld, string ofOther)
    {
        await using QuorumSimulator simulator = Start(links, isOld ? new WithoutNodeStatus() : null);
        using CfgConnection cfg = CfgConnection.Connect(OptionsOf(simulator));

        Assert.That(string.Join(' ', cfg.GetNodeAddresses()!), Is.EqualTo(links.Replace('#', '1')));
        Assert.That(string.Join(' ', cfg.GetNodeAddresses(new(1))!), Is.EqualTo(links.Replace('#', '1')));
        Assert.That(
            string.Join(' ', (await cfg.GetNodeAddressesAsync(new(2)))!), Is.EqualTo(ofOther.Replace('#', '2')));
    }

    [TestCase("10.0.0.# 10.0.1.#", "10.0.0.1 10.0.1.1")]
    [TestCase("fd00::# fd01::#", "fd00::1 fd01::1")]
    [TestCase("10.0.0.# fd00::#", "10.0.0.1")]
    [TestCase("10.0.0.# 2001:db8::#", "10.0.0.1")]
    [TestCase("fd00::# 10.0.0.#", "fd00::1")]
    public async Task Connection_in_a_cluster_of_one_omits_what_can_be_garbled(string links, string expected)
    {
        await using QuorumSimulator simulator = Start(links, new OnlyFirstLink());
        using CfgConnection cfg = CfgConnection.Connect(OptionsOf(simulator));

        Assert.That(string.Join(' ', cfg.GetNodeAddresses()!), Is.EqualTo(expected));
    }

    [Test]
    public async Task Address_that_is_listed_twice_is_one_link_and_prompts_no_fatal_request([Values] bool isOld)
    {
        UdpuWithoutIds daemon = new(isOld);
        await using QuorumSimulator simulator = Start("10.0.0.#", daemon, node: 3);
        using CfgConnection cfg = CfgConnection.Connect(OptionsOf(simulator));

        ClusterView view = await ClusterView.ReadAsync(OptionsOf(simulator));
        IReadOnlyList<IPAddress>? own = await cfg.GetNodeAddressesAsync();

        Assert.That(daemon.HasDied, Is.False);
        Assert.That(
            view.Nodes.SelectMany(static node => node.Addresses),
            Is.EqualTo((string[])["10.0.0.1", "10.0.0.2", "10.0.0.3"]));
        Assert.That(string.Join(' ', own!), Is.EqualTo("10.0.0.3"));
    }

    private static QuorumSimulator Start(string links, IOutgoingMessages? outgoing, uint node = 1)
    {
        return QuorumSimulator.Start(
            new() { Cluster = new([NodeOf(1), NodeOf(2), NodeOf(3)]), Node = node, Outgoing = outgoing });

        SimulatedNode NodeOf(uint id) =>
            new(id) { Addresses = [.. links.Replace('#', (char)('0' + id)).Split(' ').Select(IPAddress.Parse)] };
    }

    private static CfgConnectionOptions OptionsOf(QuorumSimulator simulator) => new()
    {
        Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
        ConnectTimeout = Wait.Bound,
        RequestTimeout = Wait.Bound,
    };

    private static async Task AssertAddressesAsync(string links, bool hasHostNames, bool isOld, string expected)
    {
        await using QuorumSimulator simulator = Start(links, isOld ? new WithoutNodeStatus() : null);
        for (int position = 0; hasHostNames && position < 3; position++)
        {
            for (int link = 0; link < links.Split(' ').Length; link++)
            {
                simulator.SetKey(
                    $"nodelist.node.{position}.ring{link}_addr", CmapValue.Of($"link{link}.node{position + 1}"));
            }
        }

        simulator.Cluster.Leave(3);

        ClusterView view = await ClusterView.ReadAsync(OptionsOf(simulator));

        Assert.That(view.Nodes[1].Links, isOld ? Is.Null : Is.Not.Null);
        Assert.That(
            view.Nodes.Skip(1).Select(static node => string.Join(' ', node.Addresses)),
            Is.EqualTo((string[])[expected.Replace('#', '2'), expected.Replace('#', '3')]));
        Assert.That(string.Join(' ', view.Nodes[0].Addresses), Is.EqualTo(links.Replace('#', '1')));
    }

    private static byte[] Rewritten(MessageWriter write)
    {
        byte[] buffer = new byte[16384];
        return buffer[..write(buffer)];
    }

    // With a node list of one node, RINGSTATUSGET has only the first link.
    private sealed class OnlyFirstLink : IOutgoingMessages
    {
        public byte[] Answer(string service, byte[] answer) =>
            service == WireLimits.CfgServiceName && answer.Get<int>(0) == RingStatusRequest.ResponseId
                ? answer.Put(24, 1)
                : answer;

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
    }

    // protocol-docs/cfg.md: each address is listed twice, a link's source is the other node, and RINGSTATUSGET kills.
    private sealed class UdpuWithoutIds(bool isOld) : IOutgoingMessages
    {
        public bool HasDied { get; private set; }

        public byte[] Answer(string service, byte[] answer)
        {
            int id = service == WireLimits.CfgServiceName ? answer.Get<int>(0) : -1;
            HasDied |= id == RingStatusRequest.ResponseId;
            if (id == GetNodeAddressesRequest.ResponseId)
            {
                IPAddress address = GetNodeAddressesResponse.Read(answer, id).Addresses![0];
                return Rewritten(new GetNodeAddressesResponse(CorosyncError.Ok, [address, address]).WriteTo);
            }

            if (id != NodeStatusRequest.ResponseId || isOld)
            {
                return new WithoutNodeStatus().Answer(service, answer);
            }

            CfgNodeStatus status = NodeStatusResponse.Read(answer, id).Status!;
            CfgLink link = status.Links[0] with { Source = status.Links[0].Destination, Destination = "" };
            return Rewritten(new NodeStatusResponse(CorosyncError.Ok, status with { Links = [link] }).WriteTo);
        }

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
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
