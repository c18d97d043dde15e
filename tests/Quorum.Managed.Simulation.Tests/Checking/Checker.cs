using System.Runtime.CompilerServices;

namespace Quorum.Managed.Simulation.Tests;

// Holds the library to the promises of the manual. It knows the true time and the true state of the cluster, and sees
// the library only through its public members. This file has the promises about a yes: docs/monitor.md, docs/lease.md.
internal sealed partial class Checker(World world)
{
    // For "at once": threads take their time even in a process that is well.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LeaseMargin = new QuorumMonitorOptions().LeaseMargin;

    // For this long after a reload a monitor still goes by the timeouts before.
    private static readonly TimeSpan ReloadSpread = TimeSpan.FromSeconds(30);

    // The last leased yes of each process.
    private readonly Dictionary<UserProcess, (ulong Ring, NodeSet Members, Moment ReadAt, Moment Until)> _leases = [];

    private static Moment Now => Scheduler.Now;

    private Cluster Cluster => world.Cluster;

    public void Unobserved(Exception error) => Require(error is WorkException, $"an error is unobserved: {error}");

    public void Raised(UserProcess process, QuorumSnapshot snapshot)
    {
        Require(!(snapshot.Version <= process.Raised?.Version), $"{process} hears of changes out of their order");
        process.Raised = snapshot;
    }

    // Reads the state as a user would, and returns whether it is a yes.
    public bool ReadYes(UserProcess process)
    {
        // The process can be suspended within the call, so the answer holds for some time since this one.
        Moment asked = Now;
        Client client = process.MonitorClient;
        (Moment?, bool) refusal = (client.RefusedAt, client.IsRefused);
        CancellationToken lost = process.Monitor!.QuorumLost;
        QuorumSnapshot now = process.Monitor.Current;
        if (!now.IsQuorate || process.IsDead)
        {
            Require(lost.IsCancellationRequested, $"{process} reads {now.State}, and QuorumLost is not cancelled");
            return false;
        }

        NodeSet members = NodeSet.Of(now.Members);
        bool isExclusive = Cluster.Configuration.IsExclusive(members);
        Require(Cluster.Configuration.Option != VoteOption.NoProvider, $"{process} says yes without a provider");
        Require(
            !(refusal is ({ } refusedAt, true) && HadTime(process.WellSince, refusedAt, asked) && client.IsRefused),
            $"{process} says yes after corosync's no, or after the end of the connection");
        Require(
            client.Yes?.Ring >= now.RingSequence,
            $"{process} says yes in ring {now.RingSequence} before corosync has confirmed that ring");
        Require(asked <= YesEnds(client), $"{process} says yes, and corosync's last current yes is too old");
        Require(
            now.IsChanging || client.Listed is not var (listed, listedAt) || listed.Sequence == now.RingSequence
                || !HadTime(process.WellSince, listedAt, asked),
            $"{process} names ring {now.RingSequence}, which is over, and does not say that it is changing");
        Require(now.FencingToken is null || isExclusive, $"{process} has a fencing token without a majority");
        if (process.MonitorOptions!.Assurance == QuorumAssurance.Leased)
        {
            Require(isExclusive, $"{process} has a lease with the nodes {members}, which have no majority");
            TimeSpan left = Moment.At(now.LeaseEnd!.Value) - new Moment(process.Machine.Uptime.Ticks);
            CheckLease(process, now, members, asked, Now + process.Machine.TrueLength(left));
        }

        return true;
    }

    // Whether a process that has run since then has had the time to react to something.
    private static bool HadTime(Moment runsSince, Moment happenedAt, Moment now) =>
        now > Moment.Later(runsSince, happenedAt) + Slack;

    // Clocks differ from the true time by less than this.
    private static TimeSpan WithDrift(TimeSpan time) => time * (1 + (2 * Setup.MostDrift));

    // An answer is as old as its question. With Live, that of a daemon that was stalled and excluded does not count.
    private static Moment YesEnds(Client client)
    {
        QuorumMonitorOptions options = client.IsElection ? Setup.DefaultMonitor : client.Process.MonitorOptions!;
        Moment? askedAt = options.Assurance == QuorumAssurance.Live ? client.CurrentYesAskedAt : client.Yes?.AskedAt;
        return askedAt + WithDrift(options.MaxStaleness) ?? default;
    }

