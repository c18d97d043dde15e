using System.Runtime.CompilerServices;

namespace Quorum.Managed.Simulation.Tests;

// Holds the library to the promises of the manual. It knows the true time and the true state of the cluster, and sees
// the library through its public members and through Probes. This file has the promises about a yes:
// docs/guarantees.md. What it lets pass is listed in this project's README.md, "Allowances".
internal sealed partial class Checker(World world)
{
    // For "at once": threads take their time even in a process that is well.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(200);

    private static Moment Now => Scheduler.Now;

    private Cluster Cluster => world.Cluster;

    // Code of a user may block, and would then stop all monitors and elections of its process.
    public static void RunsUserCode() =>
        Require(Scheduler.Runner != Runner.Renewal, $"{Scheduler.Current} runs a user's code on the renewal thread");

    public void Raised(UserProcess process, QuorumSnapshot snapshot)
    {
        RunsUserCode();
        Require(!(snapshot.Version <= process.Raised?.Version), $"{process} hears of changes out of their order");
        process.Raised = snapshot;
    }

    public static void Watched(UserProcess process, QuorumSnapshot snapshot)
    {
        RunsUserCode();
        Require(!(snapshot.Version <= process.Watched?.Version), $"{process} watches changes out of their order");
        process.Watched = snapshot;
    }

    public static void WatchEnded(UserProcess process) => Require(
        process.Watched is { UnknownReason: QuorumUnknownReason.Stopped }, $"the watch of {process} ends too early");

    public void Published(
        object monitor, Client client, QuorumMonitorOptions options, QuorumSnapshot snapshot, QuorumSnapshot last)
    {
        UserProcess process = client.Process;
        NoteCounts(process, options, snapshot, last);
        if (client == process.SecondClient)
        {
            return;
        }

        CheckSnapshot(client, options, snapshot, last);
        CheckReason(monitor, client, snapshot, last);
        client.HasHadMonitor = true;
        if (!client.IsElection || options.Assurance == QuorumAssurance.Leased)
        {
            bool isStopped = snapshot.UnknownReason == QuorumUnknownReason.Stopped;
            bool isSteady = snapshot is { IsQuorate: true, IsChanging: false };
            Require(
                isSteady || isStopped || options.AsksOnce || client.Steady is null || !last.IsQuorate
                    || !IsCalm(client),
                $"{process} becomes {snapshot} while all is well");
            client.Published = isStopped ? null : (options, snapshot);
            client.Steady = !isSteady ? null
                : client.Steady?.Ring == snapshot.RingSequence ? client.Steady
                : (snapshot.RingSequence!.Value, Now);
            client.Tracker?.ConfirmedAt ??= isSteady && snapshot.ConfirmedAt > last.ConfirmedAt ? Now : null;
            client.YesSince = snapshot.IsQuorate && !last.IsQuorate ? Scheduler.StepBeganAt : client.YesSince;
        }

        if (snapshot.IsQuorate)
        {
            Require(Cluster.Configuration.Option != VoteOption.NoProvider, $"{process} says yes without a provider");
            Require(
                client.Yes?.Ring >= snapshot.RingSequence,
                $"{process} says yes in ring {snapshot.RingSequence} before corosync has confirmed that ring");
            Require(
                snapshot.IsChanging || snapshot.ConfirmedAt == last.ConfirmedAt || HasManyMonitors
                    || client.Listed is not var (listed, listedAt) || listed.Sequence == snapshot.RingSequence
                    || WithDrift(Now - TrueMoment(process, snapshot.ConfirmedAt)) > Now - listedAt,
                $"{process} confirms ring {snapshot.RingSequence} by a question that it sent after its end");
            CheckRingToken(client, snapshot);
        }

        if (options.Assurance == QuorumAssurance.Leased)
        {
            CheckLease(monitor, client, options, snapshot);
        }
    }

    // Reads the state as a user would, and returns whether it is a yes.
    public bool ReadYes(UserProcess process)
    {
        // The process can be suspended within the call, so the answer holds for some time since this one.
        Moment asked = Now;
        Client client = process.MonitorClient;
        (Moment?, bool) refusal = (client.RefusedAt, client.IsRefused);
        long? raised = process.Raised?.Version;
        CancellationToken lost = process.Monitor!.QuorumLost;
        bool wasLost = lost.IsCancellationRequested;
        QuorumSnapshot now = process.Monitor.Current;
        if (!now.IsQuorate || process.IsDead)
        {
            Require(lost.IsCancellationRequested, $"{process} reads {now.State}, and QuorumLost is not cancelled");
            return false;
        }

        Require(
            !(refusal is ({ } refusedAt, true) && HadTime(process.RenewsSince, refusedAt, asked) && client.IsRefused),
            $"{process} says yes after corosync's no, or after the end of the connection");
        Require(!wasLost || raised != now.Version, $"{process} stays quorate, and QuorumLost is cancelled");
        Require(asked <= YesEnds(client), $"{process} says yes, and corosync's last current yes is too old");
        Require(
            now.IsChanging || client.Listed is not var (listed, listedAt) || listed.Sequence == now.RingSequence
                || !HadTime(process.RenewsSince, listedAt, asked),
            $"{process} names ring {now.RingSequence}, which is over, and does not say that it is changing");
        Require(
            now.LeaseEnd is not { } end || TrueMoment(process, Moment.At(end)) > asked - TimeSpan.FromMilliseconds(1),
            $"{process} says yes after the end of its lease");
        if (Chance.OneIn(8))
        {
            CheckTimes(process);
        }

        return true;
    }

    private void CheckTimes(UserProcess process)
    {
        (Moment asked, Client client, QuorumMonitor monitor) = (Now, process.MonitorClient, process.Monitor!);
        Require(
            monitor.LeaseRemaining is not { } left || (left > TimeSpan.Zero
                && asked + process.Machine.TrueLength(left) <= LeaseEnds(client, isRelied: true)),
            $"LeaseRemaining of {process} is too long");
        Require(
            monitor.ConfirmationAge is not { } age || client.Published?.Snapshot.IsQuorate != true
                || (Now - WithDrift(age) <= client.Yes?.AskedAt + (Now - asked) && age < Now - default(Moment)),
            $"ConfirmationAge of {process} is too short");
    }

    // Whether a process that has run since then has had the time to react to something.
    private static bool HadTime(Moment runsSince, Moment happenedAt, Moment now) =>
        now > Moment.Later(runsSince, happenedAt) + Slack;

    // Clocks differ from the true time by less than this.
    private static TimeSpan WithDrift(TimeSpan time) =>
        (time * (1 + (2 * Machine.LargestDrift))) + TimeSpan.FromMilliseconds(1);

    // An answer is as old as its question. With Live, that of a daemon that was stalled and excluded does not count.
    private static Moment YesEnds(Client client)
    {
        QuorumMonitorOptions options = client.IsElection ? Setup.DefaultMonitor : client.Process.MonitorOptions!;
        Moment? askedAt = options.Assurance == QuorumAssurance.Live ? client.CurrentYesAskedAt : client.Yes?.AskedAt;
        return askedAt + WithDrift(options.MaxStaleness) ?? default;
    }

    public static void Require(
        bool holds,
        [InterpolatedStringHandlerArgument(nameof(holds))] Complaint complaint)
    {
        if (!holds)
        {
            Verdict.Violate(complaint.ToString());
        }
    }
}
