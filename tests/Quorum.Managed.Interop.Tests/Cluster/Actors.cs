using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

/// <summary>
/// A leased monitor and a candidate on each node of a cluster. Each that begins to act looks whether another side acts.
/// </summary>
internal sealed class Actors : IAsyncDisposable
{
    private readonly string _name = "actors-" + Guid.NewGuid().ToString("N");
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _overlaps = new();
    private readonly QuorumMonitor[] _monitors;
    private readonly LeaderElection[] _elections;
    private readonly Task[] _candidates;

    public Actors(CorosyncCluster cluster)
    {
        QuorumEndpoint[] endpoints = [.. cluster.Nodes.Select(static node => QuorumEndpoint.Path(node.SocketPath))];
        _monitors =
        [
            .. endpoints.Select(static endpoint => new QuorumMonitor(new QuorumMonitorOptions
            {
                Connection = PatientOptions.At(endpoint),
                Assurance = QuorumAssurance.Leased,
                ReconnectMaxDelay = TimeSpan.FromMilliseconds(500),
            })),
        ];
        _elections =
        [
            .. endpoints.Select(endpoint => new LeaderElection(
                _name,
                new()
                {
                    Connection = PatientOptions.At(endpoint),
                    Source = LeaderSource.Election,

                    // A term then ends with its node's lease, and the tests need not wait for the next leader.
                    LeaseDuration = TimeSpan.FromMilliseconds(1),

                    // On a busy machine, late work must fail its test, and not end the runner.
                    ExitDelay = Timeout.InfiniteTimeSpan,
                })),
        ];
        foreach (QuorumMonitor monitor in _monitors)
        {
            monitor.Changed += (_, _) => CompareLeases();
            monitor.Start();
        }

        _candidates = [.. _elections.Select(StandAsync)];
    }

    /// <summary>Each time that two sides had a lease, or two nodes led.</summary>
    public IReadOnlyCollection<string> Overlaps => _overlaps;

    /// <summary>
    /// Waits until each of these quorate nodes has a lease in the ring of its side or is refused one, and each side
    /// with a lease has a leader or is refused one.
    /// </summary>
    public async Task SettleAsync(IEnumerable<(int Node, int[] Side)> quorate)
    {
        foreach ((int node, int[] side) in quorate)
        {
            try
            {
                await Wait.UntilAsync(
                    () => IsSettled(node, side), $"a lease and a leader for node {node}, or a refusal");
            }
            catch (TimeoutException e)
            {
                throw new TimeoutException(string.Join('\n', side.Select(Describe).Prepend(e.Message)), e);
            }
        }

        CompareLeases();
        CompareLeaders();
    }

    /// <summary>Waits until two sides have <c>leases</c>, or <c>leaders</c>, at the same time.</summary>
    public Task UntilTwoAsync(string kind) => Wait.UntilAsync(
        () =>
        {
            CompareLeases();
            CompareLeaders();
            return _overlaps.Any(overlap => overlap.StartsWith(kind, StringComparison.Ordinal));
        },
        "two " + kind);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_candidates);
        foreach (IAsyncDisposable actor in _elections.Concat<IAsyncDisposable>(_monitors))
        {
            await actor.DisposeAsync();
        }

        _stop.Dispose();
        File.Delete("/dev/shm/quorum_managed.election." + _name);
    }

    private bool IsSettled(int node, int[] side) => _monitors[node - 1].Current is var now
        && now.Members.Select(static id => (int)id.Value).Order().SequenceEqual(side)
        && (now.UnknownReason == QuorumUnknownReason.NotExclusive || (now.IsQuorate && IsDecided(side)));

    private string Describe(int node) => $"node {node}: {_monitors[node - 1].Current}; its candidate is "
        + $"{_candidates[node - 1].Status}: {_elections[node - 1].Error?.Message}";

    private bool IsDecided(int[] side) => side.Select(node => _elections[node - 1]).Any(static election =>
        election.Current is not null
        || election.Error?.Message.Contains("at least three nodes", StringComparison.Ordinal) == true
        || election.Error?.Message.Contains("'two_node: 1' is left over. To elect", StringComparison.Ordinal) == true);

    // The first lease is read again after the second, so both have held at one moment.
    private void CompareLeases()
    {
        foreach (QuorumMonitor one in _monitors)
        {
            foreach (QuorumMonitor other in _monitors)
            {
                if (one.Current is { IsQuorate: true } first && other.Current is { IsQuorate: true } second
                    && !first.Members.Any(second.Members.Contains) && one.Current.Version == first.Version)
                {
                    _overlaps.Enqueue($"leases: {first}, and {second}");
                }
            }
        }
    }

    private void CompareLeaders()
    {
        Leadership?[] terms = [.. _elections.Select(static election => election.Current)];
        int[] nodes = [.. Enumerable.Range(1, terms.Length)
            .Where(node => terms[node - 1] is { } term && _elections[node - 1].Current == term)];
        if (nodes.Length > 1)
        {
            _overlaps.Enqueue($"leaders: nodes {string.Join(" and ", nodes)}");
        }
    }

    private async Task StandAsync(LeaderElection election)
    {
        try
        {
            await election.RunWhileLeaderAsync(LeadAsync, cancellationToken: _stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The test is over.
        }

        Task LeadAsync(Leadership own, CancellationToken cancellationToken)
        {
            CompareLeaders();
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
