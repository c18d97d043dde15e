using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// Runs the monitor while the host runs, and logs its changes.
internal sealed class QuorumMonitorService(
    QuorumMonitor monitor, ILogger<QuorumMonitor> logger, IServiceProvider services, string? key = null)
    : WatcherService(services)
{
    private QuorumSnapshot? _last;

    public override TimeSpan ExitDelay { get; } = services.GetStartSettings(key).ExitDelay;

    public override bool Runs(object owner) => ReferenceEquals(owner, monitor);

    public override bool HasNameOf(object owner) =>
        string.Equals((owner as IQuorumMonitor)?.Name, monitor.Name, StringComparison.Ordinal);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        monitor.Changed += OnChanged;
        logger.Starting(monitor.Name, monitor.Assurance);
        monitor.Start();
        return Task.CompletedTask;
    }

    public override async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await monitor.DisposeAsync().ConfigureAwait(false);
        logger.Stopped(monitor.Name);
    }

    // The monitor raises one change at a time, so _last needs no lock.
    private void OnChanged(object? sender, QuorumSnapshot snapshot)
    {
        QuorumSnapshot? last = _last;
        _last = snapshot;
        if (snapshot.State != last?.State
            || snapshot.UnknownReason != last.UnknownReason
            || IsIncomplete(snapshot) != IsIncomplete(last)
            || !Failures.AreSame(snapshot.Error, last.Error))
        {
            LogState(snapshot, last);
        }
        else if (snapshot.RingName is { } ring && !string.Equals(ring, last.RingName, StringComparison.Ordinal))
        {
            logger.MembershipChanged(ring, snapshot.Members, snapshot.Joined, snapshot.Left);
        }
    }

    // corosync has reported the loss of quorum, but not the new ring. The snapshot still has the ring and the members
    // from before the loss.
    private static bool IsIncomplete(QuorumSnapshot snapshot) =>
        snapshot is { State: QuorumState.Inquorate, IsChanging: true };

    private void LogState(QuorumSnapshot snapshot, QuorumSnapshot? last)
    {
        switch (snapshot.State)
        {
            case QuorumState.Quorate when last?.State != QuorumState.Quorate:
                logger.Quorate(snapshot.RingName!, snapshot.Members);
                break;
            case QuorumState.Inquorate when IsIncomplete(snapshot):
                if (last?.State != QuorumState.Inquorate)
                {
                    logger.InquorateSoFar();
                }

                break;
            case QuorumState.Inquorate when last?.State != QuorumState.Inquorate || IsIncomplete(last):
                logger.Inquorate(snapshot.RingName!, snapshot.Members, snapshot.Left);
                break;
            case QuorumState.Unknown when snapshot.UnknownReason is QuorumUnknownReason.Stopped
                or QuorumUnknownReason.Starting
                || snapshot is { UnknownReason: QuorumUnknownReason.Disconnected, Error: null }:
                // The monitor is stopping, or its first attempt to reach corosync has not ended yet.
                break;
            case QuorumState.Unknown when snapshot.Error is null && last?.State == QuorumState.Unknown:
                logger.StillUnknown(snapshot.UnknownReason);
                break;
            case QuorumState.Unknown:
                logger.Unknown(snapshot.UnknownReason, snapshot.Error?.Message ?? "no error");
                break;
            default:
                break;
        }
    }
}
