using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Testing;

/// <summary>
/// Simulates corosync on one node of a <see cref="SimulatedCluster"/>, inside this process. Clients connect to it with
/// the real wire protocol, so native libraries and corosync's own tools also work with it.
/// </summary>
/// <remarks>
/// <para>
/// The simulator runs only on Linux, and needs neither corosync nor root. It has no thread of its own, and all members
/// are thread-safe.
/// </para>
/// <para>
/// Like corosync, it creates files in /dev/shm for each connection. They are removed when the client disconnects or the
/// simulator is disposed.
/// </para>
/// <para>
/// It provides the services quorum, votequorum, cmap (keys and statistics), cfg (nodes and links) and cpg (group
/// messages). The quorum service listens at <see cref="Address"/>, and clients derive the addresses of the other
/// services from that address. Clients cannot stop the node through cfg.
/// </para>
/// <para>
/// cmap provides the cluster's name, nodes, members, votes and totem timeouts. Its statistics show the links, the times
/// when corosync was paused, and a counter of totem tokens. That counter follows the clock in
/// <see cref="QuorumSimulatorOptions.TimeProvider"/>. It stands still while the node is down, frozen or hung. The only
/// keys that clients can write are <c>stats.clear.*</c>.
/// </para>
/// </remarks>
public sealed class QuorumSimulator : IAsyncDisposable
{
    private static int _started;
    private readonly SimulatorServer _server;

    private QuorumSimulator(SimulatorServer server) => _server = server;

    /// <summary>
    /// The cluster to which the simulated node belongs. Call the cluster's methods to change what clients see.
    /// </summary>
    public SimulatedCluster Cluster => _server.Cluster;

    /// <summary>The id of the node whose corosync is simulated.</summary>
    public uint Node => _server.Options.Node;

    /// <summary>The address at which the simulator's quorum service listens while the simulated node is up.</summary>
    public IpcAddress Address => _server.Address;

    /// <summary>
    /// The simulator's address as text, in the form <c>abstract:NAME</c> or <c>unix:PATH</c>. You can pass it to
    /// <c>QuorumEndpoint.Parse</c>, on the command line, or in the environment variable QUORUM_ENDPOINT.
    /// </summary>
    public string Endpoint => Address.ToString();

    /// <summary>
    /// The address at which the simulator provides cmap, corosync's service for configuration keys and statistics, or
    /// <see langword="null"/> if cmap is not available.
    /// </summary>
    /// <remarks>
    /// The address is derived from <see cref="Address"/>, in the same way as clients derive it. cmap is not available
    /// while the node is down. It is also not available if its address is already in use or cannot be used. Such an
    /// address does not affect the quorum service.
    /// </remarks>
    public IpcAddress? CmapAddress => Cluster.Locked(() => _server.CmapAddress);

    /// <summary>The number of clients that are currently connected to the quorum service.</summary>
    public int ConnectionCount => Cluster.Locked(() => _server.QuorumService.Sessions.Length);

    /// <summary>
    /// The number of notifications that the quorum service has not yet been able to send. Notifications wait in memory
    /// while a client's ring buffer or socket is full, and while <see cref="SimulatorFault.Hang"/> is in effect.
    /// </summary>
    public long QueuedEvents => Cluster.Locked(
        () => _server.QuorumService.Sessions.Sum(static session => (long)session.QueuedEvents));

    /// <summary>
    /// Starts a simulator. If the simulated node is up, clients can connect as soon as this method returns.
    /// </summary>
    /// <param name="options">
    /// The options, or <see langword="null"/> for the defaults. By default, the simulator is node 1 of a cluster of
    /// three, uses shared memory, and listens at an abstract socket name that is unique on this machine.
    /// </param>
    /// <returns>The running simulator, which the caller must dispose.</returns>
    /// <exception cref="ArgumentException">
    /// An option is not valid, or the cluster does not have the node that the options specify.
    /// </exception>
    /// <exception cref="IOException">The address is already in use.</exception>
    /// <exception cref="PlatformNotSupportedException">The system is not Linux.</exception>
    public static QuorumSimulator Start(QuorumSimulatorOptions? options = null)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new PlatformNotSupportedException($"The simulator needs Linux. {ConnectErrors.UseLinuxOrFakes}");
        }

        options ??= new QuorumSimulatorOptions();
        options.Validate();
        SimulatedCluster cluster = options.Cluster ?? new SimulatedCluster(3);
        IpcAddress address = options.Address ?? UniqueAddress();
        NodeState node = cluster.Find(options.Node);
        return new QuorumSimulator(new SimulatorServer(cluster, node, options, address));
    }

    /// <summary>
    /// Makes the simulator misbehave until you dispose the returned object. A fault that was limited with
    /// <see cref="SimulatorFault.Times"/> also ends when it has occurred that many times.
    /// </summary>
    /// <param name="fault">
    /// The fault to simulate. <see cref="SimulatorFault.Hang"/>, <see cref="SimulatorFault.FlowControl"/> and
    /// <see cref="SimulatorFault.AnswerError"/> apply to all services of this simulator. The other faults apply only to
    /// connections to the quorum service.
    /// </param>
    /// <returns>
    /// An object that ends the fault when you dispose it. If the fault has already ended, disposing the object does
    /// nothing.
    /// </returns>
    /// <exception cref="ArgumentNullException"><paramref name="fault"/> is null.</exception>
    public IDisposable Inject(SimulatorFault fault)
    {
        ArgumentNullException.ThrowIfNull(fault);
        return _server.Faults.Add(fault);
    }

    /// <summary>
    /// Sets a configuration key that clients can read through corosync's cmap service, and notifies the clients that
    /// track the key.
    /// </summary>
    /// <param name="key">The key's name, which must be 1 to 255 bytes long in UTF-8 and must not contain a NUL.</param>
    /// <param name="value">
    /// The value to set, or <see langword="null"/> to remove a key that this method has set. The value must be at most
    /// 16385 bytes long, and a text at most 16384 bytes.
    /// </param>
    /// <exception cref="ArgumentException">The key or the value is not valid.</exception>
    public void SetKey(string key, CmapValue? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        _ = new CmapGetRequest(key); // checks the key

        // A text also needs space for its NUL.
        int longest = ReceivedCmapGet.LargestRoom - (value?.Type == CmapValueType.Text ? 1 : 0);
        if (value?.ToBytes().Length > longest)
        {
            throw new ArgumentException($"The value exceeds {longest} bytes.", nameof(value));
        }

        lock (Cluster.Mutex)
        {
            _server.CmapService.Set(key, value);
        }
    }

    /// <summary>
    /// Sends many identical notifications of the current quorum state to each client that tracks quorum changes.
    /// </summary>
    /// <param name="count">The number of notifications for each client. Must not be negative.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is negative.</exception>
    public void Flood(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        lock (Cluster.Mutex)
        {
            _server.QuorumService.ForEach<QuorumSession>(session => session.Flood(count));
        }
    }

    /// <summary>
    /// Disconnects all clients, stops listening, and removes the simulator's files, including those that a killed node
    /// left behind. You can call this method more than once.
    /// </summary>
    /// <returns>A task that completes when the connections have ended and the files are gone.</returns>
    public ValueTask DisposeAsync() => _server.DisposeAsync();

    // Completes when the connections that exist now have ended and their files are gone.
    internal Task WhenDisconnectedAsync() => _server.WhenDisconnectedAsync();

    private static IpcAddress UniqueAddress()
    {
        int number = Interlocked.Increment(ref _started);
        return IpcAddress.Abstract($"quorum-simulator-{Environment.ProcessId}-{number}");
    }
}
