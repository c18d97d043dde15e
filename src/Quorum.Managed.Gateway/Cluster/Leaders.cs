namespace Quorum.Managed.Gateway;

// Shows who leads in the elections that --leader names. The gateway only watches, and is never a candidate.
internal sealed class Leaders : IAsyncDisposable
{
    private readonly QuorumMonitor _monitor;
    private readonly LeaderElection[] _elections;

    public Leaders(GatewayOptions options, Monitors monitors, ILogger<Leaders> logger)
    {
        _monitor = monitors.Ready;
        LeaderElectionOptions election = new() { Connection = options.Connection, UnobservedError = logger.Unobserved };
        _elections = [.. options.Leaders.Select(name => new LeaderElection(name, election))];
    }

    public IReadOnlyList<ILeaderElection> Elections => _elections;

    public void Start() => Array.ForEach(_elections, static election => election.Start());

    // Returns null if --leader does not name the election. Otherwise clients could make up elections, and each would
    // cost connections to corosync.
    public ILeaderElection? Find(string name) =>
        Array.Find(_elections, election => string.Equals(election.Name, name, StringComparison.Ordinal));

    // Whether this node leads. It must also be quorate, because a node that is cut off does not hear of other leaders.
    public bool LeadsHere(ILeaderElection election) =>
        _monitor.Current.IsQuorate && election.Leader is { IsThisNode: true };

    // Whether a leader among these members has had time to answer. Just after a start or a heal, it has not.
    public static bool HasListened(ILeaderElection election, QuorumSnapshot snapshot) =>
        ((LeaderElection)election).HasListenedTo(snapshot.RingSequence);

    public async ValueTask DisposeAsync()
    {
        foreach (LeaderElection election in _elections)
        {
            await election.DisposeAsync();
        }
    }
}
