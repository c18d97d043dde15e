namespace Quorum.Managed;

// Finds out why a member's term has ended, or why none begins. It decides nothing, and relies on the member's lock.
internal sealed class ElectionExplainer(
    string name, ElectionLease lease, ElectionRule rule, LeaseDurations durations, TimeProvider time)
{
    // If the rule has not looked at the time for longer, this process has stalled.
    private static readonly TimeSpan LongestStep = ElectionMember.SendTimeout * 1.5;

    private Moment _steppedAt = time.Now();
    private Moment? _resumedAt;
    private (string? Reason, bool IsOrdinary) _wait;
    private string? _warning;

    // After a stall, the next step can come before anybody asks why the term is ending.
    private bool HasJustStalled => time.Now() - _steppedAt > LongestStep || time.Now() - _resumedAt < LongestStep;

    // Why the time of a term has run out, or is about to.
    public string WhyNotRenewed(bool isConnected) =>
        !isConnected ? ElectionReasons.Disconnected
        : lease.IsInquorate ? ElectionReasons.NotQuorate
        : lease.Problem is { } problem ? "this node has no lease. " + problem.Message.TrimEnd('.')
        : HasJustStalled ? ElectionReasons.Stalled
        : ElectionReasons.NotRenewed(durations, lease.NeededDuration);

    public void Stepped(Moment now, bool isCandidate)
    {
        _resumedAt = now - _steppedAt > LongestStep ? now : _resumedAt;
        _steppedAt = now;
        _wait = !isCandidate ? default
            : lease.IsInquorate ? (ElectionReasons.NotQuorate, false)
            : rule.WhyWaiting(lease.Current, lease.Facts?.ProvedAt, now);
        _warning ??= durations.TakeWarning(name, lease.NeededDuration);
    }

    // Reports the last step. Called without the lock, because a logger can block. reports: null before a candidacy.
    public void Report(IElectionReports? reports, QuorumException? obstacle)
    {
        reports?.Fails(obstacle ?? lease.Problem);
        reports?.Waits(_wait.Reason, _wait.IsOrdinary);
        if (reports is not null && _warning is { } warning)
        {
            _warning = null;
            reports.Warns(warning);
        }
    }
}
