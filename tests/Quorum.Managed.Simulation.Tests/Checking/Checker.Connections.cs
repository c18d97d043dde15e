namespace Quorum.Managed.Simulation.Tests;

// The promises about the connections beside that to quorum: each is kept while it works, is made again soon after its
// end, and is not asked for often where corosync logs each attempt.
internal sealed partial class Checker
{
    // An election pauses for a second after the end of a connection.
    private static readonly TimeSpan ElectionPause = TimeSpan.FromSeconds(1);

    // The longest pause is 5 s, and is shortened at random by up to a half.
    public void Denied(Client client, Service service)
    {
        UserProcess process = client.Process;

        // The monitor of an election and the follower of names have pauses of their own.
        bool isAlone = client.IsElection
            ? client.Trackers == 0 && !HasManyMonitors
            : client == process.MonitorClient && (service != Service.Cmap || !process.MonitorOptions!.IncludeNames);
        Moment? last = client.IsElection && client.Denials.Count > 0 ? client.Denials.Values.MaxBy(static at => at.Ticks)
            : client.Denials.TryGetValue(service, out Moment before) ? before
            : null;
        Require(
            !isAlone || !(Now - last < LastPause * 0.45) || client.Tracker?.TrackedAt > last,
            $"{process} asks for {service} again, {Now - last} after corosync has denied it");
        client.Denials[service] = Now;
        client.IsConnecting &= service != Service.Quorum;
        client.TriedAt = service == Service.Quorum ? Now + LastPause : client.TriedAt;
    }

    // A new connection has shown what it is for.
    public void IsBack(Session session)
    {
        (UserProcess process, Purpose purpose) = (session.Client.Process, session.Purpose!.Value);
        Require(
            !process.Broken.Remove(purpose, out Session? broken) || purpose != Purpose.Board
                || WithDrift(Now - broken.EndedAt!.Value) >= ElectionPause,
            $"{process} joins its board again without a pause");
        Require(
            broken is not null || purpose == Purpose.Candidacy || !process.Kept.TryGetValue(purpose, out Session? last)
                || last.IsJammed || (purpose == Purpose.Lease && process.Election is not null)
                || MayHaveHadGap(process) || process.MonitorClient.Trackers > 1,
            $"{process} gives up its connection for {purpose} without need");
        process.Kept[purpose] = session;
    }

    // corosync keeps all messages while it cannot form a ring.
    public void SendsForLease(CpgSession session)
    {
        (int unanswered, Moment last) = session.Unanswered;
        Require(
            unanswered == 0 || Now - last > world.Setup.ShortestPairInterval * 0.9 * (1 << Math.Min(unanswered - 1, 6)),
            $"{session.Client.Process} sends a message for its lease {Now - last} after one that has not come back");
    }

    private void CheckBroken(UserProcess process)
    {
        if (world.HasHadBursts || process.StoppingSince is not null || process.Node.Daemon is not { IsSteady: true } daemon)
        {
            return;
        }

        foreach ((Purpose purpose, Session broken) in process.Broken)
        {
            Moment ended = broken.EndedAt!.Value;
            Moment quiet = Moment.Later(QuietSince(process.MonitorClient), ended);
            bool isAlone = broken.Daemon == daemon && daemon.TroubledUntil <= ended && quiet - ended < Slack;
            bool isNeeded = purpose == Purpose.Board || world.Setup.PacemakerStart is null;

            // While corosync does not run, an election tries four times a second.
            TimeSpan? limit = purpose is Purpose.Board or Purpose.Candidacy
                ? daemon.TroubledUntil <= ended && process is not ExecProcess ? ElectionPause * 2 : null
                : isAlone && broken.HasWorked && process.MonitorClient.IsConnected ? FirstPause : null;
            Require(
                !isNeeded || !(Now - quiet > limit + (Slack * 2)),
                $"{process} has lost its connection for {purpose} {Now - ended} ago, and has no new one");
        }
    }
}
