namespace Quorum.Managed.Simulation.Tests;

// The nodes, and the network between them.
internal sealed class Cluster
{
    private static readonly TimeSpan Together = TimeSpan.FromMilliseconds(2);

    private readonly List<(NodeSet Senders, NodeSet Receivers)> _drops = [];

    public Cluster(Configuration configuration)
    {
        Configuration = configuration;
        Nodes = [.. Enumerable.Range(1, configuration.Nodes).Select(id => new Node(this, id))];
        Array.ForEach(Nodes, static node => node.StartDaemon());
    }

    // For faults that strike at a certain moment.
    public event Action<Occasion, Node>? Happened;

    public Configuration Configuration { get; }

    public Node[] Nodes { get; }

    public IEnumerable<Daemon> Daemons => Nodes.Select(static node => node.Daemon).OfType<Daemon>();

    // All rings that some node has entered, the oldest first.
    public List<Ring> Rings { get; } = [];

    // The network loses this many of the next tokens, and delivers this many twice.
    public int TokensToLose { get; set; }

    public int TokensToRepeat { get; set; }

    public Moment? TokenLostAt { get; private set; }

    // When a node last got a copy that it cannot tell by its time: together with the token, or of an earlier ring.
    public Moment? StrayCopyAt { get; private set; }

    // The last fault, repair or new ring; in the future while a fault lasts that keeps any side from working.
    public Moment DisturbedUntil { get; private set; }

    public Node this[int id] => Nodes[id - 1];

    public void Disturb(TimeSpan time = default) => DisturbedUntil = Moment.Later(DisturbedUntil, Scheduler.Now + time);

    public void Note(Occasion occasion, Node node) => Happened?.Invoke(occasion, node);

    // Returns the repair.
    public Action Drop(NodeSet senders, NodeSet receivers)
    {
        _drops.Add((senders, receivers));
        return () => _drops.Remove((senders, receivers));
    }

    public Action Cut(NodeSet one, NodeSet other) => Drop(one, other) + Drop(other, one);

    public bool Reaches(int sender, int receiver)
    {
        foreach ((NodeSet senders, NodeSet receivers) in _drops)
        {
            if (senders.Has(sender) && receivers.Has(receiver) && sender != receiver)
            {
                return false;
            }
        }

        return true;
    }

    public void Send(Packet packet, int receiver, TimeSpan delay = default)
    {
        int copies = 1;
        if (packet is Token && TokensToLose + TokensToRepeat > 0)
        {
            if (TokensToLose > 0)
            {
                (copies, TokensToLose, TokenLostAt) = (0, TokensToLose - 1, Scheduler.Now);
            }
            else
            {
                (copies, TokensToRepeat, StrayCopyAt) = (2, TokensToRepeat - 1, Scheduler.Now);
            }

            Disturb();
        }

        for (int copy = 0; copy < copies; copy++)
        {
            Scheduler.After(delay + Chance.Milliseconds(0.1, 0.5), () =>
            {
                if (Reaches(packet.Sender, receiver))
                {
                    NoteStrayCopy(packet, this[receiver]);
                    this[receiver].Daemon?.Receive(packet);
                }
            });
        }
    }

    public void Broadcast(Packet packet, NodeSet receivers)
    {
        foreach (Node node in Nodes)
        {
            if (receivers.Has(node.Id) && node.Daemon is not null && Reaches(packet.Sender, node.Id))
            {
                Send(packet, node.Id);
            }
        }
    }

    private void NoteStrayCopy(Packet packet, Node receiver)
    {
        if (packet is Token token && receiver.Daemon?.Totem is { IsOperational: true } totem)
        {
            bool isTwin = receiver.LastToken is var (last, at) && last == token && Scheduler.Now - at < Together;
            StrayCopyAt = isTwin || token.Ring.Sequence < totem.Ring.Sequence ? Scheduler.Now : StrayCopyAt;
            receiver.LastToken = (token, Scheduler.Now);
        }
    }
}

// A machine with its corosync.
internal sealed class Node(Cluster cluster, int id)
{
    public int Id => id;

    public Cluster Cluster => cluster;

    public Machine Machine { get; } = new();

    // Null while none runs.
    public Daemon? Daemon { get; set; }

    public bool IsOn { get; set; } = true;

    // Those of its corosync.conf, which a reload changes.
    public Timing Timing { get; set; } = cluster.Configuration.Timing;

    // The highest number of a ring that it knows. corosync keeps it on disk.
    public ulong RingSequence { get; set; }

    // The last totem token that has reached it.
    public (Token Token, Moment At)? LastToken { get; set; }

    public void StartDaemon() => Daemon ??= IsOn ? new Daemon(this) : null;

    public override string ToString() => $"node {id}";
}

internal enum Occasion
{
    NodeGathers,
    NodeCommits,
    RingEntered,
    MonitorConnects,
    MessageSent,
    JoinAsked,
    WorkBegins,
    WorkIsTold,
    WorkEnds,
}
