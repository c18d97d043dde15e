using Quorum.Managed;

namespace Pages;

/// <summary>How a monitor is asked.</summary>
internal static class MonitorPages
{
    public static async Task RunWorkAsync()
    {
        await using QuorumMonitor monitor = new();
        monitor.Start();
        await monitor.RunWhileQuorateAsync(static async quorumLost =>
        {
            while (true)
            {
                Console.WriteLine("this node may act");
                await Task.Delay(1000, quorumLost);
            }
        });
    }

    public static async Task WatchAsync(IQuorumMonitor monitor, CancellationToken cancellationToken)
    {
        await foreach (QuorumSnapshot snapshot in monitor.WatchAsync(cancellationToken))
        {
            Console.WriteLine($"{snapshot.State} {snapshot.UnknownReason} {snapshot.Error?.Message}");
        }
    }
}
