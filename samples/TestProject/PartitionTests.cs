using NUnit.Framework;
using Quorum.Managed;
using Quorum.Managed.Testing;

namespace Samples.TestProject;

public sealed class PartitionTests
{
    // A simulated cluster of three nodes, over the real wire, with a journal on two of them. No corosync is needed.
    [Test]
    [Platform("Linux", Reason = "The simulator needs Linux.")]
    public async Task Only_the_side_with_quorum_writes()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using QuorumMonitor aloneMonitor = Watch(nodes[1]);
        await using QuorumMonitor togetherMonitor = Watch(nodes[2]);
        Journal alone = new(aloneMonitor);
        Journal together = new(togetherMonitor);
        using CancellationTokenSource stop = new();
        Task[] running = [alone.RunAsync(stop.Token), together.RunAsync(stop.Token)];
        await UntilAsync(() => alone.Count > 0 && together.Count > 0);

        nodes.Cluster.Partition([1], [2, 3]);
        await UntilAsync(() => !alone.IsWriting);
        // Wait until the other side has written ten times. In that time, a journal that had not stopped would write
        // about as often.
        int written = alone.Count;
        int before = together.Count;
        await UntilAsync(() => together.Count >= before + 10);
        Assert.That(alone.Count, Is.EqualTo(written));

        nodes.Cluster.Heal();
        await UntilAsync(() => alone.Count > written);
        await stop.CancelAsync();
        await Assert.ThatAsync(() => Task.WhenAll(running), Throws.InstanceOf<OperationCanceledException>());
    }

    private static QuorumMonitor Watch(QuorumSimulator node)
    {
        QuorumMonitor monitor = new(new() { Connection = new() { Endpoint = QuorumEndpoint.Parse(node.Endpoint) } });
        monitor.Start();
        return monitor;
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(30));
        while (!condition())
        {
            await Task.Delay(5, limit.Token);
        }
    }
}
