using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises that a monitor doubts corosync's yes only for a reason, and not for long: docs/design.md, "After a gap".
// That it never gives an outdated yes is in Checker.cs.
internal sealed partial class Checker
{
    // A stall of this length is noticed as a gap, unless the monitor takes the daemon for one without a record.
    private static readonly TimeSpan NoticedStall = TimeSpan.FromSeconds(0.8);

    private static TimeSpan WithoutDrift(TimeSpan time) => time - (WithDrift(time) - time);

    // The record of a stall has the time of the wall clock.
    private static bool IsStallUndated(Daemon daemon) => daemon.LastStall is var (woke, length)
        && daemon.Node.Machine.WallClockSetAt is { Ticks: > 0 } setAt && setAt > woke - length - LongestPause;

    // docs/design.md: after the statistics were cleared, a gap ends only when a token has come. Null without that.
    private Moment? TokenAfterClearingBy(Daemon daemon) =>
        daemon.ClearedAt + WithDrift(world.Setup.Longest.Hold * 2) + TimeSpan.FromSeconds(0.5);

    private void CheckGap(Client client, QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        UserProcess process = client.Process;
        if (options is not { Assurance: QuorumAssurance.Live, RecoverySettleTime: null, AsksOnce: false }
            || client.IsElection || client.Tracker?.Daemon is not { } daemon
            || IsStallUndated(daemon))
        {
            return;
        }

        TimeSpan exclusion = world.Setup.Longest.Exclusion;

        // A short gap takes nothing back before the record speaks against the daemon.
        bool doubts = last.IsQuorate && now.UnknownReason == QuorumUnknownReason.Settling
            && Now - TrueMoment(process, last.ConfirmedAt) < WithoutDrift(options.MaxStaleness);
        Moment recently = Now - WithDrift(exclusion + (LongestPause * 2));
        bool hasReason = Cluster.Configuration.IsOld || !(Now - ServedSince(process) > options.MaxStaleness)
            || daemon.LastStall?.WokeAt > recently || daemon.TroubledUntil > recently
            || (process.Machine.Suspended > TimeSpan.Zero && process.Machine.WakesAt > recently);
        Require(!doubts || (hasReason && now.Error is not null), $"{process} doubts corosync's yes without a reason");
        Require(
            !now.IsQuorate || !Cluster.Configuration.IsOld || now.Basis == QuorumBasis.Timing
                || daemon.TroubledUntil.Ticks > 0,
            $"{process} knows the timeouts of a daemon without a record, and its yes rests on {now.Basis}");
    }

    // Whether anything can have kept a monitor of this process from its answers.
    private bool MayHaveHadGap(UserProcess process) =>
        world.HasHadBursts || process.WellSince.Ticks > 0 || process.Node.FalteredUntil > process.StartedAt
            || process.Node.Daemon is { IsSynchronising: true };

    // How long after since a Live monitor may doubt a daemon that has recorded a stall. The doubt lasts until a token
    // has come, in a later ring or when corosync's timeouts have passed. Null if the stall cannot be dated.
    private TimeSpan? TimeToJudge(Client client, Daemon daemon, Moment since)
    {
        if (daemon.LastStall is not var (woke, _) || world.HasHadBursts || IsStallUndated(daemon)
            || client.Process.Machine.Suspended > TimeSpan.Zero || daemon.CmapRefusedUntil is not null
            || daemon.ClearedAt > woke)
        {
            return null;
        }

        (Timing timing, Moment entered) = (world.Setup.Longest, daemon.Totem.EnteredAt);
        Moment forgotten = woke + timing.Exclusion + TimeSpan.FromSeconds(1.2);

        // docs/guarantees.md: a monitor that waits for an answer cannot tell whether a ring came after the stall.
        QuorumMonitorOptions options = client.Published!.Value.Options;
        TimeSpan uncertain = daemon.WokeSynchronising ? WithDrift(options.MaxStaleness) : NoticedStall;
        bool hasLaterRing = entered > Moment.Later(woke + uncertain, client.Process.WellSince + NoticedStall)
            && client.Tracker!.TrackedAt < entered
            && options.Connection.Model == QuorumModel.V1;
        return client.Tracker!.TrackedAt > forgotten ? TimeSpan.FromSeconds(0.3)
            : (hasLaterRing || since > forgotten ? TimeSpan.Zero : forgotten - since)
                + timing.Hold + TimeSpan.FromSeconds(1);
    }

    // docs/guarantees.md: after a gap only this time counts.
    private static void CheckSettleTime(
        Client client, QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        if (options.RecoverySettleTime is not { } settle)
        {
            return;
        }

        client.StaleAt = now is { UnknownReason: QuorumUnknownReason.Stale, IsChanging: false } ? Now : client.StaleAt;
        Require(
            !now.IsQuorate || last.IsQuorate || !(WithDrift(Now - client.StaleAt ?? settle) < settle),
            $"{client.Process} says yes {Now - client.StaleAt} after a gap, before its RecoverySettleTime is over");
    }
}
