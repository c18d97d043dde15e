namespace Quorum.Managed.Simulation.Tests;

// What a seed chooses before it begins: the cluster, the programs, and its own mix of faults. A seed that has only a
// few kinds of faults and of work meets their combinations often.
internal sealed class Setup
{
    private static readonly TimeSpan BoundedPairInterval = TimeSpan.FromSeconds(1.26);

    private readonly Timing _raisedTiming;

    public Setup()
    {
        int nodes = Chance.Of(2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, Chance.Of(1, 1, 6, 7, 8));
        Timing timing = Chance.OneIn(10) ? new Timing(TimeSpan.FromSeconds(1), ConsensusShare: 4)
            : Chance.OneIn(25) ? Chance.Of(Suse, Suse, Timing.Of(10_000), Timing.Of(30_000))
            : Chance.OneIn(2) ? Timing.Default(nodes)
            : Timing.Of(Chance.Of(700, 1000, 1000, 2000, 3000));
        VoteOption option = OptionFor(nodes);
        Lack lack = option == VoteOption.None && Chance.OneIn(8)
            ? Chance.Of(Lack.NodeList, Lack.Record, Lack.Statistics)
            : Lack.None;
        bool isDeviceDown = option == VoteOption.Device && Chance.OneIn(4);
        Configuration = new Configuration(NodeSet.UpTo(nodes), timing, option, lack, isDeviceDown);
        ChangesNodeList = nodes is >= 3 and <= 5 && option == VoteOption.None && lack == Lack.None
            && timing.Token.TotalSeconds < 5 && Chance.OneIn(2);
        MostNodes = ChangesNodeList ? Math.Max(5, nodes + 1) : nodes;
        bool differs = nodes >= 3 && option == VoteOption.None && lack == Lack.None && !ChangesNodeList
            && timing.Consensus < Timing.ElectionBound && Chance.OneIn(3);
        Raised = differs ? NodeSet.UpTo(nodes) - NodeSet.UpTo(1 + Chance.Below(nodes - 1)) : default;
        _raisedTiming = differs ? Timing.Of(Chance.Of(5000, 10_000, 10_000)) : timing;
        Reloaded = !ChangesNodeList && !differs && timing.Token.TotalSeconds >= 1 && Chance.OneIn(3)
            ? timing.Times(Chance.Of(0.8, timing.Token.TotalSeconds >= 3 ? 0.4 : 0.8, 1.25))
            : timing;

        // While a node is replaced, the list can have one node less than three, or one more than before.
        IEnumerable<Timing> timings = ChangesNodeList
            ? Enumerable.Range(2, MostNodes).Select(count => With(NodeSet.UpTo(count)).Timing)
            : [timing, Reloaded, _raisedTiming];
        Timings = [.. timings.Distinct().OrderBy(static one => one.Token)];
        MinLeaseRemaining = Shortest.Consensus - DefaultMonitor.LeaseMargin - (Shortest.Retransmit * 2.7);

        // Only elections promise anything if the timeouts differ.
        HasElection = differs || (!Configuration.IsOld && !Chance.OneIn(3));
        Assurances = differs || (HasElection && !Chance.OneIn(3)) ? [] : Chance.Of<QuorumAssurance[]>(
            [QuorumAssurance.Leased], [QuorumAssurance.Leased], [QuorumAssurance.Live],
            [QuorumAssurance.Leased, QuorumAssurance.Live, QuorumAssurance.Live, QuorumAssurance.None]);
        if (HasElection && Configuration.AllowsLeases && !ChangesNodeList && !differs
            && (nodes == 2 ? !Chance.OneIn(3) : Chance.OneIn(4)))
        {
            PacemakerStart = nodes > 2 && Chance.OneIn(3) ? Chance.Seconds(5, 25) : TimeSpan.Zero;
        }

        TimeSpan pairs = new(Math.Min(Shortest.Retransmit.Ticks * 3 / 2, Shortest.Consensus.Ticks / 3));
        ShortestPairInterval = HasElection && pairs > BoundedPairInterval ? BoundedPairInterval : pairs;
        Sources = PacemakerStart is null
            ? [Chance.Of(LeaderSource.Automatic, LeaderSource.Election), LeaderSource.Election]
            : PacemakerStart == TimeSpan.Zero && Chance.OneIn(2) ? [LeaderSource.Pacemaker]
            : [LeaderSource.Automatic, LeaderSource.Pacemaker];
        HasExec = lack == Lack.None && Chance.OneIn(6);
        Assurances = HasExec && HasElection ? [] : Assurances;
        HasHosts = !HasExec && Chance.OneIn(5);
        HasSettleTimes = !HasExec && !HasHosts && Chance.OneIn(3);
        HasTwoElections = !HasExec && CanHaveLeader && PacemakerStart is null && Chance.OneIn(6);
        HasSecondMonitors = !HasExec && Chance.OneIn(4);
        Habits = [Habit.HeedsToken, .. Enum.GetValues<Habit>().Where(static _ => Chance.OneIn(3))];

        Durations = ChooseDurations();
        LongestDuration =
            CanHaveLeader && Sources is not [LeaderSource.Pacemaker] ? Durations.Max(EffectOf) : TimeSpan.Zero;
    }

