using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The facts about messages that a lease rests on, and what its groups do to a real cluster.</summary>
[Category(Lane.Leases)]
public sealed class LeaseGroupClusterTests : CorosyncFixture
{
    private const string Prefix = "quorum_managed.lease.";

    private static readonly CorosyncClusterOptions Options = new()
    {
        Nodes = 3,
        Token = TimeSpan.FromSeconds(2),
        FileSystemSockets = true,
        KeepDirectories = [AppContext.BaseDirectory],
    };

    // Node 1 holds the token of an idle ring, and node 2 follows it.
    [TestCase("node 1 is cut off", 1)]
    [TestCase("nodes 1 and 2 are cut off", 2)]
    [TestCase("node 2 cannot send", 2, Category = Lane.Rare)]
    [TestCase("node 3 stalls", 2, Category = Lane.Rare)]
    public async Task Pair_sent_after_a_fault_comes_back_only_after_a_new_ring(string fault, int node)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(Options);
        await using CpgConnection group = await ConnectAsync(cluster, node);
        await group.JoinAsync("pairs");
        await NextAsync(group, static next => next is CpgRingChanged);
        await (fault switch
        {
            "node 1 is cut off" => cluster.PartitionAsync("1"),
            "nodes 1 and 2 are cut off" => cluster.PartitionAsync("1 2"),
            "node 2 cannot send" => cluster.CutSendingAsync(2),
            _ => cluster.PauseAsync(3),
        });

        Assert.That(await SendPairAsync(group), Is.InstanceOf<CpgRingChanged>());
    }

    // Nodes 1 and 2 could still pass their token to each other while they wait for node 3. If they did, a lease could
    // start after the moment from which the wait of their next ring counts.
    [Test]
    public async Task Pair_does_not_come_back_while_a_ring_is_being_formed()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(Options with { Transport = ClusterTransport.Udpu });
        await cluster.PartitionAsync("3");
        await cluster.WaitMembersAsync([1, 2], quorate: true);
        await using CpgConnection group = await ConnectAsync(cluster, 2);
        await group.JoinAsync("pairs");
        await NextAsync(group, static next => next is CpgRingChanged);
        await using CmapConnection statistics = await CmapConnection.ConnectAsync(
            new() { Endpoint = EndpointOf(cluster, 2), ConnectTimeout = Wait.Bound, RequestTimeout = Wait.Bound },
            CmapMap.Statistics);
        ulong? before = Gatherings();

        await cluster.CutReceivingAsync(3);
        await cluster.PartitionAsync("1 2 3");
        await Wait.UntilAsync(() => Gatherings() != before, "the next gathering");
        Assert.That(await SendPairAsync(group), Is.InstanceOf<CpgRingChanged>());

        ulong? Gatherings() => statistics.GetUInt64("stats.srp.gather_entered");
    }

    // The message does not fit into the small rings of the lease's connection, and corosync never gets past it.
    [Test]
    [NotWith(Surroundings.Bullseye, "Long messages need corosync 3.1.6.")]
    public async Task Lease_is_renewed_in_a_new_group_after_a_long_message_of_a_stranger()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(Options with { Nodes = 1 });
        await using QuorumMonitor monitor = Start(cluster, time: null);
        await Wait.ForAsync(monitor.WaitForQuorumAsync(), "the first yes");
        await using CpgConnection stranger = await ConnectAsync(cluster, 1);
        string first = (await GroupsAsync(stranger)).Single();
        await stranger.JoinAsync(first);
        await stranger.SendAsync(new byte[100_000]);

        await WaitForGroupsAsync(stranger, groups => groups.Any(name => name != first), "a new group");
        long? end = monitor.Current.LeaseEnd;
        await Wait.UntilAsync(() => monitor.Current.LeaseEnd is { } next && next != end, "a renewed lease");
    }

    // A group of more than 128 members would end the other daemons. A monitor with its own clock has its own group, as
    // a process has. So many leases keep the processors busy, and cannot be renewed in time beside other clusters.
    [Test]
    [Category(Lane.Quiet), Category(Lane.Rare)]
    public async Task Many_leases_of_one_node_survive_a_cut_and_a_merge_and_leave_no_member()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(Options with { DefaultTiming = true });
        await using CpgConnection observer = await ConnectAsync(cluster, 2);
        IReadOnlyList<int> daemons = cluster.DaemonPids;
        QuorumMonitor[] monitors = [.. Enumerable.Range(0, 150).Select(_ => Start(cluster, new OwnClock()))];
        try
        {
            await AllAsync(static now => now is { IsQuorate: true, Members.Count: 3 });
            await WaitForGroupsAsync(observer, groups => groups.Length == monitors.Length, "a group for each");
            await cluster.PartitionAsync("1");
            await AllAsync(static now => now.State == QuorumState.Inquorate);
            await cluster.HealAsync();
            await AllAsync(static now => now is { IsQuorate: true, Members.Count: 3 });
        }
        finally
        {
            await Task.WhenAll(monitors.Select(static monitor => monitor.DisposeAsync().AsTask()));
        }

        await WaitForGroupsAsync(observer, static groups => groups.Length == 0, "the end of all groups");
        Assert.That(daemons.Select(pid => Directory.Exists($"/proc/{pid}")), Is.All.True);

        Task AllAsync(Predicate<QuorumSnapshot> condition) =>
            Task.WhenAll(monitors.Select(monitor => Wait.ForAsync(monitor.WatchAsync(), condition, "each monitor")));
    }

    private static QuorumEndpoint EndpointOf(CorosyncCluster cluster, int node) =>
        QuorumEndpoint.Path(cluster.Node(node).SocketPath);

    private static QuorumMonitor Start(CorosyncCluster cluster, TimeProvider? time)
    {
        QuorumMonitor monitor = new(
            new()
            {
                Assurance = QuorumAssurance.Leased,
                MaxStaleness = TimeSpan.FromSeconds(20),
                Connection = new() { Endpoint = EndpointOf(cluster, 1), ConnectTimeout = Wait.Bound },
            },
            time);
        monitor.Start();
        return monitor;
    }

    // Like a lease's connection, it also joins on a corosync before 3.1.6.
    private static ValueTask<CpgConnection> ConnectAsync(CorosyncCluster cluster, int node) =>
        CpgConnection.ConnectAsync(new()
        {
            Endpoint = EndpointOf(cluster, node),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
            IsOfLibrary = true,
        });

    // Returns the second message of the pair, or the report of a ring if that comes first.
    private static async Task<CpgNotification> SendPairAsync(CpgConnection group)
    {
        return await EchoAsync() is CpgRingChanged ring ? ring : await EchoAsync();

        async Task<CpgNotification> EchoAsync()
        {
            await group.SendAsync(new byte[16]);
            return await NextAsync(group, static next => next is CpgMessage or CpgRingChanged);
        }
    }

    private static Task<CpgNotification> NextAsync(CpgConnection group, Predicate<CpgNotification> condition) =>
        Wait.ForAsync(group.ReadNotificationsAsync(), condition, "the group's next event");

    private static async Task<string[]> GroupsAsync(CpgConnection connection) =>
    [
        .. (await connection.GetGroupsAsync()).Select(static group => group.Name)
            .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)),
    ];

    private static async Task WaitForGroupsAsync(CpgConnection connection, Predicate<string[]> condition, string what)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        while (!condition(await GroupsAsync(connection)))
        {
            Assert.That(limit.IsCancellationRequested, Is.False, what);
            await Wait.BeforeAskingAgainAsync();
        }
    }

    private sealed class OwnClock : TimeProvider;
}
