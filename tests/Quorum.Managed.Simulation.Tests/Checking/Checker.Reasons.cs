using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The promises that a monitor shows what corosync has told it: docs/troubleshooting.md, "Why the state is Unknown".
internal sealed partial class Checker
{
    // The monitors that have got a notification, and have not published since.
    private readonly HashSet<object> _notified = [];

    // now: what the monitor makes of the notification.
    public void Notified(object monitor, UserProcess process, QuorumNotification news, QuorumSnapshot now)
    {
        _notified.Add(monitor);
        bool isDeaf = now.UnknownReason
            is QuorumUnknownReason.Stale or QuorumUnknownReason.NoQuorumProvider or QuorumUnknownReason.Stopped;
        Require(
            news is not (QuorumChanged { Quorate: false } or QuorumChangedV0 { Quorate: false })
            || isDeaf || now.State == QuorumState.Inquorate,
            $"{process} is told that it has no quorum, and is {now}");
        Require(
            news is not NodeListChanged list || list.RingId.Sequence == now.RingSequence || isDeaf || now.IsChanging,
            $"{process} is told of a new ring, and does not say that it is changing");
    }

    // Only a lease and a doubt need the token's counters, and only a Live monitor needs the record of stalls.
    public static void ReadsStatistics(CmapSession session, bool isRecord)
    {
        UserProcess process = session.Client.Process;
        QuorumMonitorOptions? options = session.Client.Published?.Options;
        bool isJudged = options is { Assurance: QuorumAssurance.Live, RecoverySettleTime: null };
        bool mayDoubt = session.Daemon.HasStalled || session.Daemon.ClearedAt is not null
            || process.Machine.Suspended > TimeSpan.Zero;
        Require(
            options is null || session.Client != process.MonitorClient
            || (isRecord ? isJudged : options.Assurance == QuorumAssurance.Leased || (isJudged && mayDoubt)),
            $"{process} reads {(isRecord ? "the record of stalls" : "the counters")} without need");
    }

    private void CheckReason(object monitor, Client client, QuorumSnapshot now, QuorumSnapshot last)
    {
        Require(
            _notified.Remove(monitor) || !now.IsQuorate || !now.IsChanging || last.IsChanging,
            $"{client.Process} says that it is changing, and corosync has reported nothing");
        if (Says(now.Error, "stalled for") && now.Error?.Message != last.Error?.Message)
        {
            client.Tracker!.NamedStallAt = Now;
            Require(
                !Says(now.Error, "for 0.0 s") || client.Tracker.Daemon.ClearedAt is not null,
                $"{client.Process} does not say how long corosync has stalled");
        }

        Require(
            now.Error is not ProcessPausedException { Pause.End: var end } || now.Error == last.Error
                || TrueMoment(client.Process, end) - client.Process.Expiry.OnTimeSince < TimeSpan.FromSeconds(1),
            $"{client.Process} blames a pause, and has had none");
        client.SilentSince = now is { UnknownReason: QuorumUnknownReason.Stale, Error: null or ProcessPausedException }
            ? client.SilentSince ?? Now
            : null;
    }

    private void CheckQuiet(Client client)
    {
        UserProcess process = client.Process;
        if (client is not { Published: var (options, now), IsConnected: true } || process.Node.Daemon is not { } daemon)
        {
            return;
        }

        // Some readings of cmap, and then the question, have to time out.
        Require(
            daemon.Runs || client.SilentSince is not { } since || daemon.TroubledUntil > since
            || Now < Moment.Later(process.WellSince, since) + (options.MaxStaleness * 2),
            $"{process} does not say that corosync does not answer");

        // A quorum notification also comes when the votes have changed.
        Require(
            !now.IsQuorate || !IsCalm(client) || Now - daemon.ReportedAt < LongestPause
            || client.Readings.VotesAt >= daemon.ReportedAt,
            $"{process} has not read the votes since corosync's last notification");
    }
}
