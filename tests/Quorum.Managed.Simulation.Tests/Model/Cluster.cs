namespace Quorum.Managed.Simulation.Tests;

// The nodes and their network.
internal sealed class Cluster
{
    // The last one that has had each id.
    private readonly Dictionary<int, Node> _machines = [];

    // fileOf: the first file of each node, if they differ.
    public Cluster(Configuration configuration, Func<int, Configuration>? fileOf = null)
    {
        Configuration = configuration;
        Network = new Network(this);
        Nodes = [.. configuration.All.Ids.Select(id => Install((int)id.Value))];
        foreach (Node node in Nodes)
        {
            node.File = fileOf?.Invoke(node.Id) ?? configuration;
            node.StartDaemon();
        }
    }

    // For faults that strike at a certain moment.
    public event Action<Occasion, Node>? Happened;

    // The administrator's newest file. Each node has its own.
    public Configuration Configuration { get; set; }

    public Network Network { get; }

    // Those that have been switched on, and not retired since.
    public Node[] Nodes { get; set; }

    public IEnumerable<Daemon> Daemons => Nodes.Select(static node => node.Daemon).OfType<Daemon>();

    // All rings that some node has entered, the oldest first.
    public List<Ring> Rings { get; } = [];

    // An administrator can rename the first node, in a cluster without elections.
    public string FirstName { get; set; } = Configuration.NameOf(1);

    // Whether no clock was set, and nobody has named a token of another scheme.
    public bool AreTokensOfClock { get; set; } = true;

    // The highest token that an elected leader has had, or that a candidate has heard from a stranger.
    public ulong HighestToken { get; set; }

    public bool LosesMessages { get; set; }

    // The last fault, repair or new ring; in the future while a fault lasts that keeps any side from working.
    public Moment DisturbedUntil { get; private set; }

    public Node this[int id] => _machines[id];

    // A new machine, whose corosync does not run yet.
    public Node Install(int id) => _machines[id] = new Node(this, id);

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

    public bool IsRetired { get; set; }

    // Its corosync.conf.
    public Configuration File { get; set; } = cluster.Configuration;

    // A file with a mistake, which a reload finds in its place. corosync does not start with it, so the administrator
    // corrects it then.
    public Configuration? RefusedFile { get; set; }

    // What its corosync runs with, or has run with last.
    public Configuration Configuration { get; private set; } = cluster.Configuration;

    public Configuration? FormerConfiguration { get; private set; }

    public Timing Timing => Configuration.Timing;

    // It takes no packets from a node that it does not list, and sends none to it.
    public NodeSet Links { get; private set; }

    // When its configuration last changed, and when a reload was last refused.
    public Moment ReloadedAt { get; private set; }

    public Moment? RefusedAt { get; set; }

    // The highest number of a ring that it knows. corosync keeps it on disk.
    public ulong RingSequence { get; set; }

    // The rings that it has entered whose members had the majority, by its own list at some time in that ring.
    public List<Ring> ExclusiveRings { get; } = [];

    public Ring? LastExclusiveRing => ExclusiveRings.LastOrDefault();

    // The last ring in which it had no sign that any node was missing, and the last one in which it had. A reload can
    // make one ring both.
    public Ring? LastWholeRing { get; private set; }

    public Ring? LastPartialRing { get; private set; }

    public void Falter(TimeSpan time) => FalteredUntil = Moment.Later(FalteredUntil, Scheduler.Now + time);

    public void StartDaemon()
    {
        if (IsOn && Daemon is null)
        {
            RefusedFile = null;
            TakeFile();
            Daemon = new Daemon(this);
        }
    }

    // The model delivers a message with the token, and so a node that is deleted needs a moment to get the reload.
    public void TakeFile()
    {
        if (File != Configuration)
        {
            (ReloadedAt, FormerConfiguration, Configuration) = (Scheduler.Now, Configuration, File);
        }

        Links += File.All;
        if (Links != File.All)
        {
            Scheduler.After(TimeSpan.FromMilliseconds(10), () => Links = Configuration.All);
        }
    }

    // After each change of its ring, its list or its expected votes.
    public void JudgeRing()
    {
        Ring ring = Daemon!.Totem.Ring;
        if (Configuration.IsExclusive(ring.Members) && LastExclusiveRing != ring)
        {
            ExclusiveRings.Add(ring);
            ring.IsExclusive = true;
        }

        bool expectsMore = Daemon.HasRefused && Daemon.Votes.Barrier > Configuration.AllVotes;
        bool isWhole = ring.Members.HasAll(Configuration.All) && !expectsMore;
        (LastWholeRing, LastPartialRing) = isWhole ? (ring, LastPartialRing) : (LastWholeRing, ring);
    }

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
    CandidateJoins,
    KeyIsMissed,
    StatisticIsRead,
    WorkBegins,
    WorkIsTold,
    WorkEnds,
    LeaderSpeaks,
    LeaseRenewed,
    LeaseNearsEnd,
}