    public static QuorumMonitorOptions DefaultMonitor { get; } = new();

    // So short that a leader has only its monitor's lease.
    public static TimeSpan NoDuration => TimeSpan.FromMilliseconds(1);

    // What SUSE's cluster stack sets.
    private static Timing Suse => new(TimeSpan.FromSeconds(5), Retransmits: 10);

    public Configuration Configuration { get; }

    // Whether the administrator adds, removes and replaces nodes, and up to how many.
    public bool ChangesNodeList { get; }

    public int MostNodes { get; }

    // The nodes whose files have longer timeouts than Configuration. They have the highest ids, because the lowest node
    // of a ring holds the idle token by its own timeouts, and the others would take the token for lost.
    public NodeSet Raised { get; }

    // The timeouts that a reload brings.
    public Timing Reloaded { get; }

    // All that a node can have in this seed, the shortest first.
    public Timing[] Timings { get; }

    public Timing Shortest => Timings[0];

    public Timing Longest => Timings[^1];

    // What a lease has left just before it is renewed, at the least. A grace must be shorter.
    public TimeSpan MinLeaseRemaining { get; }

    // A lease sends a pair of messages this often, at the most.
    public TimeSpan ShortestPairInterval { get; }

    // What the lease of an election has left. The bound leaves it at least the 2 s of a term.
    public TimeSpan MinElectionLeaseRemaining =>
        Longest.Consensus > Timing.ElectionBound && MinLeaseRemaining > TimeSpan.FromSeconds(2)
            ? TimeSpan.FromSeconds(2)
            : MinLeaseRemaining;

    public bool HasElection { get; }

    // Of the programs' own monitors.
    public QuorumAssurance[] Assurances { get; }

    // Null if it never runs.
    public TimeSpan? PacemakerStart { get; }

    public LeaderSource[] Sources { get; }

    // Each process chooses its LeaseDuration from these.
    public TimeSpan?[] Durations { get; }

    // Zero if no process can be elected, or if all have NoDuration.
    public TimeSpan LongestDuration { get; }

    public bool AreDurationsLongEnough =>
        CanHaveLeader && PacemakerStart is null && Durations.All(one => EffectOf(one) >= LongEnough);

    // A LeaseDuration that outlasts one fault of another node, with the longest grace. docs/timing.md: "A quorum device
    // adds the time that it takes to vote."
    public TimeSpan LongEnough => TimeSpan.FromSeconds(
        Math.Ceiling((Longest.Token + (Longest.Consensus * 2) + (Longest.Retransmit * 1.5)).TotalSeconds + 2)
        + (Configuration.Option == VoteOption.Device ? VoteQuorum.LongestVoteSeconds : 0));

    public bool HasHosts { get; }

    // Whether all programs are quorum exec.
    public bool HasExec { get; }

    public bool HasTwoElections { get; }

    public bool HasSecondMonitors { get; }

    // Whether Live monitors have a RecoverySettleTime.
    public bool HasSettleTimes { get; }

    // The lease allows for clocks whose rates differ by less than LeaseMargin / consensus.
    public double MostDrift => Math.Min(0.004, 0.45 * DefaultMonitor.LeaseMargin / Longest.Consensus);

    // The longest time that a monitor, an election or exec measures. exec pauses for up to 30 s.
    public TimeSpan LongestWait =>
        LongestDuration + TimeSpan.FromSeconds(Math.Max(Longest.Exclusion.TotalSeconds + 6, HasExec ? 30 : 0));

