namespace Quorum.Managed.Simulation.Tests;

// The promises of processes in a cluster with Pacemaker: docs/pacemaker.md.
internal sealed partial class Checker
{
    // Of exec and of a host, if a candidate with the default source starts beside Pacemaker.
    private const int RefusedCode = 64;

    // An election looks for Pacemaker this often.
    private static readonly TimeSpan TimeToNotice = TimeSpan.FromSeconds(5);

    public static void Claims(CpgSession session)
    {
        UserProcess process = session.Client.Process;
        Require(
            session.MayClaim || process.AlwaysElects,
            $"{process} claims the lead without a look for Pacemaker");
        Require(
            Now >= process.WellSince || Now - process.StarvedSince < TimeSpan.FromSeconds(2.5)
                || process.RenewsSince > process.StarvedSince,
            $"{process} claims the lead, although its pool has long had no thread for the work");
        Require(!session.HasSeenLeader, $"{process} claims the lead beside a leader that Pacemaker has chosen");
        (session.MayClaim, session.HasClaimed, session.Client.HasClaimed) = (false, true, true);
    }

    // Since then the process could read all that its daemon says on its open connections. Null if it cannot now.
    private static Moment? HeardSince(UserProcess process) => process.Node.Daemon is { IsSteady: true } daemon
        ? Moment.Later(Moment.Later(daemon.ServesSince, daemon.TroubledUntil), process.RenewsSince)
        : null;

    // Since then it could also connect.
    private static Moment? ServedSince(UserProcess process) =>
        HeardSince(process) is { } heard ? Moment.Later(heard, process.WellSince) : null;

    // Only such a candidate may fail. One that has joined the election waits until Pacemaker has gone.
    private static bool StartsBesidePacemaker(UserProcess process) =>
        process is { ElectionOptions.Source: LeaderSource.Automatic, ElectionClient.Joins: 0 }
        && process.World.Pacemaker.HasStarted;

    private static void CheckCandidate(Client client) => Require(
        client.Process.AlwaysElects || (client.HasFoundNoPacemaker && !client.Process.FollowsPacemaker),
        $"{client.Process} elects a leader where Pacemaker decides");

    // When a term must end because of Pacemaker; null if nothing says that it must.
    private static Moment? PacemakerEnds(UserProcess process, LeaderSource source, ulong token)
    {
        if (HeardSince(process) is not { } served || process.Node.Daemon is not { } daemon)
        {
            return null;
        }

        if (source == LeaderSource.Pacemaker)
        {
            return Pacemaker.Names(daemon, token) ? null : Moment.Later(daemon.KeySetAt, served);
        }

        return !process.AlwaysElects
            && process.World.Pacemaker.RunsSince(daemon) is { } since
                ? Moment.Later(since, served) + WithDrift(TimeToNotice) + Slack
                : null;
    }

    // The resource agent waits only for work whose process is in the group, also after a restart of corosync.
    private static void CheckPresence(Stint stint) => Require(
        stint is not { Source: LeaderSource.Pacemaker, EndedAt: null }
            || !(Now - ServedSince(stint.Process) > TimeSpan.FromSeconds(1))
            || stint.Process.Node.Daemon!.TroubledUntil > Now - LongestPause
            || stint.Process.Sessions.Exists(static session =>
                session is CpgSession { HasEnded: false } group && (group.IsJoining || group.Group == Pacemaker.Key)),
        $"{stint} runs, and Pacemaker's agent cannot see it");
}
