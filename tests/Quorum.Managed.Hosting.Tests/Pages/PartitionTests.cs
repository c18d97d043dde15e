using Quorum.Managed;
using Quorum.Managed.Testing;

namespace Pages;

// A whole test as a user would write it. A page shows it.
public sealed class PartitionTests
{
    [Test]
    [Platform("Linux", Reason = "The simulator needs Linux.")]
    public async Task Only_the_side_with_quorum_works()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using QuorumMonitor monitor1 = Watch(nodes[1]);
        await using QuorumMonitor monitor2 = Watch(nodes[2]);
        Service service1 = new(monitor1);
        Service service2 = new(monitor2);
        using CancellationTokenSource stop = new();
        Task running = Task.WhenAll(service1.RunAsync(stop.Token), service2.RunAsync(stop.Token));
        Assert.That(() => service1.Works && service2.Works, Is.True.After(10_000, 10));

        nodes.Cluster.Partition([1], [2, 3]);
        Assert.That(() => service1.Works, Is.False.After(10_000, 10));
        Assert.That(() => service2.Works, Is.True.After(10_000, 10));

        nodes.Cluster.Heal();
        Assert.That(() => service1.Works, Is.True.After(10_000, 10));
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
    }

    private static QuorumMonitor Watch(QuorumSimulator node)
    {
        QuorumMonitor monitor = new(new() { Connection = new() { Endpoint = QuorumEndpoint.Parse(node.Endpoint) } });
        monitor.Start();
        return monitor;
    }
}
