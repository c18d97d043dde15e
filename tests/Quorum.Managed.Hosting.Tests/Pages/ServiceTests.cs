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
