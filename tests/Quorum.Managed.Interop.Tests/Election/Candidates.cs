using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>
/// One process on each node of a cluster, which writes to a common file while it leads. With random numbers its work also
/// ends by itself: <c>LeaderPeer</c>.
/// </summary>
internal sealed class Candidates(CorosyncCluster cluster, string file, Random? random) : IAsyncDisposable
{
    private const int Stop = 19;
    private const int Continue = 18;
    private const int DefaultSeconds = 15;

    // LeaderPeer takes it so, because nothing else sends it.
    private const int StarvePool = 17;

    private readonly Dictionary<int, NodeProcess> _processes = [];
    private int _started;

    /// <summary>The lease durations in seconds, which the processes take in turn. 0 is the default.</summary>
    public string[] Durations { get; init; } = ["0"];

    public TimeSpan LongestDuration =>
        TimeSpan.FromSeconds(Durations.Max(
            static seconds => seconds == "0" ? DefaultSeconds : double.Parse(seconds, CultureInfo.InvariantCulture)));

    public void Start(int node, int clockError = 0)
    {
        string? otherBuild = _started % 2 == 1 ? Environment.GetEnvironmentVariable("QUORUM_LEADER_PEER") : null;
        string peer = Path.Combine(otherBuild ?? AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        string seed = random?.Next().ToString(CultureInfo.InvariantCulture) ?? "";
        string duration = Durations[_started % Durations.Length];
        _processes[node] = cluster.Node(node).StartUrgent("sh", "-c", string.Create(
            CultureInfo.InvariantCulture,
            $"exec dotnet {peer} leader faults {node}.{++_started} {clockError} {duration} {seed} >> {file}"));
    }

    /// <summary>Ends a process by a signal, and starts another one.</summary>
    public async Task ReplaceAsync(int node, int signal, int clockError = 0)
    {
        NodeProcess before = _processes[node];
        before.Signal(signal);
        CommandResult result = await before.WaitAsync(Wait.Bound);
        await before.DisposeAsync();
        Assert.That(result.Error, Is.Empty);
        Start(node, clockError);
    }

    /// <summary>Waits until each node's process is a member of the election's group.</summary>
    public async Task WaitUntilAllHaveJoinedAsync()
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        foreach ((int node, NodeProcess process) in _processes)
        {
            while (!await HasJoinedAsync(node))
            {
                Assert.That(limit.IsCancellationRequested, Is.False, $"Node {node} has no candidate. {process.Error}");
                _ = await Wait.BeforeAskingAgainAsync();
            }
        }
    }

    public void Pause(int node) => _processes[node].Signal(Stop);

    public void Resume(int node) => _processes[node].Signal(Continue);

    public void Starve(int node) => _processes[node].Signal(StarvePool);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess process in _processes.Values)
        {
            await process.DisposeAsync();
        }
    }

    // Below a group's name, each member has an indented line: its id, its node, and the node's address in parentheses.
    private async Task<bool> HasJoinedAsync(int node) =>
        (await cluster.Node(node).RunAsync("corosync-cpgtool")).Output.Split('\n')
            .SkipWhile(static line => line != "quorum_managed.election.faults")
            .Skip(1).TakeWhile(static line => line.StartsWith('\t'))
            .Any(line => line.Contains($" {node} (", StringComparison.Ordinal));
}
