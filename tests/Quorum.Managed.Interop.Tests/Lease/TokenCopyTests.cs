using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A cut leaves a node with its predecessor, which then sends it several copies of the totem token at once. The copies
/// must not renew its lease, because the other side may be counting its wait already.
/// </summary>
[Category(Lane.Leases)]
[Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "It takes minutes. LeaseGroupClusterTests checks the facts on each release.")]
public sealed class TokenCopyTests : CorosyncFixture
{
    private static readonly int Repeats = Rounds.Count(5, inLongRun: 20);

    [Test]
    public async Task Doubled_packets_of_a_predecessor_that_stalls_renew_no_lease()
    {
        await using LeaseCluster lease = await StartAsync(5, ClusterTransport.Udpu);
        CorosyncCluster cluster = lease.Cluster;
        string third = await AddressAsync(cluster.Node(3), "address");
        await RunAsync(cluster.Node(2), "nft", $$"""
            table ip twice { chain out { type filter hook postrouting priority 0;
            ip daddr {{third}} dup to {{third}} device eth0; }; }
            """);
        await PlayAsync(lease, [2, 3], leaves: null, async cut =>
        {
            await cluster.PauseAsync(2);
            await PassAsync(1.1);
            await cut();
            await PassAsync(1.9);
            await cluster.ContinueAsync(2);
        });
    }

    [Test]
    public async Task Copies_that_messages_to_a_group_cause_after_a_stall_renew_no_lease()
    {
        await using LeaseCluster lease = await StartAsync(7, ClusterTransport.Knet);
        CorosyncCluster cluster = lease.Cluster;
        await using CpgConnection group = await CpgConnection.ConnectAsync(new() { Endpoint = lease.EndpointOf(2) });
        await group.JoinAsync("traffic");
        await PlayAsync(lease, [1, 2], leaves: 7, async cut =>
        {
            await cluster.PauseAsync(1);
            await cut();
            for (int i = 0; i < 10; i++)
            {
                await group.SendAsync(new byte[100]);
                await PassAsync(0.2);
            }

            await cluster.ContinueAsync(1);
        });
    }

    [Test]
    public async Task Packets_that_have_waited_for_an_address_renew_no_lease()
    {
        await using LeaseCluster lease = await StartAsync(7, ClusterTransport.Knet);
        (CorosyncNode first, CorosyncNode second) = (lease.Cluster.Node(1), lease.Cluster.Node(2));
        (string address, string hardware) = (await AddressAsync(second, "address"), await AddressAsync(second, "link"));
        await PlayAsync(lease, [1, 2], leaves: 7, async cut =>
        {
            // Node 2 answers no ARP request, so node 1's kernel keeps the packets for it.
            await RunAsync(second, "sh", "-c", "echo 8 >/proc/sys/net/ipv4/conf/eth0/arp_ignore");
            await RunAsync(first, "ip", "neighbour", "delete", address, "dev", "eth0");
            Task waited = PassAsync(2.6);
            await cut();
            await waited;
            await RunAsync(first, "ip", "neighbour", "replace", address, "dev", "eth0", "lladdr", hardware);
            await RunAsync(second, "sh", "-c", "echo 0 >/proc/sys/net/ipv4/conf/eth0/arp_ignore");
        });
    }

    // Real-time daemons that outnumber the processors can starve the machine while they form a ring.
    private static Task<LeaseCluster> StartAsync(int nodes, ClusterTransport transport) =>
        LeaseCluster.StartAsync(
            new() { Nodes = nodes, Transport = transport, Realtime = false }, QuorumAssurance.Leased);

    // fault gets the step that cuts the minority off. leaves: a node of the other side that shuts down at that moment,
    // so that its side begins a new ring without waiting for the token timeout.
    private static async Task PlayAsync(LeaseCluster lease, int[] minority, int? leaves, Func<Func<Task>, Task> fault)
    {
        CorosyncCluster cluster = lease.Cluster;
        TimeSpan consensus = TimeSpan.FromMilliseconds((3000 + (650 * (lease.Ids.Count - 2))) * 1.2);
        int[] rest = [.. lease.Others([.. minority, leaves ?? 0])];
        List<string> wrong = [];
        for (int round = 0; round < Repeats; round++)
        {
            await PassAsync(3 + (round * 0.4));
            long since = lease.Tell(0, "the fault begins");
            long cutBy = 0;
            Task leaving = Task.CompletedTask;
            await fault(async () =>
            {
                await cluster.PartitionAsync(string.Join(' ', minority));
                cutBy = lease.Tell(0, "cut");
                leaving = leaves is { } node ? cluster.StopAsync(node) : leaving;
            });

            // No token has gone round since the cut, so each lease must end within consensus of it.
            TimeSpan latest = TimeSpan.Zero;
            await Wait.UntilAsync(
                () =>
                {
                    TimeSpan passed = Stopwatch.GetElapsedTime(cutBy);
                    latest = minority.Select(node => passed + lease.Monitor(node).LeaseRemaining)
                        .Append(latest).Max()!.Value;
                    return minority.All(node => lease.Monitor(node).Current.State == QuorumState.Inquorate)
                        && rest.All(node => lease.Monitor(node).Current is { IsQuorate: true, IsChanging: false } now
                            && now.Members.Count == rest.Length);
                },
                "the rings of both sides");
            await leaving;
            TimeSpan overlap = LeasedReport.Of(lease, since, minority, rest).Overlap;
            string line = string.Create(
                CultureInfo.InvariantCulture,
                $"the last lease ended {latest.TotalSeconds:F2} s after the cut, "
                + $"consensus is {consensus.TotalSeconds} s, overlap {overlap.TotalMilliseconds:F0} ms");
            await TestContext.Progress.WriteLineAsync($"{TestContext.CurrentContext.Test.Name}: {line}");
            if (latest > consensus || overlap > TimeSpan.Zero)
            {
                wrong.Add(line);
            }

            await cluster.HealAsync();
            if (leaves is { } stopped)
            {
                await cluster.StartNodeAsync(stopped);
            }

            await lease.AgreeAsync();
        }

        Assert.That(wrong, Is.Empty);
    }

    // kind: "address" for the IP address, "link" for the hardware's.
    private static async Task<string> AddressAsync(CorosyncNode node, string kind) =>
        (await RunAsync(node, "ip", "-brief", kind, "show", "eth0"))
            .Split([' ', '/'], StringSplitOptions.RemoveEmptyEntries)[2];

    private static async Task<string> RunAsync(CorosyncNode node, params string[] command)
    {
        CommandResult result = await node.RunAsync(command);
        Assert.That(result.ExitCode, Is.Zero, $"{command[0]}: {result.Error}");
        return result.Output;
    }

    // The length of a fault. No assertion depends on it.
    private static Task PassAsync(double seconds)
    {
        long start = Stopwatch.GetTimestamp();
        return Wait.UntilAsync(() => Stopwatch.GetElapsedTime(start).TotalSeconds >= seconds, "the time to pass");
    }
}
