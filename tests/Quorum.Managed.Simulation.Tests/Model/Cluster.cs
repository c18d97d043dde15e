namespace Quorum.Managed.Simulation.Tests;

// The nodes and their network.
internal sealed class Cluster
{
    public Cluster(Configuration configuration)
    {
        Configuration = configuration;
        Network = new Network(this);
        Nodes = [.. Enumerable.Range(1, configuration.Nodes).Select(id => new Node(this, id))];
        Array.ForEach(Nodes, static node => node.StartDaemon());
    }

    // For faults that strike at a certain moment.
    public event Action<Occasion, Node>? Happened;

    public Configuration Configuration { get; }

    public Network Network { get; }

    public Node[] Nodes { get; }

    public IEnumerable<Daemon> Daemons => Nodes.Select(static node => node.Daemon).OfType<Daemon>();

    // All rings that some node has entered, the oldest first.
    public List<Ring> Rings { get; } = [];

    // An administrator can rename the first node, in a cluster without elections.
    public string FirstName { get; set; } = Configuration.NameOf(1);

    // Whether no clock was set, and nobody has named a token of another scheme.
    public bool AreTokensOfClock { get; set; } = true;

    public bool LosesMessages { get; set; }

    public Moment ReloadedAt { get; set; }

    // The last fault, repair or new ring; in the future while a fault lasts that keeps any side from working.
    public Moment DisturbedUntil { get; private set; }

    public Node this[int id] => Nodes[id - 1];

    public void Disturb(TimeSpan time = default) => DisturbedUntil = Moment.Later(DisturbedUntil, Scheduler.Now + time);

    public void Note(Occasion occasion, Node node) => Happened?.Invoke(occasion, node);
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

    // The end of the last stall, trouble or long synchronisation of its daemons.
    public Moment FalteredUntil { get; private set; }

    // Those of its corosync.conf, which a reload changes.
    public Timing Timing { get; set; } = cluster.Configuration.Timing;

    // The highest number of a ring that it knows. corosync keeps it on disk.
    public ulong RingSequence { get; set; }

    // The last ring that it has entered whose members had the majority.
    public Ring? LastExclusiveRing { get; set; }

    public void Falter(TimeSpan time) => FalteredUntil = Moment.Later(FalteredUntil, Scheduler.Now + time);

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
    KeyIsMissed,
    StatisticIsRead,
    WorkBegins,
    WorkIsTold,
    WorkEnds,
    LeaderSpeaks,
    LeaseRenewed,
    LeaseNearsEnd,
}
