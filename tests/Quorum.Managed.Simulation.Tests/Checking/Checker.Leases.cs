namespace Quorum.Managed.Simulation.Tests;

// The promises about leases: docs/lease.md. Each snapshot is checked when its monitor publishes it.
internal sealed partial class Checker
{
    private static readonly TimeSpan LeaseMargin = new QuorumMonitorOptions().LeaseMargin;

    private static readonly TimeSpan LastMoments = TimeSpan.FromSeconds(0.3);

    // The last leased yes of each monitor, until its lease has ended. That can be after the end of its process.
    private readonly List<Lease> _leases = [];

    public bool IsNearLeaseEnd => _leases.Exists(static lease =>
        lease.End > Now && lease.End - Now < LastMoments && !lease.Process.IsDead);

    // For this long after a reload a monitor still goes by the timeouts before.
    private TimeSpan ReloadSpread => TimeSpan.FromSeconds(29) + world.Setup.Timings.Take(2).Last().Consensus;

    // Only leases and elections use groups, and a process has one group for all its leases.
    public void Joins(CpgSession session)
    {
        UserProcess process = session.Client.Process;
        Require(
            session.Client != process.MonitorClient || process.MonitorOptions?.Assurance == QuorumAssurance.Leased,
            $"{process} joins a group without need");

        if (session == session.Client.Candidate)
        {
            CheckCandidate(session.Client);
        }

        // The agent waits for each member. Work that still runs joins again in any case.
        Require(
            !session.IsPresence || session.Client.HasBeenPresent || session.Client.Yes is not null,
            $"{process} joins the group of Pacemaker's leader before corosync has said yes");
        session.Client.HasBeenPresent |= session.IsPresence;

        // The last group can still be leaving.
        Require(
            !session.IsOfLease || !IsCalm(session.Client) || !process.Sessions.Exists(other =>
                other != session && other is CpgSession { IsOfLease: true, Group: not null, HasEnded: false }),
            $"{process} has two groups for its leases");
    }

    public Timing TimingWith(TimeSpan consensus)
    {
        Timing timing = Array.Find(world.Setup.Timings, one => one.Consensus == consensus) ?? world.Setup.Longest;
        Require(timing.Consensus == consensus, $"a monitor reads a consensus timeout of {consensus}");
        return timing;
    }

    private static Moment TrueMoment(UserProcess process, Moment uptime) =>
        Now + process.Machine.TrueLength(uptime - new Moment(process.Machine.Uptime.Ticks));

    private static TimeSpan LengthFor(Client client, TimeSpan consensus) =>
        client.IsElection && consensus > Timing.ElectionBound ? Timing.ElectionBound : consensus;

