using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises about what people read: errors name their true cause, and metrics count what has happened.
internal sealed partial class Checker
{
    // An election says that it waits to be let into a group when a request would have timed out.
    private static readonly TimeSpan JoinTimeout = new CorosyncConnectionOptions().RequestTimeout;

    public static void ErrorChanged(UserProcess process, Exception? error)
    {
        Require(
            !string.Equals(error?.Message, process.Error?.Message, StringComparison.Ordinal) || process.Interrupted > 0,
            $"{process} reports the same error again");
        Require(
            !Says(error, "has not let this process into the group")
                || process.Sessions.Exists(static one =>
                    one is CpgSession && WithDrift(Now - one.MadeAt) >= JoinTimeout),
            $"{process} complains of a join that has only just begun");
        Require(
            !Says(error, "Source to Election") || process.ElectionClient.HasFoundNoPacemaker,
            $"{process} has started beside Pacemaker, and waits instead of failing");
    }

    // A program that reads an election's error finds the one of which it was told. The news takes a thread of the pool.
    private static void CheckError(UserProcess process)
    {
        Exception? told = process.Error;
        process.ReadError = process.Election!.Error is { } error and not NotLeadingException ? error : null;
        bool isShown = told is null || told != process.Error || Says(process.ReadError, told.Message);
        process.ErrorDiffersSince = isShown ? null : process.ErrorDiffersSince ?? Now;
        Require(
            process.ErrorDiffersSince is not { } since || !HadTime(process.WellSince, since, Now)
                || process.Interrupted > 0,
            $"{process} was told of an error that its election does not show");
    }

    // The message of work that has outlived its grace.
    private static void CheckTimeoutMessage(Stint stint, Exception error)
    {
        UserProcess process = stint.Process;
        string period = stint.Job.Leads ? $"the term of '{UserProcess.ElectionName}'" : "quor";
        Require(
            Says(error, period)
                && (!Says(error, "lease of") || process.MonitorOptions!.Assurance == QuorumAssurance.Leased),
            $"the timeout of {stint} names another period: {error.Message}");
        Require(
            !Says(error, "starved") || !(process.WellSince < stint.ToldAt - Slack) || Scheduler.IsBusy,
            $"the timeout of {stint} blames a thread pool that was not starved");
        Require(
            Says(error, "starved") || stint.LeastGrace < Slack * 1.5 || !(process.StarvedSince < stint.ToldAt - Slack)
                || !(stint.ToldAt + stint.Job.MostGrace < process.WellSince)
                || process.AwakeSince > process.StarvedSince
                || Now > process.WellSince + Slack,
            $"the timeout of {stint} does not say that the thread pool was starved");
    }

    private static bool Says(Exception? error, string text) =>
        error?.Message.Contains(text, StringComparison.Ordinal) == true;

    private static void NoteCounts(
        UserProcess process, QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        if (now.State != last.State)
        {
            process.Happened.Add(Metrics.Transitions);
        }

        bool wasDisconnected = last.UnknownReason is QuorumUnknownReason.Disconnected;
        if (!options.AsksOnce && wasDisconnected && now.UnknownReason == QuorumUnknownReason.Starting)
        {
            process.Happened.Add(Metrics.Connects);
        }
    }

    // The process has disposed all. Some terms end before their work begins, and some connections before their use.
    private static void CheckCounters(UserProcess process)
    {
        (Counts measured, Counts happened) = (process.Measured, process.Happened);
        Require(
            measured[Metrics.Transitions] == happened[Metrics.Transitions]
                && measured[Metrics.Connects] >= happened[Metrics.Connects]
                && measured[Metrics.FailedConnects] >= happened[Metrics.FailedConnects] - 1
                && measured[Metrics.ConnectSpans] >= happened[Metrics.Connects]
            && measured[Metrics.Terms] >= happened[Metrics.Terms],
            $"the metrics of {process} do not count what has happened");
    }

    // Null if the error of a monitor without a lease, or of an election without a leader, names the reason.
    private string? WhatIsMisnamed(UserProcess process, Daemon daemon)
    {
        Configuration configuration = daemon.Node.Configuration;
        if (process.Raised is { UnknownReason: QuorumUnknownReason.LeaseUnavailable } raised
            && !Says(raised.Error, configuration.Lack == Lack.NodeList ? "node list" : "statistics"))
        {
            return " names a wrong reason why it has no lease";
        }

        bool elects = process.ElectionClient is { Candidate.HasEnded: false, Published: not null };
        return !elects || world.Setup.PacemakerStart is not null ? null
            : configuration is { Nodes: 2, AllowsLeases: true }
                && !(Says(process.Error, "three nodes")
                    && Says(process.Error, "quorum device") == (configuration.Option == VoteOption.Device))
                ? " does not say that two nodes cannot elect"
            : TrueState(daemon) == QuorumState.Quorate && !configuration.IsExclusive(daemon.Totem.Ring.Members)
                && process.Error is null && !HasMajorityOfOlderList(process.ElectionClient, daemon.Totem.Ring)
                ? " does not say that its side lacks the majority"
            : null;
    }

