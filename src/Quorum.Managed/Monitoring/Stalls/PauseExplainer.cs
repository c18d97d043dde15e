namespace Quorum.Managed;

// Names a pause of this process as the Error of a snapshot, from the loss that the pause has caused until the monitor
// has recovered. It decides nothing, does no I/O and has no lock. QuorumEvaluator owns it.
// pauses: null if no pause is to be named.
internal sealed class PauseExplainer(QuorumMonitorOptions options, NodeLease? lease, PauseWatch? pauses)
{
    private ProcessPausedException? _pause;

    // Returns the Error of the snapshot that follows last. error: what has failed, if anything has. That comes first.
    public Exception? Explain(QuorumSnapshot last, QuorumUnknownReason reason, Exception? error)
    {
        if (reason is not (QuorumUnknownReason.Stale or QuorumUnknownReason.Settling
            or QuorumUnknownReason.LeaseExpired))
        {
            _pause = null;
        }
        else if (last.State != QuorumState.Unknown
            || (reason == QuorumUnknownReason.Stale && last.UnknownReason != reason))
        {
            TimeSpan survives = reason == QuorumUnknownReason.LeaseExpired && lease?.MinRemaining is { } least
                ? least
                : options.MaxStaleness - options.EffectiveProbeInterval;
            _pause = pauses?.Find(survives) is { } pause ? new ProcessPausedException(pause) : null;
        }
        else if (error is not null)
        {
            // Something else keeps the state unknown now, such as a corosync that does not answer.
            _pause = null;
        }

        return error ?? _pause;
    }
}
