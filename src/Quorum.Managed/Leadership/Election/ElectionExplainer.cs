namespace Quorum.Managed;

// Finds out why a member's term has ended, or why none begins. It decides nothing, and relies on the member's lock.
internal sealed class ElectionExplainer(
    string name, ElectionLease lease, ElectionRule rule, LeaseDurations durations, TimeProvider time)
{
    private (string? Reason, bool IsOrdinary) _wait;
    private string? _warning;

    // Describes a pause of this process that has just ended its term, or has left the work too little of it; null if
    // there was none. The work's grace is not known here, and is taken as half of MinRemaining.
    public string? Pause => FindPause(MinRemaining / 2);

    private TimeSpan MinRemaining => ElectionRule.MinRemaining(lease.MinRemaining);

    // Why the time of a term has run out, or is about to.
    public string WhyNotRenewed(bool isConnected) =>
        !isConnected ? ElectionReasons.Disconnected
        : lease.IsInquorate ? ElectionReasons.NotQuorate
        : lease.Problem is { } problem ? "this node has no lease. " + problem.Message.TrimEnd('.')
        : FindPause(MinRemaining) ?? NotRenewed();

    public void Stepped(Moment now, bool isCandidate)
    {
        _wait = !isCandidate ? default
            : lease.IsInquorate ? (ElectionReasons.NotQuorate, false)
            : rule.WhyWaiting(lease.Current, lease.Facts?.ProvedAt, now);
        _warning ??= durations.TakeWarning(name, lease.NeededDuration);
    }

    // Reports the last step. Called without the lock, because a logger can block. reports: null without a candidacy.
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

    private string? FindPause(TimeSpan shortest) => PauseWatch.Of(time)?.Find(shortest)?.ToString();

    // Says that messages did not get through, and adds a pause that was shorter than MinRemaining. A healthy term
    // outlasts such a pause, so the pause must not hide that messages may be lost too.
    private string NotRenewed() =>
        ElectionReasons.NotRenewed(durations, lease.NeededDuration) + (Pause is { } pause ? $". Also, {pause}" : "");
}