    // Long timeouts make a seed expensive, so it has this many times fewer scenes and bursts.
    public int Brevity => Longest.Token.TotalSeconds switch { > 20 => 3, > 8 => 2, _ => 1 };

    // A lease is renewed this many times as often as at corosync's default timing.
    public double Haste => Math.Max(1, Timing.Default(3).Retransmit / Shortest.Retransmit);

    public Habit[] Habits { get; }

    public bool HasLeases => Configuration.AllowsLeases
        && (Assurances.Contains(QuorumAssurance.Leased) || (CanHaveLeader && PacemakerStart is null));

    public bool CanHaveLeader => HasElection && Configuration.AllowsLeases
        && (Configuration.Nodes != 2 || PacemakerStart is not null);

    // After this time no fault has effects that could end a yes or a term. corosync needs its
    // token and its consensus timeout to exclude a node.
    public TimeSpan TimeToCalm => (Longest.Token * 1.5) + Longest.Consensus + TimeSpan.FromSeconds(1.5);

    // After this time all work runs again: a monitor has reconnected and has waited for corosync's timeouts, and an
    // election has waited for a leader that hangs.
    public TimeSpan TimeToRecover => Longest.Token + (HasElection ? Longest.ElectionWait : Longest.Consensus)
        + TimeSpan.FromSeconds(9) + LongestDuration;

    // The duration that a value of the option LeaseDuration gives.
    public static TimeSpan EffectOf(TimeSpan? option) =>
        option == NoDuration ? TimeSpan.Zero : option ?? TimeSpan.FromSeconds(15);

    public Configuration FileOf(int node) =>
        Raised.Has(node) ? Configuration with { Timing = _raisedTiming } : Configuration;

    // The file with another node list. The default timeouts follow the number of nodes. Other files switch that off.
    public Configuration With(NodeSet nodes) => Configuration with
    {
        All = nodes,
        Timing = Configuration.Timing == Timing.Default(Configuration.Nodes)
            ? Timing.Default(nodes.Count)
            : Configuration.Timing,
    };

    public override string ToString() =>
        $"{Configuration.Nodes} nodes, token {Story.Of(Configuration.Timing.Token)}, "
        + $"consensus {Story.Of(Configuration.Timing.Consensus)}, option of votequorum: {Configuration.Option}; "
        + (Raised.Count > 0 ? $"the nodes {Raised} have token {Story.Of(_raisedTiming.Token)}; " : "")
        + (Configuration.IsDeviceDown ? "the device is down; " : "")
        + $"daemons lack: {Configuration.Lack}; "
        + $"monitors: {string.Join(' ', Assurances.Distinct())}; election: {HasElection}; "
        + $"lease durations: {string.Join(' ', Durations.Distinct().Select(static one => Story.Of(EffectOf(one))))}; "
        + $"hosts: {HasHosts}; exec: {HasExec}; work: {string.Join(' ', Habits.Distinct())}";

    private TimeSpan?[] ChooseDurations()
    {
        TimeSpan any = Chance.Seconds(1, 15);
        return !CanHaveLeader || PacemakerStart is not null ? [null]
            : Brevity > 1 || Chance.OneIn(2) ? [Chance.Of<TimeSpan?>(null, NoDuration, NoDuration)]
            : HasTwoElections || Chance.OneIn(2) ? [Chance.Of(LongEnough, LongEnough, LongEnough, any)]
            : Chance.OneIn(3) ? [null, NoDuration]
            : [LongEnough, LongEnough, Chance.Of<TimeSpan?>(null, NoDuration, any, LongEnough * 1.5)];
    }

    private static VoteOption OptionFor(int nodes) =>
        Chance.OneIn(30) ? VoteOption.NoProvider
        : nodes == 2 ? Chance.Of(VoteOption.TwoNode, VoteOption.TwoNode, VoteOption.Device)
        : nodes == 4 ? Chance.Of(VoteOption.None, VoteOption.TieBreaker, VoteOption.UnequalVotes, VoteOption.Device)
        : nodes > 1 && Chance.OneIn(4) ? Chance.Of(VoteOption.WaitForAll, VoteOption.LastManStanding)
        : nodes > 1 && Chance.OneIn(7) ? VoteOption.Device
        : VoteOption.None;
}