    private void CheckLease(object monitor, Client client, QuorumMonitorOptions options, QuorumSnapshot snapshot)
    {
        Lease? before = _leases.Find(lease => lease.Monitor == monitor);
        _leases.RemoveAll(static lease => lease.End < Now);
        if (!snapshot.IsQuorate)
        {
            before?.YesEnds = default;
            return;
        }

        UserProcess process = client.Process;
        Require(Cluster.Configuration.AllowsLeases, $"{process} has a lease from a daemon that can give none");
        Require(snapshot.LeaseEnd is not null, $"{process} has a leased yes without an end");
        Moment end = TrueMoment(process, Moment.At(snapshot.LeaseEnd.GetValueOrDefault()));
        Moment stale = TrueMoment(process, snapshot.ConfirmedAt + options.MaxStaleness);
        if (process.Node.ExclusiveRings.FindLast(one => one.Sequence == snapshot.RingSequence) is not { } ring)
        {
            Verdict.Violate($"{process} has a lease with the nodes {snapshot.Members}, which have no majority");
            return;
        }

        Lease lease = new(monitor, client, snapshot, ring, end)
        {
            Consensus = LengthFor(client, client.ConsensusWithin(ReloadSpread).Shortest),
            YesEnds = stale < end ? stale : end,
        };
        Require(
            snapshot.LeaseEnd == before?.Yes.LeaseEnd
                || IsAboutNow(process, snapshot.ValidUntil.GetValueOrDefault() - ((end - Now) * process.Machine.Rate)),
            $"ValidUntil of {process} is not the end of its lease");

        // The longest Grace rests on it.
        TimeSpan least = client.IsElection ? world.Setup.MinElectionLeaseRemaining : world.Setup.MinLeaseRemaining;
        Require(
            before is not { YesEnds.Ticks: > 0 } || before.End - Now > least - (Slack / 4) || !IsCalm(client),
            $"the lease of {process} has only {before?.End - Now} left while all is well");
        Require(
            !(snapshot.LeaseEnd > before?.Yes.LeaseEnd) || !IsCalm(client) || process.Node.ReloadedAt.Ticks > 0
                || process.Kept.GetValueOrDefault(Purpose.Lease) is not CpgSession group
                || Now - group.Heard.At < Slack,
            $"the lease of {process} is renewed long after its message has come back");
        _leases.Remove(before!);
        Moment latest = QuorumLeaseEnds(client, isRelied: false);
        Require(end <= latest, $"the lease of {process} ends {end - latest} later than the token's last round allows");
        Moment byNew = process.Node.LastExclusiveRing!.WholeAt + WithDrift(process.Node.Timing.Consensus);
        Moment byOld = process.Node.ReloadedAt + WithDrift(world.Setup.Longest.Consensus);
        Require(
            end + LeaseMargin <= Moment.Later(byNew, byOld),
            $"the lease of {process} was renewed after a reload, by the timeouts before");
        CheckWait(lease);
        foreach (Lease other in _leases)
        {
            bool isOlder = ring.IsOlderThan(other.Ring);
            CheckApart(isOlder ? lease : other, isOlder ? other : lease);
        }

        _leases.Add(lease);
        if (!(end - before?.End < TimeSpan.FromMilliseconds(20)) && end - Now > LastMoments)
        {
            AimAt(lease);
        }
    }

    // Whether or not a process there has taken that lease.
    private void CheckWait(Lease lease)
    {
        foreach (Ring other in Cluster.Rings)
        {
            if (!other.IsExclusive || !other.IsOlderThan(lease.Ring) || lease.Members.HasAll(other.Entered))
            {
                continue;
            }

            NoteOverlooked(lease, other);
            Require(
                other.LeasesEndAt(ConsensusOfWait(lease, other)) - LeaseMargin < Now || MayOverlook(lease, other),
                $"{lease.Process} has a lease with {lease.Members}, while others can still have one from {other}");
        }
    }

    // docs/guarantees.md: a node that has refused or missed longer timeouts waits by its old ones. If it accepts them
    // after it has left the older ring, that wait does not get longer. An election waits for the leases of other
    // elections, whatever the timeouts are.
    private TimeSpan ConsensusOfWait(Lease lease, Ring older)
    {
        Node node = lease.Process.Node;
        (TimeSpan shortest, TimeSpan known) = lease.Client.ConsensusWithin(ReloadSpread);
        TimeSpan wait = older.ConsensusOn(node) is { } own && own < older.Consensus && own >= shortest && own < known
            && node.ExclusiveRings.Exists(next => older.IsOlderThan(next) && next.CommittedAt < node.ReloadedAt)
            ? own
            : known;
        return lease.Client.IsElection && wait < Timing.ElectionBound ? Timing.ElectionBound : wait;
    }

