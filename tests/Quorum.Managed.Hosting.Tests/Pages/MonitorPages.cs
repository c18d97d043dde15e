using Quorum.Managed;

namespace Pages;

/// <summary>How a monitor is asked.</summary>
internal static class MonitorPages
{
    public static async Task<QuorumState> ReadTheStateAsync(CancellationToken cancellationToken)
    {
        await using QuorumMonitor monitor = new();
        monitor.Start();
        QuorumSnapshot first = await monitor.WaitForQuorumAsync(cancellationToken);
        Console.WriteLine($"quorate with {first.Members} in ring {first.RingId}");

        // Later, on any thread, as often as you like: this makes no call.
        return monitor.Current.State;
    }

    public static async Task WatchAsync(IQuorumMonitor monitor, CancellationToken cancellationToken)
    {
        await foreach (QuorumSnapshot snapshot in monitor.WatchAsync(cancellationToken))
        {
            Console.WriteLine($"{snapshot.State} {snapshot.UnknownReason} {snapshot.Error?.Message}");
        }
    }
}
