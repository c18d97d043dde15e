using System.Diagnostics;

namespace Quorum.Managed.Gateway;

// The monitors behind the gateway's two kinds of answers. Several nodes may be ready at the same time, so the state
// Quorate of a live monitor is enough for that, and it continues when another node dies. Something that only one node
// may have, such as keepalived's address, needs a lease. If the user has chosen an assurance, or if nothing needs a
// lease, one monitor serves both.
internal sealed class Monitors : IAsyncDisposable
{
    private readonly Stopwatch _sinceStart = Stopwatch.StartNew();

    public Monitors(GatewayOptions options, ILogger<Monitors> logger)
    {
        MaxStaleness = options.MaxStaleness;
        Ready = Create("gateway", options.Assurance ?? QuorumAssurance.Live);
        HasLease = options.Assurance is null && (options.StateFiles.Count > 0 || options.OnChange is not null);
        Alone = HasLease ? Create("gateway-lease", QuorumAssurance.Leased) : Ready;

        QuorumMonitor Create(string name, QuorumAssurance assurance) => new(new QuorumMonitorOptions
        {
            Name = name,
            Connection = options.Connection,
            Assurance = assurance,
            MaxStaleness = MaxStaleness,
            LeaseMargin = options.LeaseMargin,
            UnobservedError = logger.Unobserved,
        });
    }

    public TimeSpan MaxStaleness { get; }

    // For HTTP, the metrics, the page and the service manager.
    public QuorumMonitor Ready { get; }

    // For the state file and the command.
    public QuorumMonitor Alone { get; }

    // Whether the state file and the command have their own monitor, which uses leases.
    public bool HasLease { get; }

    // How long the gateway has been running.
    public TimeSpan SinceStart => _sinceStart.Elapsed;

    public void Start()
    {
        Ready.Start();
        if (HasLease)
        {
            Alone.Start();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Alone.DisposeAsync();
        await Ready.DisposeAsync();
    }
}