    // Each must name the other, unless one says that its members are changing. The yes of the older ring can be
    // withdrawn early, but its lease counts to its end.
    private void CheckApart(Lease older, Lease newer)
    {
        // A monitor that has connected after a reload waits only by the new timeouts.
        TimeSpan reload = older.Consensus - ConsensusOfWait(newer, older.Ring);
        Moment olderEnds = reload > TimeSpan.Zero ? older.End - WithDrift(reload) : older.End;
        bool isExcluded = !newer.Members.Has(older.Process.Node.Id) && olderEnds > Now
            && !MayOverlook(newer, older.Ring);
        bool isUnaware = !older.Members.Has(newer.Process.Node.Id) && older.YesEnds > Now && !older.Process.IsDead
            && !older.IsChanging && !newer.IsChanging;
        Require(
            newer.YesEnds <= Now || newer.Process.IsDead || !(isExcluded || isUnaware),
            $"{newer.Process} has a lease with the nodes {newer.Members}, beside {older.Process} with {older.Members}");
    }

    // For faults that strike just after a renewal, or just before the end.
    private void AimAt(Lease lease)
    {
        Cluster.Note(Occasion.LeaseRenewed, lease.Process.Node);
        Scheduler.After(lease.End - Now - (LastMoments * Chance.Between(0.1, 1)), () =>
        {
            if (_leases.Exists(last => last.Monitor == lease.Monitor && last.End - Now < LastMoments))
            {
                Cluster.Note(Occasion.LeaseNearsEnd, lease.Process.Node);
                lease.Process.LookAt(lease.End + TimeSpan.FromMilliseconds(1.05));
            }
        });
    }

    // The latest end of a lease on this node: the consensus timeout less the margin, from the last time at which all
    // members of a ring with the majority passed on the token. isRelied: work relies on it, as a term always does.
    private Moment QuorumLeaseEnds(Client client, bool isRelied)
    {
        Node node = client.Process.Node;
        Moment whole = node.LastExclusiveRing?.WholeAt ?? default;
        (TimeSpan shortest, TimeSpan longest) = client.ConsensusWithin(ReloadSpread);
        (shortest, longest) = (LengthFor(client, shortest), LengthFor(client, longest));
        Moment end = whole + WithDrift(shortest);

        // A lease that runs at a reload gets the new length from then on. Work can have been promised the old length.
        Moment old = Moment.Earlier(whole, client.TimingChangedAt) + WithDrift(longest);
        end = Moment.Later(end, isRelied ? old : Moment.Earlier(old, node.ReloadedAt + WithDrift(shortest)));
        if (ReloadNoticedBy(client.Process) is { } noticed && noticed < Scheduler.StepBeganAt)
        {
            Moment start = Moment.Later(whole, isRelied ? noticed : node.ReloadedAt);
            end = Moment.Earlier(end, start + WithDrift(node.Timing.Consensus));
        }

        return end - LeaseMargin;
    }

    // A running process follows a reload of its own daemon within a second, even if no message comes back. It needs its
    // thread pool for that only if it may have lost its connection to cmap.
    private static Moment? ReloadNoticedBy(UserProcess process)
    {
        if (process.Node is not { ReloadedAt.Ticks: > 0, Daemon: { Runs: true, IsSynchronising: false } daemon } node
            || daemon.StartedAt >= node.ReloadedAt)
        {
            return null;
        }

        Moment reads = Moment.Later(
            Moment.Later(daemon.ServesSince, daemon.TroubledUntil + LongestPause), KeepsSince(process));
        Moment connected = reads > process.StarvedSince - Slack ? Moment.Later(reads, process.WellSince) : reads;
        return Moment.Later(node.ReloadedAt, connected) + TimeSpan.FromSeconds(1);
    }

    // A published yes. Its times are true ones.
    private sealed class Lease(object monitor, Client client, QuorumSnapshot yes, Ring ring, Moment end)
    {
        public object Monitor => monitor;

        public Client Client => client;

        public UserProcess Process => client.Process;

        public QuorumSnapshot Yes => yes;

        public Ring Ring => ring;

        public NodeSet Members { get; } = NodeSet.Of(yes.Members);

        public bool IsChanging => yes.IsChanging;

        public TimeSpan Consensus { get; init; }

        public Moment End => end;

        // Earlier than End if the yes gets too old, or was withdrawn.
        public Moment YesEnds { get; set; }
    }
}
