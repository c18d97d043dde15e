using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// Runs the monitor while the host runs.
internal sealed class QuorumMonitorService(
    QuorumMonitor monitor, ILogger<QuorumMonitor> logger, IServiceProvider services, string? key = null)
    : LifetimeService(services, monitor)
{
    private readonly QuorumMonitor _monitor = monitor;
    private readonly SafeLogger _logger = new(logger);
    private readonly IgnoredLease _ignoredLease = services.GetRequiredService<IgnoredLease>();
    private readonly bool _isReplaced = services.GetRequiredService<RegisteredFakes>().ReplacesMonitor(key);

    public override TimeSpan ExitDelay { get; } = services.GetStartSettings(key).ExitDelay;

    public override bool HasNameOf(object owner) =>
        string.Equals((owner as IQuorumMonitor)?.Name, _monitor.Name, StringComparison.Ordinal);

    public override Task StartingAsync(CancellationToken cancellationToken)
    {
        _ignoredLease.Check(_monitor, key);
        return base.StartingAsync(cancellationToken);
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (!_isReplaced)
        {
            // The program can register a monitor that it has created itself.
            Action start = _monitor.StartInHost ?? new LoggedMonitor(_monitor, _logger).Start;
            start();
        }

        return Task.CompletedTask;
    }

    public override async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await _monitor.DisposeAsync().ConfigureAwait(false);
        _logger.Stopped(_monitor.Name);
    }
}
