using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises that something happens, and in what time: a yes comes, work starts again, somebody leads, and a process
// that is stopped ends.
internal sealed partial class Checker
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    // A monitor that has nothing to wait for asks at once, and reads the record of stalls 0.1 s later.
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(250);

    // For work to start, with its SettleTime or the pause of its program, and for a process to learn who leads.
    private static readonly TimeSpan TimeToFollow = TimeSpan.FromSeconds(2);

    // A service that has failed is asked again after up to 5 s.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5.5);

    // A message that a new ring has overtaken does not renew a term, and the next one is sent a second later.
    private static readonly TimeSpan NextHeartbeat = TimeSpan.FromSeconds(1.3);

    private Moment _changedAt;
    private (Node? Leaving, Moment Until, HashSet<UserProcess> Excused)? _noPause;
    private (Moment ConnectedBy, Moment Until)? _noWait;
    private (UserProcess From, Moment By, string After)? _takeover;

    // Whether the last look found nothing missing.
    public bool IsWell { get; private set; }

    // A program starts or ends, or its work does, now or in this time.
    public void NoteChange(TimeSpan time = default) =>
        (_changedAt, IsWell) = (Moment.Later(_changedAt, Now + time), false);

    public void ExpectTakeover(UserProcess from, TimeSpan within, string after) =>
        _takeover = (from, Now + within, after);

    // docs/guarantees.md: "A clean shutdown causes none."
    public void ExpectNoPause(Node? leaving, TimeSpan time) => _noPause = (leaving, Now + time, []);

    // docs/guarantees.md: when a node dies, the others pause only until the new ring. Its return costs no time.
    public void ExpectNoWait(TimeSpan time) => _noWait = (Now, Now + time);

    // Pacemaker's key names this node, and no process leads there.
    public void ExpectNamed(Node node) => world.Processes.ForEach(process => Require(
        !world.Processes.Exists(one => one.Node == node && one.Kept.GetValueOrDefault(Purpose.Board)?.HasEnded == false)
            || process.Kept.GetValueOrDefault(Purpose.Board) is not { HasEnded: false }
            || (process.RaisedLeader is { Source: LeaderSource.Pacemaker, Value: null } named
                && named.NodeId.Value == node.Id),
        $"{process} does not hear that Pacemaker has named {node}"));

    // Something has kept this node from leading for a while. Of two processes there, each can take the other for it.
    public void ExpectObstacle(Node node) => world.Processes.ForEach(process => Require(
        process.Node != node || process.Error is not null || process is ExecProcess
            || world.Processes.Exists(other => other != process && other.Node == node)
            || !process.Jobs.TrueForAll(static job => job is { Restarts: true, Running: null }),
        $"{process} does not say why it does not lead"));

    // The last leader goes first, if it is still a candidate.
    public void ExpectSameLeader(UserProcess? leader) => Require(
        leader is not { IsDead: false, Jobs: [_, ..] } || leader.Jobs.Exists(static job => !job.Restarts)
            || Leader is null || Leader == leader,
        $"the lead has moved from {leader} to {Leader}, because another node has died");

    // Runs several times a second.
    public void Watch()
    {
        NoteLapses();
        NoteListsOfTwo();
        Moment quietSince = Moment.Later(_changedAt, Cluster.DisturbedUntil);
        foreach (UserProcess process in world.Processes)
        {
            quietSince = Moment.Later(quietSince, process.WellSince);
            if (process.WellSince > Now && process.Node.Daemon?.CmapRefusedUntil > Now)
            {
                // It may not have read the refusal yet.
                process.Node.Daemon.NoteRefusal(process.WellSince);
            }

            CheckCosts(process);
            CheckParts(process);
            CheckGroupError(process);
            CheckJoinError(process);
            CheckBoard(process);
            CheckQuiet(process.MonitorClient);
            CheckPace(process.MonitorClient);
            CheckPace(process.ElectionClient);
        }

        (string? Text, UserProcess? Of) missing =
            Now > quietSince ? WhatIsMissing(quietSince) : ("a fault lasts", null);
        Require(
            missing.Text is null || Now - quietSince < world.Setup.TimeToRecover,
            $"{Now - quietSince} after the last change, {missing.Of}{missing.Text}");
        IsWell = missing.Text is null && Array.TrueForAll(Cluster.Nodes, static node => node.Daemon?.IsSteady != false);
        Require(
            !(_takeover?.By < Now), $"no other process leads within the manual's time after {_takeover?.After}");
        Scheduler.After(Interval, Watch);
    }

    // Since then this client's daemon has answered in one ring, whose token has gone round, and its process has run.
    private Moment QuietSince(Client client) => QuietSince(client, client.Process.WellSince);

    private Moment QuietSince(Client client, Moment runs) => client.Process.Node.Daemon is { HasSettled: true } daemon
        ? Moment.Later(
            Moment.Later(Cluster.DisturbedUntil, daemon.Totem.Ring.LastGapAt(daemon.Node.Timing)),
            Moment.Later(runs, client.Process.ConnectedAt))
        : Now;

    // Since then the process could keep its yeses and its terms. It needs its thread pool only to connect.
    private static Moment KeepsSince(UserProcess process) =>
        process.ConnectedAt > process.StarvedSince - Slack || process.Kept.Values.Any(static one =>
            one is CpgSession { Purpose: Purpose.Lease } group && (group.HasEnded || group.IsJoining))
            ? process.WellSince
            : process.RenewsSince;

    // Whether nothing has happened that could end a yes or a term. A lease needs one interval to be renewed.
    private bool IsCalm(Client client)
    {
        TimeSpan renewal = (world.Setup.Longest.Retransmit * 1.5) + TimeSpan.FromSeconds(0.6);
        renewal = client.IsElection && renewal < NextHeartbeat ? NextHeartbeat : renewal;
        return Now - QuietSince(client, KeepsSince(client.Process)) > renewal
            && Now - client.Process.Node.Daemon!.TroubledUntil > LongestPause
            && (client.Published is null || Now - client.Steady?.Since > renewal);
    }

    private bool MayPause(Client client) => client != _keepsTerm && !IsCalm(client)
        && (_noPause is not var (leaving, until, excused) || until <= Now || leaving == client.Process.Node
            || excused.Contains(client.Process));

    // docs/timing.md: "The first lease comes about 3 s after connecting, later if nodes are missing".
    private void CheckPace(Client client)
    {
        if (client is not { Published: var (options, snapshot), IsConnected: true }
            || snapshot is { IsQuorate: true, IsChanging: false }
            || client.Process.Node.Daemon is not { HasSettled: true } daemon || TrueState(daemon) != QuorumState.Quorate
            || !daemon.Node.Configuration.IsExclusive(daemon.Totem.Ring.Members)
            || (snapshot.UnknownReason == QuorumUnknownReason.NotExclusive && KeepsOlderList(client))
            || (options.Assurance == QuorumAssurance.Leased && !Cluster.Configuration.AllowsLeases))
        {
            return;
        }

        Moment since = Moment.Later(QuietSince(client), daemon.TroubledUntil + LongestPause);
        since = options.Assurance == QuorumAssurance.Live ? Moment.Later(TokenAfterClearingBy(daemon), since) : since;
        Timing longest = world.Setup.Longest;
        bool isWhole = MissesNobody(client, daemon.Totem.Ring) && client.FirstRing == (daemon.Totem.Ring, false);
        TimeSpan limit = options.Assurance switch
        {
            QuorumAssurance.Leased when _noWait?.Until > Now && client.Process.ConnectedAt < _noWait.Value.ConnectedBy
                && options.Connection.Model == QuorumModel.V1 && !Cluster.Configuration.IsOld =>
                client.IsElection ? longest.ElectionWait - world.Setup.Shortest.Consensus : TimeSpan.Zero,
            QuorumAssurance.Leased => TimeSpan.FromSeconds(2)
                + (isWhole ? TimeSpan.FromSeconds(2) : client.IsElection ? longest.ElectionWait : longest.Consensus),
            _ when options.RecoverySettleTime is { } settle =>
                (MayHaveHadGap(client.Process) ? settle : TimeSpan.Zero) + TimeSpan.FromSeconds(0.5),
            QuorumAssurance.Live when TimeToJudge(client, daemon, since) is { } time => time,
            QuorumAssurance.Live when daemon.HasStalled || Cluster.Configuration.IsOld
                || client.Process.Machine.Suspended > TimeSpan.Zero =>
                longest.Exclusion + longest.Hold + TimeSpan.FromSeconds(1.5),
            _ => Glance,
        };

        // docs/troubleshooting.md: "Error says how long it stalled".
        Require(
            snapshot is not { UnknownReason: QuorumUnknownReason.Settling, Error: null }
                || options is not { Assurance: QuorumAssurance.Live, RecoverySettleTime: null }
                || Now - since < TimeSpan.FromSeconds(1),
            $"{client.Process} does not say why it doubts corosync's yes");

        Require(
            Now - since < TimeSpan.FromSeconds(0.7) || snapshot.IsQuorate
                || (snapshot.State == QuorumState.Unknown && snapshot.RingSequence == daemon.Totem.Ring.Sequence),
            $"{client.Process} is {snapshot}, although {daemon.Totem.Ring} is quorate and quiet");

        // Long timeouts can hide for seconds that the token has stopped.
        Moment until = options.Assurance == QuorumAssurance.Leased ? daemon.Totem.Ring.WholeAt : Now;
        Require(
            until - since
                < WithDrift(limit) + TimeSpan.FromSeconds(limit == Glance && !MayHaveHadGap(client.Process) ? 0 : 0.7),
            $"{client.Process} is {snapshot}, although it has been connected to a quiet ring for {Now - since}");
    }

    private (string? Text, UserProcess? Of) WhatIsMissing(Moment quietSince)
    {
        (string? Text, UserProcess? Of) missing = default;
        foreach (UserProcess process in world.Processes)
        {
            if (process.StoppingSince is not null || !process.HasStarted)
            {
                return (" has not ended, or not started", process);
            }

            // Until its daemon has settled, the library owes nothing. Other sides of a cut do not wait for that.
            if (process.Node.Daemon is not { HasSettled: false })
            {
                string? text = WhatIsMissing(process, quietSince);
                missing = missing.Text is null ? (text, process) : missing;
                Require(
                    text is null || world.HasHadBursts
                        || !(process.Node.Daemon?.Totem.Ring.WholeAt - ReadySince(process, quietSince) > TimeToFollow),
                    $"{process} has had all that it needs for {TimeToFollow}, and{text}");
            }
            else
            {
                process.UnsettledAt = Now;
            }
        }

        _changedAt = Moment.Later(missing.Text is null ? null : missing.Of!.UnsettledAt, _changedAt);
        return missing;
    }

    // Since then its monitors have had their yes, the cluster has had its leader, and no pause after an error has run.
    private Moment ReadySince(UserProcess process, Moment quietSince)
    {
        if (process.Node.Daemon is not { } daemon
            || (process is ExecProcess exec && exec.AwakeSince > exec.Ended?.At)
            || (world.Pacemaker.HasStarted && _lastTerm?.Source == LeaderSource.Election)
            || (process.Monitor is not null && process.MonitorClient.Steady is null)
            || (Leader is { } leader && leader.Node.Daemon?.Totem.Ring != daemon.Totem.Ring
                && (leader.LeaseDuration > TimeSpan.Zero || world.Setup.Raised.Has(leader.Node.Id)))
            || (process.Election is not null && Leader is null
                && (_commands.Count > 0 || !world.Pacemaker.IsServedBy(process))))
        {
            return Now;
        }

        // A request for votes or names can time out while the process or the daemon stands still.
        bool follows = process.MonitorOptions is { IncludeVotes: true } or { IncludeNames: true };
        Moment failed = Moment.Later(follows ? ServedSince(process) : null, daemon.TroubledUntil);
        failed = Moment.Later(Leader?.Node.Daemon?.TroubledUntil, failed);
        Moment pausesEnd = Moment.Later(daemon.StartedAt, failed) + LongestPause;
        Moment yes = Moment.Later(process.MonitorClient.Steady?.Since, _leaderBeganAt);
        Moment quiet = Moment.Later(quietSince, QuietSince(process.MonitorClient));

        // A Pacemaker that was missing is looked for again after some seconds.
        bool looksAgain = (process.Error ?? process.ReadError) is not null && world.Setup.PacemakerStart is not null;
        quiet += looksAgain ? TimeToNotice + LongestTerm : TimeSpan.Zero;
        return Moment.Later(Moment.Later(pausesEnd, yes), quiet);
    }

    private string? WhatIsMissing(UserProcess process, Moment quietSince)
    {
        Daemon? daemon = process.Node.Daemon;
        bool mayAct = daemon is not null && TrueState(daemon) == QuorumState.Quorate
            && daemon.Node.Configuration.IsExclusive(daemon.Totem.Ring.Members);
        if ((WhatIsWrong(process, daemon) ?? (daemon is null ? null : WhatIsMisnamed(process, daemon))) is { } wrong)
        {
            return wrong;
        }

        if (mayAct && process.LacksWork
            && (Cluster.Configuration.AllowsLeases || process.MonitorOptions!.Assurance != QuorumAssurance.Leased))
        {
            return " does not work";
        }

        if (process.Election is null)
        {
            return null;
        }

        if (!world.Setup.CanHaveLeader || !mayAct)
        {
            bool hasReason = daemon is null || !world.Setup.CanHaveLeader;

            // After a clean shutdown a term lasts as long as its lease, with or without quorum.
            bool hasLeader = daemon is not null && Leader?.Node.Daemon?.Totem.Ring == daemon.Totem.Ring;
            return process.RaisedLeader is not null && world.Setup.PacemakerStart is null && !hasLeader
                    ? " names a former leader"
                : hasReason && process.Error is null ? " does not say why nobody leads"
                : null;
        }

        if (world.Pacemaker.LacksFollower)
        {
            return process is { FollowsPacemaker: false, Jobs: [_, ..] } && !Says(process.Error, "Source to Pacemaker")
                ? " does not ask for a source"
                : null;
        }

        // Until Pacemaker starts, only a candidate that does not follow it can lead.
        if (Leader is null && world.Setup.PacemakerStart is not null && !world.Pacemaker.HasStarted
            && !world.Processes.Exists(other => other is { FollowsPacemaker: false, Jobs: [_, ..] }
                && other.Node.Daemon?.Totem.Ring == daemon!.Totem.Ring))
        {
            return process.Jobs is [_, ..] && !Says(process.Error, "Start Pacemaker")
                ? " does not say that Pacemaker is missing"
                : null;
        }

        if (Leader is not { } leader)
        {
            Client client = process.ElectionClient;
            TimeSpan limit = TimeToElect(client, daemon!.Totem.Ring);
            Require(
                world.Setup.PacemakerStart is not null || client.Steady is not (_, var leasedSince)
                    || client.Candidate is not { Group: not null } candidate || Now - leasedSince < limit
                    || Now - candidate.JoinAskedAt < limit
                    || world.Processes.Exists(static one => one.ResignedAt > Now - Slack)
                    || daemon.Totem.Ring.WholeAt - Moment.Later(quietSince, QuietSince(client)) < limit,
                $"{process} has had a lease for {Now - client.Steady?.Since}, and nobody leads");
            return " finds no leader";
        }

        if (leader == process && process.Jobs.Exists(static job => job is { Leads: true, Running: null }))
        {
            return " leads, and one of its calls does not work";
        }

        return process.RaisedLeader is not { } known || known.NodeId.Value != leader.Node.Id
                || known.IsThisNode != (leader.Node == process.Node) || known.Value != leader.ElectionOptions!.Value
                || known.Source != _lastTerm?.Source || !HasRightName(known, process.Node)
            ? " does not know who leads"
            : _lastTerm is (_, var token, LeaderSource.Election)
                && Math.Max(process.ElectionClient.TokenHeard, process.TokenInFile) > token
                ? " knows a higher token than the leader's"
            : known.Election != process.Election.Name ? " names another election"
            : known.Source == LeaderSource.Pacemaker && !process.FollowsPacemaker
                && Says(process.Error, "Source to Pacemaker") ? null
            : process.FollowsPacemaker && !world.Pacemaker.HasStarted && Says(process.Error, "Start Pacemaker") ? null
            : (process.Error ?? process.ReadError) is { } error ? $" has an old error: {error.Message}"
            : null;
    }

    // A node that has refused or missed a reload can have a list without the leader.
    private static bool HasRightName(LeaderInfo leader, Node observer)
    {
        string name = Configuration.NameOf((int)leader.NodeId.Value);
        return leader.NodeName == name
            || (leader.NodeName is null && !observer.Daemon!.Keys.ContainsValue(CmapValue.Of(name)));
    }
}
