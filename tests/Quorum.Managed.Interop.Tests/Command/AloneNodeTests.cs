using System.Net;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>What the kernel shows of a broken network, on a machine that also has a default route.</summary>
public sealed class AloneNodeTests : CorosyncFixture
{
    // Two links for corosync, and a third network. The other end of each cable is in the same namespace.
    private const string Machine = """
        echo 0 >/proc/sys/net/ipv6/conf/default/disable_ipv6
        ip link set lo up
        for n in 0 1 2; do
            ip link add net$n type veth peer name plug$n; ip link set plug$n up; ip link set net$n up
            ip address add 10.1.$n.1/24 dev net$n; ip address add fd0$n::1/64 dev net$n nodad
            until ip link show net$n | grep -q 'state UP'; do :; done
        done
        ip route add default via 10.1.2.9; ip -6 route add default via fd02::9
        pull() { ip link set plug$1 down; until ip link show net$1 | grep -q NO-CARRIER; do :; done; }

        """;

    [TestCase("10.1.0.", "", null)]
    [TestCase("127.0.1.", "", null)]
    [TestCase("10.1.0.", "ip link set net0 down", "InterfaceDown")]
    [TestCase("10.1.0.", "pull 0", "InterfaceDown")]
    [TestCase("10.1.0.", "pull 0; ip address add 10.1.0.1/24 dev net1", null)]
    [TestCase("10.1.5.", "ip address add 10.1.5.1/24 dev net0 label net0:1", null)]
    [TestCase("10.1.5.", "ip address add 10.1.5.1/24 dev net0 label net0:1; pull 0", "InterfaceDown")]
    [TestCase("10.1.5.", "ip address add 10.1.5.1/32 dev lo", null)]
    [TestCase("10.1.5.", "ip address add 10.1.5.1 peer 10.1.5.2 dev net0", null)]
    [TestCase("10.1.5.", "echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind", "NoAddress")]
    [TestCase("10.1.0.", "ip route add unreachable 10.1.0.2", "NoRoute")]
    [TestCase("10.1.0.", "ip route add blackhole 10.1.0.2", "NoRoute")]
    [TestCase("10.1.0.", "ip route add prohibit 10.1.0.2", "NoRoute")]
    [TestCase(
        "10.1.0.",
        "ip route flush table main; ip route add 10.1.0.2 dev net0 table 7; ip rule add from 10.1.0.1 table 7",
        null)]
    [TestCase("10.1.0. 10.1.1.", "pull 0", null)]
    [TestCase("10.1.0. fd01::", "pull 0; ip route add blackhole fd01::2", "InterfaceDown")]
    [TestCase("fd00::", "", null)]
    [TestCase("fd00::", "pull 0", "InterfaceDown")]
    [TestCase("fd00::", "ip link set net0 down", "NoAddress")]
    [TestCase("fe80::", "ip address add fe80::1/64 dev net0 nodad", null)]
    public async Task Fault_is_found_if_no_link_can_work(string links, string change, string? fault)
    {
        using PrivateNetwork network = new();
        await using NodeProcess setUp =
            NodeProcess.Start(["nsenter", "--net=" + network.Path, "sh", "-ec", Machine + change], [], true);
        CommandResult result = await setUp.WaitAsync(Wait.Bound);
        Assert.That(result.ExitCode, Is.Zero, result.Error);

        LinkFault? found = await network.Inside.RunAsync(() => new LocalNetwork().FaultOf(Node('1'), Node('2')));
        Assert.That(found?.Kind.ToString(), Is.EqualTo(fault));

        IPAddress[] Node(char number) => [.. links.Split(' ').Select(link => IPAddress.Parse(link + number))];
    }

    [Test]
    public async Task Status_offers_to_force_quorum_only_while_the_interface_works()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new CorosyncClusterOptions { Nodes = 3 });
        CorosyncNode node = cluster.Node(1);
        await node.SucceedAsync("sh", "-ec", Machine);
        await cluster.PartitionAsync("1", "2 3");
        await cluster.WaitMembersAsync([1], quorate: false);
        await StatusWithAsync("corosync-quorumtool -e 1");

        await node.SucceedAsync("ip", "link", "set", "eth0", "down");
        Assert.That(await StatusWithAsync("eth0, which is down"), Does.Not.Contain("corosync-quorumtool"));

        // knet notices a dead link in its own time.
        async Task<string> StatusWithAsync(string words)
        {
            using CancellationTokenSource limit = new(Wait.Bound);
            string output;
            while (!(output = (await QuorumCli.RunAsync(node, "status")).Output)
                .Contains(words, StringComparison.Ordinal))
            {
                Assert.That(limit.IsCancellationRequested, Is.False, output);
                await Wait.BeforeAskingAgainAsync();
            }

            return output;
        }
    }
}
