using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// A single node has quorum, a lease and a leader, unless it runs with the corosync.conf of Debian's package.
[Category(Lane.Slow)]
public sealed class ClusterOfOneTests : SimulatorFixture
{
    private const string Cure = "set a cluster_name of your own";

    // A value without a type hides the key of the simulator.
    private static CmapValue Deleted => default;

    // A refused reload deletes the keys that the new file lacks, and the node's position.
    [TestCase("debian", "127.0.0.1", false)]
    [TestCase("debian", "127.0.0.1", true)]
    [TestCase(null, "127.0.0.1", false)]
    [TestCase("debian", null, true)]
    [TestCase(null, null, true)]
    public async Task Cluster_of_the_package_gives_no_lease(string? name, string? address, bool hasRefused)
    {
        await using SimulatorGroup nodes = Start(1, name, address, hasRefused);
        await using QuorumMonitor monitor = Watch(nodes, QuorumAssurance.Leased);
        QuorumSnapshot now = monitor.Current;
        await PassUntilAsync(() => (now = monitor.Current).IsQuorate || IsAnswer(now.Error), "an answer");

        Assert.That(now.UnknownReason, Is.EqualTo(QuorumUnknownReason.LeaseUnavailable));
        Assert.That(now.Error?.Message, Does.Contain(Cure).And.Not.Contain("majority").And.Not.Contain("Live"));
    }

    [TestCase("debian", "127.0.0.1", false)]
    [TestCase("debian", "127.0.0.1", true)]
    [TestCase(null, "127.0.0.1", false)]
    [TestCase(null, null, true)]
    public async Task Cluster_of_the_package_is_no_quorum(string? name, string? address, bool hasRefused)
    {
        await using SimulatorGroup nodes = Start(1, name, address, hasRefused);
        await using QuorumMonitor monitor = Watch(nodes, QuorumAssurance.Live);
        QuorumSnapshot now = monitor.Current;
        await PassUntilAsync(
            () => (now = monitor.Current)
                is { IsExclusive: true } or { UnknownReason: QuorumUnknownReason.NotExclusive },
            "an answer");

        Assert.That(now.State, Is.EqualTo(QuorumState.Unknown));
        Assert.That(
            QuorumStateNames.Explain(now.UnknownReason) + now.Error?.Message,
            Does.Contain(Cure).And.Not.Contain("majority").And.Not.Contain("lease"));
    }

    // The refused file has no id for its first node.
    [TestCase(1, QuorumState.Unknown)]
    [TestCase(3, QuorumState.Quorate)]
    public async Task Cluster_of_the_package_is_recognized_without_its_node_list(int count, QuorumState expected)
    {
        await using SimulatorGroup nodes = Start(count, "debian", "127.0.0.1", hasRefused: true);
        nodes[1].SetKey("nodelist.node.0.nodeid", Deleted);
        nodes[1].SetKey("runtime.votequorum.ev_barrier", CmapValue.Of((uint)count));
        await using QuorumMonitor monitor = Watch(nodes, QuorumAssurance.Live);
        QuorumSnapshot now = monitor.Current;
        await PassUntilAsync(
            () => (now = monitor.Current)
                is { IsQuorate: true } or { UnknownReason: QuorumUnknownReason.NotExclusive },
            "an answer");

        Assert.That(now.State, Is.EqualTo(expected));
    }

    [Test]
    public async Task Connection_gives_the_answer_of_the_cluster_of_the_package()
    {
        await using SimulatorGroup nodes = Start(1, "debian", "127.0.0.1");
        await using QuorumConnection connection = await QuorumConnection.ConnectAsync(
            ServiceOptions.Of<QuorumConnectionOptions>(PatientOptions.At(nodes[1].Endpoint)));
        Assert.That(await connection.GetQuorateAsync());
    }

    [TestCase(1, "laptop", "127.0.0.1", QuorumAssurance.Leased)]
    [TestCase(1, "debian", "10.0.0.1", QuorumAssurance.Leased)]
    [TestCase(1, "debian", null, QuorumAssurance.Leased)]
    [TestCase(3, "debian", "127.0.0.1", QuorumAssurance.Leased)]
    [TestCase(1, "laptop", "127.0.0.1", QuorumAssurance.Live)]
    [TestCase(1, "debian", "10.0.0.1", QuorumAssurance.Live)]
    [TestCase(1, "debian", "127.0.0.1", QuorumAssurance.None)]
    public async Task Other_clusters_and_monitors_without_assurance_are_quorate(
        int count, string name, string? address, QuorumAssurance assurance)
    {
        await using SimulatorGroup nodes = Start(count, name, address);
        await using QuorumMonitor monitor = Watch(nodes, assurance);
        await PassUntilAsync(() => monitor.Current is { IsQuorate: true, IsExclusive: true }, "quorum");
    }

    [Test]
    public async Task Candidate_on_the_cluster_of_the_package_names_the_cure()
    {
        await using SimulatorGroup nodes = Start(1, "debian", "127.0.0.1");
        await using ElectionLease lease = new(PatientOptions.At(nodes[1].Endpoint), Time);
        Exception? problem = null;
        await PassUntilAsync(() => lease.Current is not null || IsAnswer(problem = lease.Problem), "an answer");
        Assert.That(lease.Current, Is.Null);
        Assert.That(problem?.Message, Does.Contain(Cure).And.Not.Contain("Pacemaker"));
    }

    [Test]
    public async Task Single_node_with_a_name_of_its_own_leads()
    {
        await using SimulatorGroup nodes = Start(1, "laptop", "127.0.0.1");
        await using LeaderElection election =
            new(Name, new() { Connection = PatientOptions.At(nodes[1].Endpoint) }, Time);
        SharedTerm term = await PassUntilAsync(election.EnterTermAsync(null, CancellationToken.None), "a term");
        term.LeaveAndEndIfLast();
    }

    // On a busy machine, the first error can be a request that has timed out.
    private static bool IsAnswer(Exception? error) => error is not null && !RequestTimeouts.IsTimeout(error);

    private static SimulatorGroup Start(int count, string? name, string? address, bool hasRefused = false)
    {
        SimulatorGroup nodes =
            SimulatorGroup.Start(new SimulatedCluster(count), new() { TokenTimeout = TimeSpan.FromSeconds(10) });
        nodes[1].SetKey("totem.cluster_name", name is null ? Deleted : CmapValue.Of(name));
        nodes[1].SetKey("nodelist.node.0.ring0_addr", address is null ? Deleted : CmapValue.Of(address));
        if (hasRefused)
        {
            nodes[1].SetKey(ClusterConfiguration.OwnPosition, Deleted);
            nodes[1].SetKey("config.reload_status", CmapValue.Of(7u));
        }

        return nodes;
    }

    private QuorumMonitor Watch(SimulatorGroup nodes, QuorumAssurance assurance)
    {
        QuorumConnectionOptions connection =
            ServiceOptions.Of<QuorumConnectionOptions>(PatientOptions.At(nodes[1].Endpoint));
        QuorumMonitor monitor = new(new() { Assurance = assurance, Connection = connection }, Time);
        monitor.Start();
        return monitor;
    }
}
