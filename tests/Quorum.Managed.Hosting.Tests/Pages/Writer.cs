using Quorum.Managed;
using Quorum.Managed.Hosting;

namespace Pages;

#pragma warning disable CA1724 // The page's project has the same name.
public class Writer(IQuorumMonitor monitor)
    : QuorateBackgroundService(monitor, new() { Strict = true })
{
    protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
    {
        while (!quorumLost.IsCancellationRequested)
        {
            await File.AppendAllTextAsync("/mnt/shared/journal", "this node writes\n", quorumLost);
            await Task.Delay(1000, quorumLost);
        }
    }
}
