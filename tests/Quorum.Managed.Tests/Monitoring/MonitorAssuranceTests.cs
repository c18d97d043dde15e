using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>What a yes of each assurance is worth, tried without corosync as a user would.</summary>
public sealed class MonitorAssuranceTests
{
    [Test]
    public async Task Live_yes_needs_no_token()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { TimeProvider = new FakeTimeProvider() });
        await using QuorumMonitor monitor = Start(simulator, QuorumAssurance.Live);
        await SeeAsync(monitor, static s => s.IsQuorate);
    }

    [Test]
    public async Task Live_yes_of_a_daemon_that_stood_still_comes_back_with_a_ring()
    {
        SimulatedCluster cluster = new(3);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        await using QuorumMonitor monitor = Start(simulator, QuorumAssurance.Live);
        await SeeAsync(monitor, static s => s.IsQuorate);
        using (simulator.Inject(SimulatorFault.Hang()))
        {
            cluster.Freeze(1);
            await SeeAsync(monitor, static s => s.UnknownReason == QuorumUnknownReason.Stale);
        }

        Assert.That(cluster.View(1).Quorate, Is.True, "what the daemon goes on to say");
        await SeeAsync(monitor, static s => s.UnknownReason == QuorumUnknownReason.Settling);
        cluster.Thaw(1);
        await SeeAsync(monitor, static s => s is { IsQuorate: true, Members.Count: 3 });
    }

    [Test]
    public async Task After_a_cut_of_two_nodes_both_have_a_live_yes_and_none_a_lease()
    {
        SimulatedCluster cluster = new(2) { Quorum = new() { TwoNode = true } };
        await using SimulatorGroup nodes =
            SimulatorGroup.Start(cluster, new() { TokenTimeout = TimeSpan.FromMilliseconds(500) });
        foreach (QuorumSimulator node in nodes.Simulators)
        {
            await using QuorumMonitor live = Start(node, QuorumAssurance.Live);
            await using QuorumMonitor leased = Start(node, QuorumAssurance.Leased);
            cluster.Heal();
            await SeeAsync(leased, static s => s.IsQuorate);
            cluster.Partition([1], [2]);
            await SeeAsync(live, static s => s is { IsQuorate: true, Members.Count: 1 });
            await SeeAsync(leased, static s => s.UnknownReason == QuorumUnknownReason.NotExclusive);
        }
    }

    private static QuorumMonitor Start(QuorumSimulator simulator, QuorumAssurance assurance)
    {
        QuorumMonitor monitor = new(new()
        {
            Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) },
            Assurance = assurance,
        });
        monitor.Start();
        return monitor;
    }

    private static Task<QuorumSnapshot> SeeAsync(QuorumMonitor monitor, Predicate<QuorumSnapshot> condition) =>
        Wait.ForAsync(monitor.WatchAsync(), condition, "the expected snapshot");
}
