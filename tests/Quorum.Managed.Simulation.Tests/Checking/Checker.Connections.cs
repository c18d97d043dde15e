namespace Quorum.Managed.Simulation.Tests;

// The promises about the connections beside that to quorum: each is kept while it works, is made again soon after its
// end, and is not asked for often where corosync logs each attempt.
internal sealed partial class Checker
{
    // An election pauses for a second after the end of a connection.
    private static readonly TimeSpan ElectionPause = TimeSpan.FromSeconds(1);

    // The longest pause is 5 s, and is shortened at random by up to a half.
    public void Denied(Client client, Service service, Moment askedAt)
    {
        UserProcess process = client.Process;

        // The monitor of an election and the follower of names have pauses of their own. A monitor of model V0 also
        // connects to ask for model V1.
        bool isAlone = client.IsElection
            ? !client.HasHadMonitor && !HasManyMonitors
            : client == process.MonitorClient && service switch
            {
                Service.Cmap => !process.MonitorOptions!.IncludeNames,
                Service.Quorum => !client.IsConnected,
                _ => true,
            };
        Moment? last =
            client.IsElection && client.Denials.Count > 0 ? client.Denials.Values.MaxBy(static at => at.Ticks)
            : client.Denials.TryGetValue(service, out Moment before) ? before
            : null;

        // A monitor counts cmap's pause from its attempt, which a stalled daemon denies only much later.
        // The process can also have stood still between reading the clock and making that attempt.
        bool countsFromAttempt = service == Service.Cmap && !client.IsElection;
        Moment attempt = countsFromAttempt ? askedAt : Now;
        bool wasHeldUp = countsFromAttempt && last >= process.StoodStillAt && last < process.StoodStillAt + Slack;
        Require(
            !isAlone || wasHeldUp || !(attempt - last < LastPause * 0.45) || client.Tracker?.TrackedAt > last,
            $"{process} asks for {service} again, {attempt - last} after an attempt that corosync has denied");
        client.Denials[service] = attempt;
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

    // A reading of cmap gets a quarter of MaxStaleness, which begins a little before its request is sent.
    public static void GivesUp(Session session, Moment askedAt)
    {
        (Client client, UserProcess process) = (session.Client, session.Client.Process);
        Require(
            session is not CmapSession { Purpose: null } || client != process.MonitorClient || !client.IsConnected
                || process.StoppingSince is not null || session.MadeAt < client.Tracker!.TrackedAt
                || session.MadeAt > askedAt - Slack || Now - askedAt > process.MonitorOptions!.MaxStaleness / 7
                || process.WellSince > askedAt - Slack,
            $"{process} gives up a reading of cmap after {Now - askedAt}");
    }

    // corosync keeps all messages while it cannot form a ring.
    public static void SendsForLease(CpgSession session) => Require(
        session.Unanswered < 16,
        $"{session.Client.Process} keeps sending for its lease, although no message comes back");

    public static void Sends(CpgSession session, byte[] message)
    {
        UserProcess process = session.Client.Process;

        // corosync before 3.1.6 can damage messages. Neither half of one may pass for that of another.
        Require(
            !session.IsOfLease || session.LastMessage is not { } last
            || !last.Chunk(sizeof(long)).Zip(message.Chunk(sizeof(long)), Enumerable.SequenceEqual).Contains(true),
            $"{process} repeats a part of a message for its lease");
        Require(
            session.Group != UserProcess.Board || session.Client.HasClaimed
            || !message.AsSpan().StartsWith("source="u8)
            || process.World.Setup.PacemakerStart is not null,
            $"{process} has never led, and sends a notice");
    }

    // The others wait for a leader that merely closes its connection.
    public void ClosesWithoutLeave(CpgSession session)
    {
        UserProcess process = session.Client.Process;
        Require(
            !session.WasGivenUp || process.IsDead || !process.Jobs.Exists(job =>
                job.Last is { EndedAt: not null } last && last.Group == session && last.PromisedUntil > Now
                && IsCalmSince(process, last.BeganAt)),
            $"{process} gives up the lead without leaving the candidates");
    }

    private void CheckBroken(UserProcess process)
    {
        if (world.HasHadBursts || process.StoppingSince is not null
            || process.Node.Daemon is not { IsSteady: true } daemon)
        {
            return;
        }

        foreach ((Purpose purpose, Session broken) in process.Broken)
        {
            Moment ended = broken.EndedAt!.Value;
            Moment quiet = Moment.Later(QuietSince(process.MonitorClient), ended);
            bool isAlone = broken.Daemon == daemon && daemon.TroubledUntil <= ended && quiet - ended < Slack;
            bool isNeeded = purpose == Purpose.Board || world.Setup.PacemakerStart is null;

            // An election's monitor ends with the candidacy, and so needs no lease during the election's pause.
            isNeeded &= purpose != Purpose.Lease || process.MonitorOptions?.Assurance == QuorumAssurance.Leased
                || process.Kept.GetValueOrDefault(Purpose.Candidacy) is not { } candidacy
                || (!candidacy.HasEnded && Now - candidacy.MadeAt > ElectionPause);

            // While corosync does not run, an election tries four times a second.
            TimeSpan? limit = purpose is Purpose.Board or Purpose.Candidacy
                ? daemon.TroubledUntil <= ended && process is not ExecProcess ? ElectionPause * 2 : null
                : isAlone && broken.HasWorked && process.MonitorClient.IsConnected ? FirstPause : null;
            Require(
                !isNeeded || !(Now - quiet > limit + (Slack * 2)),
                $"{process} has lost its connection for {purpose} {Now - ended} ago, and has no new one");
        }
    }

    // A process takes back its notice when its term ends, and forgets those of others when it loses the board.
    private void CheckBoard(UserProcess process)
    {
        if (process is not { StoppingSince: null, Jobs.Count: > 0 }
            || process.Kept.GetValueOrDefault(Purpose.Board) is not CpgSession board)
        {
            return;
        }

        // It first waits for a notice of its own that is to be sent again.
        Require(
            board.EndedAt is not { } ended || process.RaisedLeader is null
                || Now < Moment.Later(process.WellSince, ended) + ElectionPause + Slack
                || process.Sessions.Exists(one => one is CpgSession && one.MadeAt > ended),
            $"{process} has lost its board, and still names a leader");
        Require(
            process.Jobs.FindAll(static job => job.Leads) is not [{ Last.EndedAt: { } idle }] || board.HasEnded
                || Now - idle < Slack || board.SentAt > idle || !IsCalmSince(process, idle)
                || !board.LastMessage.AsSpan().StartsWith("source=Election"u8),
            $"{process} does not lead, and has not taken back its notice");
    }

    // docs/leader.md: the leader pauses, and then leads again. So it stays a candidate after a long term that only its
    // time has ended. A process without a call is none.
    private void CheckCandidacy(UserProcess process)
    {
        Job[] jobs = [.. process.Jobs.Where(static job => job.Leads)];
        if (jobs is [{ Restarts: true, Last: { Group: { } group, EndedAt: { } ended } last }]
            && last is { Ending: Ending.Told, ResignedAt: null, HasCallEnded: false, Job.IsCancelling: false }
            && last.ToldAt - last.BeganAt > TimeSpan.FromSeconds(10.5)
            && process.WellSince < last.ToldAt - ElectionPause
            && process.Node.FalteredUntil < last.ToldAt && process.Node.Daemon is { IsSynchronising: false }
            && process.StoppingSince is null && Cluster.AreTokensOfClock && world.Setup.PacemakerStart is null)
        {
            Require(
                !group.WasGivenUp || group.EndedAt < ended || group.EndedAt > ended + (ElectionPause * 1.5),
                $"{process} leaves the candidates after a long term that it has not given up");
        }

        Require(
            jobs is not [{ Last: { Group: CpgSession { Group: not null, HasEnded: false }, EndedAt: { } at } done }]
                || (done.ResignedAt is null && done.Ending != Ending.ClearlyFinished)
                || !(done.PromisedUntil > at + Slack) || Now < at + Slack || !IsCalmSince(process, done.BeganAt),
            $"{process} has given up the lead, and stays first in line");
        Require(
            process is not PlainProcess || process.ElectionClient.Candidate is not { HasEnded: false }
                || !Array.TrueForAll(jobs, job => job.Call is null && job.Running is null
                    && Moment.Later(job.Last?.EndedAt, job.CallEndedAt) is var idle && IsCalmSince(process, idle)
                    && Now > idle + ElectionPause + (Slack * 2)),
            $"{process} has no call under way, and is still among the candidates");
    }
}
