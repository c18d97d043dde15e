using Quorum.Managed;

namespace Pages;

/// <summary>How a monitor is asked.</summary>
internal static class MonitorPages
{
    public static async Task WatchAsync(IQuorumMonitor monitor, CancellationToken cancellationToken)
    {
        await foreach (QuorumSnapshot snapshot in monitor.WatchAsync(cancellationToken))
        {
            Console.WriteLine($"{snapshot.State} {snapshot.UnknownReason} {snapshot.Error?.Message}");
        }
    }
}
