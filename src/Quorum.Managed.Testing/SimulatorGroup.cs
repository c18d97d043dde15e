using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

/// <summary>
/// Runs one <see cref="QuorumSimulator"/> for each node of a cluster, all in this process. Each simulator has its own
/// address, so a test can see both sides of a network partition at the same time.
/// </summary>
/// <remarks>All members are thread-safe.</remarks>
public sealed class SimulatorGroup : IAsyncDisposable
{
    private readonly SortedDictionary<uint, QuorumSimulator> _simulators = [];

    private SimulatorGroup(SimulatedCluster cluster) => Cluster = cluster;

    /// <summary>
    /// The cluster that the group's simulators share. Call the cluster's methods to change what clients see.
    /// </summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>All simulators of the group, ordered by node id.</summary>
    public IReadOnlyCollection<QuorumSimulator> Simulators => _simulators.Values;

    /// <summary>Gets the simulator of the specified node.</summary>
    /// <param name="node">The node's id.</param>
    /// <exception cref="KeyNotFoundException">The cluster has no such node.</exception>
    public QuorumSimulator this[uint node] => _simulators[node];

    /// <summary>
    /// Creates a cluster with the nodes 1 to <paramref name="nodes"/>, which have one vote each, and starts a simulator
    /// for each node.
    /// </summary>
    /// <param name="nodes">The number of nodes. Must be between 1 and 384.</param>
    /// <param name="transport">
    /// How clients exchange messages with the simulators. Defaults to <see cref="IpcConnectionType.SharedMemory"/>.
    /// </param>
    /// <returns>The running group, which the caller must dispose.</returns>
    /// <exception cref="ArgumentException">An argument is out of range.</exception>
    /// <exception cref="PlatformNotSupportedException">The system is not Linux.</exception>
    public static SimulatorGroup Start(int nodes, IpcConnectionType transport = IpcConnectionType.SharedMemory) =>
        Start(new SimulatedCluster(nodes), new QuorumSimulatorOptions { Transport = transport });

    /// <summary>Starts a simulator for each node of a cluster.</summary>
    /// <param name="cluster">The cluster to simulate.</param>
    /// <param name="options">
    /// The options for all simulators. The group replaces their <c>Cluster</c> and <c>Node</c>. If you set
    /// <c>Address</c>, each simulator listens at that address followed by a hyphen and its node id. Otherwise each
    /// simulator gets a unique address.
    /// </param>
    /// <returns>The running group, which the caller must dispose.</returns>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <exception cref="ArgumentException">An option is not valid.</exception>
    /// <exception cref="IOException">An address is already in use.</exception>
    /// <exception cref="PlatformNotSupportedException">The system is not Linux.</exception>
    /// <remarks>
    /// If you set <see cref="QuorumSimulatorOptions.Address"/>, use an abstract name and not a path. With a path, all
    /// sockets are in one directory. Only the quorum service is then separate for each node. For all other services,
    /// every client reaches the first node.
    /// </remarks>
    public static SimulatorGroup Start(SimulatedCluster cluster, QuorumSimulatorOptions options)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(options);
        SimulatorGroup group = new(cluster);
        try
        {
            foreach (NodeId node in cluster.Nodes)
            {
                group._simulators.Add(node.Value, QuorumSimulator.Start(options with
                {
                    Cluster = cluster,
                    Node = node.Value,
                    Address = options.Address is { } address ? AddressOf(node, address) : null,
                }));
            }

            return group;
        }
        catch
        {
            // There is no need to wait for the disposal, because no client knows the addresses.
            _ = group.DisposeAsync().AsTask();
            throw;
        }
    }

    /// <summary>Disposes all simulators of the group. You can call this method more than once.</summary>
    /// <returns>A task that completes when all simulators are disposed.</returns>
    public async ValueTask DisposeAsync()
    {
        foreach (QuorumSimulator simulator in _simulators.Values)
        {
            await simulator.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static IpcAddress AddressOf(NodeId node, IpcAddress address)
    {
        string value = $"{address.Value}-{node}";
        return address.IsPath ? IpcAddress.Path(value) : IpcAddress.Abstract(value);
    }
}
