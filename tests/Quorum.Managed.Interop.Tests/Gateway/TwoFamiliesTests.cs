using System.Text.Json;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// One link has IPv4 and the other IPv6, which cfg's list of addresses cannot express. The nodes have no default route,
/// so a request to a wrong address would not leave them.
/// </summary>
[Category(Lane.Gateways), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "The gateway reaches corosync only through the library.")]
public sealed class TwoFamiliesTests : CorosyncFixture
{
    // The arguments are the node's corosync.conf, its id, and what stands before the id in the address of each link.
    private const string Configure = """
        sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth2.disable_ipv6=0
        ip address add "fd00:1::$1/64" dev eth2 nodad
        for n in 1 2 3; do printf '%s\n' "198.51.100.$n four$n" "fd00:1::$n six$n"; done >/run/hosts
        mount --bind /run/hosts /etc/hosts
        sed -i -e 's/ip_version: .*/ip_version: ipv4-6/' \
            -e "s/ring0_addr: .*\./ring0_addr: $2/" -e "s/ring1_addr: .*\./ring1_addr: $3/" "$0"
        """;

    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-gateway-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase("198.51.100.", "fd00:1::", "198.51.100.# fd00:1::#")]
    [TestCase("four", "six", "198.51.100.# fd00:1::#")]
    [TestCase("six", "four", "fd00:1::# 198.51.100.#")]
    public async Task Programs_use_the_true_address_of_each_link(string first, string second, string addresses)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 3, SecondLink = true });
        foreach (CorosyncNode each in cluster.Nodes)
        {
            await cluster.StopAsync(each.Id);
            string file = $"{cluster.StateDirectory}/node{each.Id}/etc/corosync.conf";
            await each.SucceedAsync("sh", "-ec", Configure, file, $"{each.Id}", first, second);
        }

        // Node 3 stays absent.
        await cluster.StartNodeAsync(1);
        await cluster.StartNodeAsync(2);
        await cluster.WaitMembersAsync([1, 2], quorate: true);
        CorosyncNode node = cluster.Node(1);
        string[] expected = [.. "123".Select(id => addresses.Replace('#', id))];

        CommandResult nodes = await QuorumCli.RunAsync(node, "nodes", "--json");
        Assert.That(AddressesOf(QuorumCli.Lines(nodes).Select(QuorumCli.Parse)), Is.EqualTo(expected));

        // This gateway can be reached only over the second link.
        string address = expected[1].Split(' ')[1];
        string listen = address.Contains(':', StringComparison.Ordinal) ? $"[{address}]:9764" : $"{address}:9764";
        await using GatewayProcess gateway =
            await NodeGateway.StartAsync(cluster, 2, _folder, "--listen", listen, "--allow-remote");
        await gateway.GetUntilAsync(
            "/status",
            answer => expected.All(each => answer.Body.Contains(
                JsonSerializer.Serialize(each.Split(' ')), StringComparison.Ordinal)),
            "the addresses of all nodes");
        CommandResult links = await QuorumCli.RunAsync(node, "links", "--all", "--timeout", "1m");
        Assert.That(links.Error, Does.Contain("node3").And.Not.Contain("node2"), links.ToString());

        // While the second link can work, this machine is not the reason why node 3 is absent.
        await cluster.StopAsync(2);
        await cluster.WaitMembersAsync([1], quorate: false);
        await node.SucceedAsync("ip", "route", "add", "unreachable", expected[2].Split(' ')[0]);
        Assert.That((await QuorumCli.RunAsync(node, "status")).Output, Does.Not.Contain("no route"));
        await node.SucceedAsync("ip", "route", "add", "unreachable", expected[2].Split(' ')[1]);
        await node.SucceedAsync("ip", "route", "add", "unreachable", expected[1].Split(' ')[0]);
        await node.SucceedAsync("ip", "route", "add", "unreachable", expected[1].Split(' ')[1]);
        Assert.That((await QuorumCli.RunAsync(node, "status")).Output, Does.Contain("no route"));
    }

    private static IEnumerable<string> AddressesOf(IEnumerable<JsonElement> nodes) =>
        nodes.Select(static node => string.Join(' ', node.GetProperty("addresses").EnumerateArray()));
}
