using Quorum.Managed;
using Quorum.Managed.Testing;

namespace Pages;

// Whole tests as a user would write them. Pages show them.
public sealed class ServiceTests
{
    [Test]
    public async Task Work_ends_with_quorum()
    {
        using FakeQuorumMonitor monitor = new();
        Service service = new(monitor);
        using CancellationTokenSource stop = new();
        Task running = service.RunAsync(stop.Token);

        monitor.SetQuorate([1, 2, 3]);
        Assert.That(() => service.Works, Is.True.After(10_000, 10));

        monitor.SetInquorate([1]);
        Assert.That(() => service.Works, Is.False.After(10_000, 10));
        Assert.That(running.IsCompleted, Is.False, "it waits for quorum");
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
    }

    [Test]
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

internal sealed class Service(IQuorumMonitor monitor)
{
    private volatile bool _works;

    public bool Works => _works;

    public Task RunAsync(CancellationToken stop) => monitor.RunWhileQuorateAsync(WorkAsync, cancellationToken: stop);

    private async Task WorkAsync(CancellationToken quorumLost)
    {
        _works = true;
        try
        {
            await Task.Delay(Timeout.Infinite, quorumLost);
        }
        finally
        {
            _works = false;
        }
    }
}

public sealed class VotesTests
{
    [Test]
    public void Two_node_leaves_both_sides_quorate()
    {
        SimulatedCluster cluster = new(2) { Quorum = new() { TwoNode = true } };
        cluster.Partition([1], [2]);
        Assert.That(cluster.View(1).Quorate && cluster.View(2).Quorate);
    }
}
