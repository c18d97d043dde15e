namespace Quorum.Managed.Simulation.Tests;

// What the daemon has told one monitor, or one election, over all of its connections. The checker judges by this, and
// never by what the library believes.
internal sealed class Client(UserProcess process, string name)
{
    private readonly List<(Moment Until, Timing Timing)> _timings = [];
    private readonly Dictionary<bool, string> _nodeLists = [];
    private object? _leasedMonitor;
    private bool _sawCandidates;

    public UserProcess Process => process;

    // Its SharedMemoryDirectory, by which the model tells the clients of a process apart.
    public string Directory { get; } = $"/{process.Number}/{name}";

    // To each service.
    public int[] Requests { get; } = new int[4];

    public int Connects { get; private set; }

    // How often it has read a node list for the first time, or after a real change.
    public int NewNodeLists { get; private set; }

    // These counts at the beginning of some seconds, and whether all was well then.
    public (Moment Since, int[] Requests, int Connects, int NewNodeLists, bool IsCalm) Counted { get; set; } =
        (default, new int[4], 0, 0, false);

    // The attempts that have failed in a row, since it last connected to that service or to quorum.
    public Dictionary<Service, (int Count, Moment Since)> Failures { get; } = [];

    // When its last attempt to connect to quorum failed, and whether another one has begun.
    public Moment TriedAt { get; set; }

    public bool IsConnecting { get; set; }

    // When a daemon last denied it a service.
    public Dictionary<Service, Moment> Denials { get; } = [];

    // What its monitor has published last, and since when that has been a yes. Of an election, the leased monitor.
    public (QuorumMonitorOptions Options, QuorumSnapshot Snapshot)? Published { get; set; }

    public Moment YesSince { get; set; }

    // When it last said that corosync has not answered in time.
    public Moment? StaleAt { get; set; }

    // Since when it has said so without an error.
    public Moment? SilentSince { get; set; }

    // Its last connection that gets notifications of quorum.
    public QuorumSession? Tracker { get; set; }

    public int Trackers { get; set; }

    public bool HasHadMonitor { get; set; }

    // Whether it has ever joined the group of Pacemaker's leader.
    public bool HasBeenPresent { get; set; }

    // What its monitor has read to judge corosync's yes.
    public Readings Readings { get; } = new();

    // The daemon's ring when that connection was made, and whether its services were still synchronising.
    public (Ring Ring, bool IsChanging)? FirstRing { get; set; }

    // Since when its monitor has said yes in this ring, and not that the ring is changing. Null while it does not.
    public (ulong Ring, Moment Since)? Steady { get; set; }

    public bool IsConnected => Tracker is { HasEnded: false };

    public bool HasHeardNo { get; set; }

    // When the last claim or message of a leader was sent that it has read itself, and how many there were since its
    // last claim.
    public Moment HeldSince { get; set; }

    public int MessagesBack { get; set; }

    // Whether this is an election's, whose monitor renews its lease.
    public bool IsElection { get; init; }

    // When the last question was sent that was answered with yes while the newest node list had its quorum
    // notification, and the ring of that notification.
    public (Moment AskedAt, ulong Ring)? Yes { get; set; }

    // The same, leaving out the answers of a daemon that the others had excluded while it was stalled.
    public Moment? CurrentYesAskedAt { get; set; }

    // When the daemon last said no or ended the connection, and whether it has said yes since.
    public Moment? RefusedAt { get; set; }

    public bool IsRefused { get; set; }

    // When it first connected.
    public Moment? FirstConnectedAt { get; set; }

    // The last ring of which it was told that nodes have left.
    public ulong RingOfLoss { get; set; }

    // The newest node list, and when it was sent.
    public (Ring Ring, Moment At)? Listed { get; set; }

    // The highest token of a term whose messages were sent to its present connection to the candidates' group.
    public ulong TokenHeard { get; set; }

