using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// A ring, from the moment at which its lowest node proposes it. Not every ring is finished.
internal sealed class Ring(ulong sequence, NodeSet members)
{
    private readonly Moment[] _passedAt = new Moment[10];
    private readonly Dictionary<Node, TimeSpan> _consensusByNode = [];
    private readonly Dictionary<TimeSpan, Moment> _lastPassByConsensus = [];
    private Moment _lastPassAt;
    private Moment _gapEndedAt;

    public ulong Sequence => sequence;

    public NodeSet Members => members;

    public RingId Id => new(new NodeId((uint)members.Lowest), sequence);

    // When the last of its members took it. Its proposal can have waited in the network for long.
    public Moment CommittedAt { get; set; }

    // Whether it has had the majority, by the list of any of its members.
    public bool IsExclusive { get; set; }

    // The members whose machines have been retired since.
    public NodeSet Retired { get; set; }

    // How long its members need to finish it, if nothing is lost.
    public TimeSpan TimeToCommit { get; } = Chance.Milliseconds(0, Chance.Of(20, 80));

    // How often its token goes round in that time: twice to commit it, and then for the messages of the rings before.
    // The more of those have to be sent again, the more rounds it takes.
    public int RoundsToFinish { get; } = Chance.Of(4, 6, 8);

    // The nodes that have finished it.
    public NodeSet Entered { get; set; }

    // Its messages in their agreed order. Each is what it does to a daemon that delivers it.
    public List<Action<Daemon>> Messages { get; } = [];

    // The ring from which each member came, and how many of that ring's messages it had.
    public Dictionary<int, (Ring Ring, int Delivered)> Origins { get; } = [];

    // Every member has passed on its token at this time or later. No lease of this ring may count from a later time.
    public Moment WholeAt { get; private set; }

    // The longest consensus timeout under which its token went round. A later reload makes no lease of it longer.
    public TimeSpan Consensus { get; private set; }

    // The numbers do not show that, because a new machine knows none.
    public bool IsOlderThan(Ring other) => CommittedAt < other.CommittedAt;

    // The last time at which its token had stood still for longer than on an idle ring.
    public Moment LastGapAt(Timing timing) =>
        Scheduler.Now - _lastPassAt > timing.Hold * 1.05 ? Scheduler.Now : _gapEndedAt;

    // The latest end of its leases without their margin, if none is longer than this. Each consensus timeout counts
    // only from the last round under it.
    public Moment LeasesEndAt(TimeSpan longest) => _lastPassByConsensus
        .Select(pass => Moment.Earlier(pass.Value, WholeAt) + (pass.Key < longest ? pass.Key : longest))
        .Aggregate(WholeAt, static (latest, end) => Moment.Later(latest, end));

    // The consensus timeout under which this node last passed on its token; null if it never has.
    public TimeSpan? ConsensusOn(Node node) => _consensusByNode.TryGetValue(node, out TimeSpan time) ? time : null;

    public void NotePassed(Node node)
    {
        (_gapEndedAt, _lastPassAt) = (LastGapAt(node.Timing), Scheduler.Now);
        _passedAt[node.Id] = Scheduler.Now;
        _consensusByNode[node] = node.Timing.Consensus;
        _lastPassByConsensus[node.Timing.Consensus] = Scheduler.Now;
        WholeAt = _passedAt[members.After(node.Id)];
        Consensus = node.Timing.Consensus > Consensus ? node.Timing.Consensus : Consensus;
    }

    public override string ToString() => $"ring {sequence} of {members}";
}

internal abstract record Packet(int Sender);

// Hop counts from the proposal of the ring, so a copy has the same. Messages: how many the ring has had.
internal sealed record Token(int Sender, Ring Ring, int Hop, int Messages) : Packet(Sender);

// What a node that forms a ring knows: whom it has heard of, and whom it has given up.
internal sealed record Join(int Sender, ulong Sequence, NodeSet Known, NodeSet Failed) : Packet(Sender);

// The lowest node of a ring looks for other rings.
internal sealed record MergeDetect(int Sender) : Packet(Sender);

// A node has something to send, so the lowest one must not hold the token.
internal sealed record ReleaseToken(int Sender, Ring Ring) : Packet(Sender);