    // Votes and names that cannot be read are missing, and say why. Null if they do, or if they are there.
    private static string? WhatIsWrongWithParts(QuorumMonitorOptions options, QuorumSnapshot raised, bool canBeRead) =>
        (options.IncludeVotes && !IsRight(raised.VotesPart, canBeRead))
            || (options.IncludeNames && !IsRight(raised.NamesPart, canBeRead))
            ? " is wrong about whether votes or names can be read"
            : null;

    private static bool IsRight(ClusterPart? part, bool canBeRead) =>
        part is not null && part.IsMissing != canBeRead && part.Error is null == canBeRead;

    // For the metric and the health check.
    private static void CheckAbsence(UserProcess process)
    {
        (Moment asked, Moment changedAt) = (Now, process.LeaderChangedAt);
        TimeSpan absence = process.Election!.Absence;
        Require(
            changedAt != process.LeaderChangedAt || process.WellSince > changedAt - Slack || absence < Slack * 2
                || (process.RaisedLeader is null
                    && absence * 0.99 <= Now - changedAt + Slack
                    && absence * 1.01 >= asked - changedAt - Slack),
            $"{process} says that nobody has led for {absence}");
    }

    private static void CheckGauges(UserProcess process)
    {
        if (process.Election is { } election && Runtime.Lists(election) && Chance.OneIn(16))
        {
            Scheduler.IsAtomic = true;
            (bool led, (long? leads, double? absence)) = (election.Current is not null, Metrics.ReadGauges());
            Require(
                absence is not null && leads is not null && (leads == 1 ? led : election.Current is null),
                $"the gauges of {process} do not say whether it leads");
        }
    }

    // An election that waits to be let into its group says so.
    private static void CheckJoinError(UserProcess process) => Require(
        process is not { Error: null, StoppingSince: null, ElectionClient.Candidate: { IsJoining: true } candidate }
            || process.World.Setup.HasTwoElections || process.World.Setup.PacemakerStart is not null
            || process.Jobs.Exists(job => job.IsCancelling || job.CallEndedAt > candidate.JoinAskedAt)
            || Now < Moment.Later(process.WellSince, candidate.JoinAskedAt) + WithDrift(JoinTimeout) + Slack,
        $"{process} does not say that its join waits");

    // Votes and names are read again as soon as their service reports a change.
    private void CheckParts(UserProcess process)
    {
        if (process.MonitorClient.Published is not (_, { State: not QuorumState.Unknown, IsChanging: false } now)
            || process.Node.Daemon is not { IsSteady: true } daemon || process.StoppingSince is not null)
        {
            return;
        }

        Require(
            !HadTimeToRead(Purpose.Votes, daemon.ReportedAt) || now.RingSequence != daemon.Totem.Ring.Sequence
                || now.Votes is not null,
            $"{process} does not have the votes of its ring");
        Require(
            !HadTimeToRead(Purpose.Names, daemon.RenamedAt) || Cluster.Configuration.Lack == Lack.NodeList
                || daemon.HasRefused
                || string.Equals(now.Names?[new NodeId(1)], Cluster.FirstName, StringComparison.Ordinal),
            $"{process} does not have the new name of a node");

        bool HadTimeToRead(Purpose purpose, Moment changedAt) =>
            process.Kept.GetValueOrDefault(purpose) is { HasEnded: false } session && session.MadeAt < changedAt - Slack
                && ServedSince(process) is { } served && Now > Moment.Later(served, changedAt) + (Slack * 2);
    }

    // A lease whose group is refused says so, and stops saying so when it has joined again.
    private static void CheckGroupError(UserProcess process)
    {
        if (process.MonitorClient is not { Published: var (_, now), IsConnected: true } client
            || process.World.HasHadBursts || process.Election is not null || process.StoppingSince is not null
            || process.Kept.GetValueOrDefault(Purpose.Lease) is not CpgSession group
            || process.Node.Daemon is not { IsSteady: true } daemon || process.WellSince > Now - LongestPause
            || daemon.CmapRefusedUntil is not null || client.Tracker!.TrackedAt > group.MadeAt)
        {
            return;
        }

        Require(
            now.UnknownReason != QuorumUnknownReason.LeaseExpired || !(group.EndedAt < Now - (Slack * 4))
                || group.WasGivenUp
                || !daemon.Troubles.Exists(static one => one.Symptom is Symptom.Refuses or Symptom.Denies),
            $"the lease of {process} cannot use its group, and does not say so");
    }
}
