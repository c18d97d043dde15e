using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises that a monitor waits before a yes: docs/lease.md, "The wait", and docs/design.md, "After a gap". They
// hold whether or not another side acts meanwhile, so a wait that is too short shows without further faults.
internal sealed partial class Checker
{
    // A stall of this length is noticed as a gap, unless the monitor takes the daemon for one without a record.
    private static readonly TimeSpan NoticedStall = TimeSpan.FromSeconds(0.8);

    private static TimeSpan WithoutDrift(TimeSpan time) => time - (WithDrift(time) - time);

    // The record of a stall has the time of the wall clock.
    private static bool IsStallUndated(Daemon daemon) => daemon.LastStall is var (woke, length)
        && daemon.Node.Machine.WallClockSetAt is { Ticks: > 0 } setAt && setAt > woke - length - LongestPause;

    private void CheckRingWait(Client client, QuorumMonitorOptions options, QuorumSnapshot yes)
    {
        List<Stay> stays = client.Tracker?.Daemon.Totem.Stays ?? [];
        int index = stays.FindLastIndex(stay => stay.Ring.Sequence == yes.RingSequence);
        if (yes.IsChanging || index < 0 || (client.IsElection && world.Setup.PacemakerStart is not null))
        {
            return;
        }

        (Stay stay, Stay? before) = (stays[index], index > 0 ? stays[index - 1] : null);
        Moment connected = client.Tracker!.TrackedAt;
        TimeSpan consensus = client.ConsensusWithin(ReloadSpread).Longest;
        TimeSpan second = TimeSpan.FromSeconds(1);
        bool hasAll = stay.Ring.Members == Cluster.Configuration.All;
        TimeSpan wait = hasAll && consensus > 2 * second ? 2 * second : consensus;
        bool hasLists = options.Connection.Model == QuorumModel.V1 && !Cluster.Configuration.IsOld;
        (Moment from, TimeSpan least) =
            !hasLists ? (stay.EnteredAt, wait)
            : before is null || connected > stay.EnteredAt || !Cluster.Configuration.IsExclusive(before.Ring.Members)
                ? (Moment.Later(stay.EnteredAt, connected), wait + second)
            : stay.Left.Count == 0 ? (stay.EnteredAt, TimeSpan.Zero)
            : stay.Joined.Count > 0 ? (stay.EnteredAt, wait)
            : before.LeftAt - before.LastTokenAt > second ? (before.LastTokenAt, consensus + second)
            : (before.LeftAt, consensus);
        Require(
            Now >= from + WithoutDrift(least)
                || (Cluster.ReloadedAt.Ticks > 0 && Cluster.ReloadedAt > from - ReloadSpread),
            $"{client.Process} says yes in {stay.Ring} {from + least - Now} before the end of its wait");

        // The monitor asks when the wait of its first ring ends.
        Require(
            client.Tracker.HasConfirmed || connected < stay.EnteredAt || !IsCalmSince(client.Process, connected)
                || world.HasHadBursts || client.Tracker.Daemon.TroubledUntil > connected - LongestPause
                || Now < connected + wait + second + (Slack / 2),
            $"{client.Process} says yes in {stay.Ring} {Now - connected} after it has connected");
    }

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
        if (now.IsQuorate && daemon.LastStall is var (woke, length) && length > NoticedStall
            && daemon.CmapRefusedUntil is null
            && TrueMoment(process, now.ConfirmedAt) > woke + Slack && now.ConfirmedAt != last.ConfirmedAt)
        {
            Require(
                daemon.Totem.Stays[^1].EnteredAt > woke - Slack
                    || Now > woke + WithoutDrift(world.Setup.Shortest.Exclusion + TimeSpan.FromSeconds(0.9)),
                $"{process} believes corosync {Now - woke} after its stall, without a new ring");
        }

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
            || client.Process.Machine.Suspended > TimeSpan.Zero || daemon.CmapRefusedUntil is not null)
        {
            return null;
        }

        (Timing timing, Moment entered) = (world.Setup.Longest, daemon.Totem.Stays[^1].EnteredAt);
        Moment forgotten = woke + timing.Exclusion + TimeSpan.FromSeconds(1.2);
        bool hasLaterRing = entered > Moment.Later(woke, client.Process.WellSince) + NoticedStall
            && client.Tracker!.TrackedAt < entered
            && client.Published!.Value.Options.Connection.Model == QuorumModel.V1;
        return client.Tracker!.TrackedAt > forgotten ? TimeSpan.FromSeconds(0.3)
            : (hasLaterRing || since > forgotten ? TimeSpan.Zero : forgotten - since)
                + timing.Hold + TimeSpan.FromSeconds(1);
    }

    // A yes that rests on the record of stalls: it was read after the last gap, neither too soon after an answer nor
    // too late. If it showed a stall, a token has come since.
    private void CheckRecord(Client client, QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        if (now.Basis != QuorumBasis.NoStall || now.ConfirmedAt == last.ConfirmedAt || client.IsElection)
        {
            return;
        }

        (UserProcess process, Readings readings) = (client.Process, client.Readings);
        Moment confirmed = TrueMoment(process, now.ConfirmedAt) + WithDrift(Now - Scheduler.StepBeganAt);
        TimeSpan longest = world.Setup.Longest.Token * 0.4;
        Require(
            readings.Record is var (asked, answered, read)
                && WithDrift(read - answered) >= TimeSpan.FromMilliseconds(99)
                && read - asked < WithDrift(longest)
                && (options.AsksOnce
                    || !(readings.GapEndedBy > asked + WithDrift(longest) && readings.GapEndedBy <= confirmed)),
            $"{process} says that corosync has not stalled, and has not read its record at the right time");
        Require(
            client.Tracker!.Daemon is not { LastStall: var (woke, length), CmapRefusedUntil: null } daemon
                || length < NoticedStall || confirmed < woke + Slack || IsStallUndated(daemon) || options.AsksOnce
                || !(client.Tracker.ConfirmedAt < woke - length) || process.WellSince > woke
                || daemon.TroubledUntil > woke || readings.TokenAfter >= woke,
            $"{process} believes corosync after its stall, and has not seen a token come");
    }

    // docs/monitor.md: after a gap only this time counts.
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
