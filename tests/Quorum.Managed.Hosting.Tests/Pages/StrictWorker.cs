using Quorum.Managed;
using Quorum.Managed.Hosting;

namespace Writer;

public class Worker(ILogger<Worker> logger, IQuorumMonitor monitor)
    : QuorateBackgroundService(monitor, new() { Strict = true })
{
    protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
    {
        while (!quorumLost.IsCancellationRequested)
        {
            logger.LogInformation("Worker running at: {Time}", DateTimeOffset.Now);
            await Task.Delay(1000, quorumLost);
        }
    }
}