    // How often it has joined that group, and who was in the group in its ring when it last claimed the lead.
    public int Joins { get; set; }

    public (Client Client, int Joins)[] ClaimAudience { get; set; } = [];

    // The connections of the leaders whose messages it has read.
    public HashSet<Session> LeadersHeard { get; } = [];

    // Its last connection to that group.
    public CpgSession? Candidate { get; set; }

    // When it had last read of a ring with new nodes there, at the time of that claim.
    public Moment NewNodesBeforeClaimAt { get; set; }

    // Whether it has read the votes since it last connected.
    public bool KnowsVotes { get; set; }

    // The timeouts that its leased monitor has read last, and since when they differ from those before.
    public Timing? LastTiming => _timings.Count == 0 ? null : _timings[^1].Timing;

    public Moment TimingChangedAt { get; private set; }

    // When it has found the candidates' group empty after it had found members there. Only Pacemaker's leader looks.
    public Moment? CandidatesGoneAt { get; private set; }

    // When it last found a candidate on each node.
    public Dictionary<int, Moment> CandidateSeenAt { get; } = [];

    public bool HasClaimed { get; set; }

    public bool HasFoundNoPacemaker { get; set; }

    // The last token that a stranger has named to it, on which connection, and when.
    public (ulong Token, Session Group, Moment At)? Outbid { get; set; }

    public void NoteConnected(Service service)
    {
        Connects++;
        Failures.Remove(service);
        if (service == Service.Quorum)
        {
            Failures.Clear();
        }
    }

    // The names and the votes are read apart, so each list is new to both readers.
    public void NoteNodeList(string file, bool isForNames)
    {
        NewNodeLists += _nodeLists.GetValueOrDefault(isForNames) == file ? 0 : 1;
        _nodeLists[isForNames] = file;
    }

    // The clock can be set for the second time between an answer and the reading of the record: QuorumSession.
    public void NoteClockSet()
    {
        if (Tracker?.Daemon is { WasClockSetInStall: true, Outdated: var (ring, _, _) } && Yes?.Ring == ring.Sequence)
        {
            CurrentYesAskedAt = Yes.Value.AskedAt;
        }
    }

    // The record can be cleared between an answer and its reading too.
    public void NoteStatisticsCleared()
    {
        if (Tracker is { Daemon: { HasForgottenStall: true, Outdated: var (ring, wokeAt, _) } } tracker
            && !(tracker.NamedStallAt > wokeAt) && Yes?.Ring == ring.Sequence)
        {
            CurrentYesAskedAt = Yes.Value.AskedAt;
        }
    }

    public void NoteCandidates(int[] nodes)
    {
        (CandidatesGoneAt, _sawCandidates) = (_sawCandidates ? Scheduler.Now : CandidatesGoneAt, nodes.Length > 0);
        Array.ForEach(nodes, node => CandidateSeenAt[node] = Scheduler.Now);
    }

    public void NoteTiming(object monitor, Timing timing)
    {
        if (monitor != _leasedMonitor)
        {
            _leasedMonitor = monitor;
            _timings.Clear();
        }

        TimingChangedAt = (LastTiming ?? timing) != timing ? Scheduler.Now : TimingChangedAt;
        _timings.RemoveAll(known => known.Timing == timing);
        _timings.Add((Scheduler.Now, timing));
    }

    // The shortest and the longest consensus timeout that it has read, last or within this time.
    public (TimeSpan Shortest, TimeSpan Longest) ConsensusWithin(TimeSpan time)
    {
        TimeSpan last = (LastTiming ?? process.Node.Timing).Consensus;
        (TimeSpan shortest, TimeSpan longest) = (last, last);
        foreach ((Moment until, Timing timing) in _timings)
        {
            if (Scheduler.Now - until < time)
            {
                shortest = timing.Consensus < shortest ? timing.Consensus : shortest;
                longest = timing.Consensus > longest ? timing.Consensus : longest;
            }
        }

        return (shortest, longest);
    }
}
