using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// Plays a daemon, and the messages of a lease, to an evaluator with leased assurance, at corosync's own timing for
// three nodes. Times are in milliseconds.
internal sealed class LeaseScene
{
    public const int Token = 3650;
    public const int Consensus = 4380;
    public const int Retransmit = 869;
    public const int MessageInterval = 1304;
    public const int Margin = 100;
    public const int Lease = Consensus - Margin;

    // While a proof is late, the counters are read this often.
    public const int ReadingInterval = 55;

    private const int Hold = 685;

    private readonly Moment _start;
    private RingId _ring = new(new NodeId(1), 9);
    private bool _isNewRing;
    private int _sinceToken;
    private int _sinceLook;

    public LeaseScene(QuorumMonitorOptions? options = null)
    {
        _start = Time.Now();
        Evaluator = new QuorumEvaluator(
            (options ?? new()) with { Assurance = QuorumAssurance.Leased, MaxStaleness = TimeSpan.FromSeconds(20) },
            Time);
        Evaluator.Started();
    }

    public static NodeList All { get; } = Nodes(1, 2, 3);

    public SuspendableTimeProvider Time { get; } = new();

    public QuorumEvaluator Evaluator { get; }

    public TotemTokenTiming? Timing { get; set; } = TimingOf(Token, Consensus, Retransmit);

    public TotemTokenState State { get; set; } = new(1000, 9, 8, 7);

    public bool IsUnavailable { get; set; }

    // Readings of the counters time out, while questions are answered.
    public bool IsSlow { get; set; }

    // Nodes 1 and 2 have the majority. Five nodes have a vote, so that every ring here may have excluded somebody.
    public ConfiguredVotes? Votes { get; set; } = VotesOf((1, 2), (2, 2), (3, 1), (4, 1), (5, 1));

    public bool Quorate { get; set; } = true;

    // The daemon has model V0: no node lists.
    public bool IsV0 { get; set; }

    // How often the counters were read.
    public int Readings { get; private set; }

    public RingId Ring => _ring;

    public QuorumSnapshot Now => Evaluator.Snapshot;

    public int Elapsed => (int)(Time.Now() - _start).TotalMilliseconds;

    // The time at which the lease ends.
    public int End => (int)(Moment.At(Now.LeaseEnd!.Value) - _start).TotalMilliseconds;

    public static NodeList Nodes(params uint[] ids) => NodeList.Create([.. ids.Select(id => new NodeId(id))]);

    public static ConfiguredVotes VotesOf(params (uint Id, ulong Votes)[] nodes) =>
        new(nodes.ToDictionary(static node => new NodeId(node.Id), static node => node.Votes), false, 0, null, false);

    public static TotemTokenTiming TimingOf(int token, int consensus, int retransmit) => new(
        TimeSpan.FromMilliseconds(token), TimeSpan.FromMilliseconds(consensus), TimeSpan.FromMilliseconds(retransmit));

    // A monitor that connects, and an idle ring until it says yes.
    public static LeaseScene Quorately(QuorumMonitorOptions? options = null, bool isV0 = false)
    {
        LeaseScene scene = new(options) { IsV0 = isV0 };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        return scene;
    }

    public void Connect()
    {
        Evaluator.Connected(Time.Now());
        Tell(All);
    }

    public void Tell(NodeList members, bool quorate = true, NodeList joined = default, NodeList left = default)
    {
        RingId ring = _ring = new(new NodeId(1), _ring.Sequence + 4);
        _isNewRing = true;
        Quorate = quorate;
        if (IsV0)
        {
            Evaluator.Notified(new QuorumChangedV0(quorate, ring.Sequence, members), Time.Now());
        }
        else
        {
            Evaluator.Notified(new NodeListChanged(ring, members, joined, left), Time.Now());
            Evaluator.Notified(new QuorumChanged(quorate, ring, members), Time.Now());
        }

        Look();
    }

    // The counters of a ring that is being formed, and of one that was formed.
    public void Gather() => State = State with { GatherEntered = State.GatherEntered + 1 };

    public void Form() => State = State with
    {
        CommitEntered = State.CommitEntered + 1,
        OperationalEntered = State.OperationalEntered + 1,
    };

    // A ring is formed, and another one takes its place before it is reported.
    public void FormUnreported()
    {
        Form();
        _ring = _ring with { Sequence = _ring.Sequence + 4 };
    }

    public void Arrive(int tokens = 1)
    {
        State = State with { Received = State.Received + (ulong)tokens };
        _sinceToken = 0;
    }

    // hasToken: the token goes round, so messages come back.
    public void Pass(int time, bool hasToken = true)
    {
        for (int end = Elapsed + time; Elapsed < end;)
        {
            Step(hasToken);
        }
    }

    public int PassUntil(Predicate<QuorumSnapshot> condition, bool hasToken = true)
    {
        int from = Elapsed;
        while (!condition(Now))
        {
            Assert.That(Elapsed - from, Is.LessThan(60_000), $"The evaluator says: {Now}");
            Step(hasToken);
        }

        return Elapsed - from;
    }

    // A pair of messages was sent now, and has come back in that ring.
    public void Prove(RingId ring)
    {
        Evaluator.ConfigurationRead(new DaemonConfiguration(Timing, null, OnlyTiming: true, Time.Now()));
        Evaluator.ProofRead(new ProofResult(new RingProof(ring, Time.Now()), null));
    }

    // Does what the evaluator asks of a monitor's next question.
    public void Look()
    {
        ProbePlan plan = Evaluator.Plan;
        if (plan.ReadConfiguration || plan.Lease is { ReadTimeouts: true })
        {
            Evaluator.ConfigurationRead(new DaemonConfiguration(Timing, Votes, !plan.ReadConfiguration, Time.Now()));
        }

        TotemTokenState? state = IsUnavailable || IsSlow ? null : State;
        TotemTokenReading? reading = plan.ReadToken ? new(state, IsUnavailable, Time.Now()) : null;
        Readings += plan.ReadToken ? 1 : 0;
        Evaluator.Answered(Quorate, Time.Now(), Evaluator.Notifications, reading);
        _sinceLook = 0;
    }

    private void Step(bool hasToken)
    {
        Time.Advance(TimeSpan.FromMilliseconds(1));
        if (++_sinceToken >= Hold && hasToken)
        {
            Arrive();
        }

        ProbePlan plan = Evaluator.Plan;
        if (hasToken && plan.Lease?.MessageInterval is { } interval
            && (_isNewRing || Elapsed % (int)Math.Ceiling(interval.TotalMilliseconds) == 0))
        {
            _isNewRing = false;
            Prove(_ring);
        }

        if (++_sinceLook >= Math.Min(500, plan.Within?.TotalMilliseconds ?? 500) || plan.Lease?.WaitEnd == Time.Now())
        {
            Look();
        }
    }
}