    private static void Require(
        bool holds,
        [InterpolatedStringHandlerArgument(nameof(holds))] Complaint complaint)
    {
        if (!holds)
        {
            Verdict.Violate(complaint.ToString());
        }
    }

    private void CheckLease(UserProcess process, QuorumSnapshot yes, NodeSet members, Moment asked, Moment until)
    {
        ulong ring = yes.RingSequence!.Value;
        Client client = process.MonitorClient;
        Require(until > asked - TimeSpan.FromMilliseconds(1), $"{process} says yes after the end of its lease");
        Require(
            until <= LeaseEnds(client),
            $"the lease of {process} ends {until - LeaseEnds(client)} later than the last round of the token allows");
        if (Now - asked > Slack)
        {
            return;
        }

        // Whether or not a process there has taken that lease.
        TimeSpan known = client.ConsensusWithin(ReloadSpread).Longest;
        foreach (Ring other in Cluster.Rings)
        {
            TimeSpan longest = (other.Consensus < known ? other.Consensus : known) - LeaseMargin;
            Require(
                other.WholeAt + longest < Now || other.Sequence >= ring || members.HasAll(other.Entered)
                    || !Cluster.Configuration.IsExclusive(other.Members) || IsLearningTimeouts(client),
                $"{process} has a lease with the nodes {members}, while others can still have one from {other}");
        }

        _leases[process] = (ring, members, asked, until);
        foreach (var (other, (otherRing, otherMembers, otherReadAt, otherUntil)) in _leases)
        {
            // Each must name the other, unless it says that its members are changing. The yes of an older ring can be
            // withdrawn early, but its lease counts to its end.
            Require(
                members.Has(other.Node.Id)
                    || (otherRing > ring ? yes.IsChanging || otherReadAt < asked - Slack : otherUntil < Now),
                $"{process} has a lease with the nodes {members}, beside {other} with the nodes {otherMembers}");
        }
    }

    // The latest end of a lease on this node: the consensus timeout less the margin, from the last time at which all
    // members of a ring with the majority passed on the token. isRelied: work relies on it, as a term always does.
    private Moment LeaseEnds(Client client, bool isRelied = false)
    {
        Node node = client.Process.Node;
        Moment whole = default;
        foreach (Ring ring in Cluster.Rings)
        {
            bool counts = ring.Entered.Has(node.Id) && Cluster.Configuration.IsExclusive(ring.Members);
            whole = counts ? Moment.Later(whole, ring.WholeAt) : whole;
        }

        // The exceptions of docs/lease.md, "What it rests on", in which a copy of a token can pass as fresh.
        TimeSpan copy = whole - Cluster.StrayCopyAt < node.Timing.Token ? node.Timing.Token
            : whole - Cluster.TokenLostAt < node.Timing.Token ? node.Timing.Hold
            : TimeSpan.Zero;
        (TimeSpan shortest, TimeSpan longest) = client.ConsensusWithin(ReloadSpread);
        Moment end = whole + WithDrift(IsLearningTimeouts(client) ? longest : shortest);

        // Work keeps the lease that it had when shorter timeouts were read.
        Moment before = whole < client.TimingChangedAt ? whole : client.TimingChangedAt;
        end = isRelied || client.IsElection ? Moment.Later(end, before + WithDrift(longest)) : end;
        return end - LeaseMargin + copy;
    }

    // A monitor that sees other timeouts reads the whole configuration before it uses them, so its daemon must answer.
    private static bool IsLearningTimeouts(Client client) =>
        !HadTime(client.Process.WellSince, client.TimingChangedAt, Now)
        || (client.Process.Node.Daemon is { } daemon
            && daemon.StalledSince < Moment.Later(client.Process.WellSince, client.TimingChangedAt) + Slack
            && !HadTime(daemon.StalledUntil, client.TimingChangedAt, Now));
}
