namespace Quorum.Managed.Cli;

// Asks Pacemaker's scheduler what it would do with the services if these nodes went down. It asks when it is created.
internal sealed class ServiceMoves : IAsyncDisposable
{
    private const string Configuration = "/var/lib/pacemaker/cib/cib.xml";

    // Some 100 resources as pcs writes them.
    private const long LargeConfiguration = 128 * 1024;

    private readonly ServicePlan _plan;
    private readonly CancellationTokenSource _end;
    private readonly Task<bool> _answer;

    // nodes: Pacemaker's names. pacemaker: null if all of them are nodes of corosync.
    public ServiceMoves(
        IReadOnlyList<string> nodes, PacemakerView? pacemaker, TimeSpan patience, CancellationToken cancellationToken)
    {
        Nodes = nodes;
        _plan = new ServicePlan(nodes);
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _answer = CrmSimulate.RunAsync(["--live-check", .. nodes.Select(Down)], _plan.Read, patience, _end.Token);

        // --node-down leaves a remote node online. So its connection fails to start with "not configured", after which
        // Pacemaker tries it on no other node.
        string Down(string node) =>
            pacemaker?.RemoteNodes.Any(one => string.Equals(one.Name, node, StringComparison.Ordinal)) == true
                ? $"--op-inject={node}_start_0@{pacemaker.Nodes.First(IsLeft).Name}=6"
                : "--node-down=" + node;

        bool IsLeft(PacemakerNode node) => node.IsOnline && !nodes.Contains(node.Name, StringComparer.Ordinal);
    }

    // Whether the answer takes much longer than that of crm_mon. The file tells that before anybody is asked.
    public static bool AreSlow => new FileInfo(Configuration) is { Exists: true, Length: > LargeConfiguration };

    public IReadOnlyList<string> Nodes { get; }

    // Fencing devices are left out: any node can use one, whether it is started or not.
    public static IEnumerable<PacemakerService> ServicesOn(PacemakerView pacemaker, IReadOnlyList<string> nodes) =>
        pacemaker.Services.Where(service =>
            !service.IsFencingDevice && service.Nodes.Intersect(nodes, StringComparer.Ordinal).Any());

    // Null without an answer.
    public async Task<IReadOnlyList<ServiceMove>?> EndAsync(PacemakerView pacemaker)
    {
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _answer.IsCompletedSuccessfully && await _answer ? _plan.MovesOf(pacemaker) : null;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }
}
