namespace Quorum.Managed.Gateway;

// What Pacemaker means for the status: whether its answer is missed, and whether it may have chosen a leader.
// Thread-safe.
internal sealed class PacemakerRole(PacemakerPoller pacemaker, ClusterPoller poller, Leaders leaders)
{
    private volatile bool _hasRun;

    // An installed crm_mon proves nothing, because the package may be unused.
    public bool IsInUse => _hasRun || pacemaker.Latest is { Answer.Outcome: not PacemakerOutcome.NotRunning };

    // The gateway hears of Pacemaker's choice only from a process on the chosen node. There may be none, or that node
    // may be lost and not fenced yet. A resource need not have its election's name, so the two are only counted.
    public bool MayHaveUnheardLeader => IsInUse
        && (pacemaker.ViewOf(poller.Latest.View) is not { IsStarting: false, ListsServices: true } view
            || view.Services.Count(IsPlacedLeader)
                > leaders.Elections.Count(static election => election.Leader?.Source == LeaderSource.Pacemaker));

    // Call it regularly, so that a Pacemaker that has stopped is still missed.
    public void Learn()
    {
        if (pacemaker.Latest?.Answer is { View: not null } or { WasReached: true })
        {
            _hasRun = true;
        }
    }

    // Pacemaker 2.1 dropped one of the two colons.
    private static bool IsPlacedLeader(PacemakerService service) =>
        service.Agent is "ocf:quorum:leader" or "ocf::quorum:leader" && !service.IsStopped;
}
