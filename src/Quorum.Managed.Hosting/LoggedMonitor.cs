namespace Quorum.Managed.Hosting;

// Starts a monitor, and logs its start and its changes.
internal sealed class LoggedMonitor(QuorumMonitor monitor, SafeLogger logger)
{
    private readonly Lock _lock = new();
    private bool _hasStarted;
    private bool _hasLoggedGrace;
    private QuorumSnapshot? _last;

    // Both the host and a call that waits for quorum start the monitor, and either can be the first.
    public void Start()
    {
        lock (_lock)
        {
            if (!_hasStarted)
            {
                _hasStarted = true;
                monitor.Changed += OnChanged;
                monitor.ReportDefaultGrace = LogGrace;
                logger.Starting(monitor.Name, monitor.Assurance);
            }
        }

        monitor.Start();
    }

    private void LogGrace(TimeSpan grace)
    {
        if (!Interlocked.Exchange(ref _hasLoggedGrace, true))
        {
            logger.WorkIsStrict(monitor.Name, Durations.FormatExact(grace));
        }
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

    // A pause stays the error through the reasons that follow it, and is worth one warning.
    private static bool HasNewError(QuorumSnapshot snapshot, QuorumSnapshot last) =>
        snapshot.Error is ProcessPausedException ? snapshot.Error != last.Error : snapshot.Error is not null;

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
            case QuorumState.Unknown when last?.State == QuorumState.Unknown && !HasNewError(snapshot, last):
                logger.StillUnknown(snapshot.UnknownReason);
                break;
            case QuorumState.Unknown:
                string why = snapshot.Error?.Message
                    ?? QuorumStateNames.Explain(snapshot.UnknownReason, monitor.Assurance == QuorumAssurance.Leased);
                logger.Unknown(snapshot.UnknownReason, why);
                break;
            default:
                break;
        }
    }
}
