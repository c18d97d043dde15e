using System.Collections.Concurrent;
using Quorum.Managed;

namespace Samples.TestProject;

// The service under test: writes an entry again and again, but only while this node is quorate.
public sealed class Journal(IQuorumMonitor monitor)
{
    private readonly ConcurrentQueue<DateTimeOffset> _entries = new();

    public int Count => _entries.Count;

    public bool IsWriting { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        await monitor.RunWhileQuorateAsync(WriteAsync, cancellationToken: stop);
    }

    private async Task WriteAsync(CancellationToken quorumLost)
    {
        IsWriting = true;
        try
        {
            using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(10));
            while (await timer.WaitForNextTickAsync(quorumLost))
            {
                _entries.Enqueue(DateTimeOffset.UtcNow);
            }
        }
        finally
        {
            IsWriting = false;
        }
    }
}
