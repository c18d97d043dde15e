using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Testing;

/// <summary>
/// Runs corosync's services quorum, votequorum, cmap, cfg and cpg in this process. Real clients, including native
/// libraries and corosync's own tools, connect with the real wire protocol and see one node of a
/// <see cref="SimulatedCluster"/>.
/// </summary>
/// <remarks>
/// <para>It runs on Linux only. It needs neither corosync nor root.</para>
/// <para>
/// All members may be used from any thread. The simulator has no thread of its own. Its files appear in /dev/shm, as
/// those of the real daemon do. They are removed when a client goes away and when the simulator is disposed.
/// </para>
/// <para>
/// The other services listen at addresses next to <see cref="Address"/>, where clients look for them. cmap's
/// configuration map has the keys that clients read: the cluster's name, nodes, members, votes and totem times. Its
/// statistics map has the token's counter, the links, and when the daemon was suspended. The token's counter grows with
/// the clock of the options while the node is up, not frozen and not hung. Clients can only write the keys
/// <c>stats.clear.*</c>, and cannot stop the node through cfg.
/// </para>
/// </remarks>
public sealed class QuorumSimulator : IAsyncDisposable
{
    private static int _started;
    private readonly SimulatorServer _server;

    private QuorumSimulator(SimulatorServer server) => _server = server;

    /// <summary>The cluster to which the simulator's node belongs. Its methods change what the clients see.</summary>
    public SimulatedCluster Cluster => _server.Cluster;

    /// <summary>The number of the node that the simulator serves.</summary>
    public uint Node => _server.Options.Node;

    /// <summary>The address at which the simulator listens while its node is up.</summary>
    public IpcAddress Address => _server.Address;

    /// <summary>
    /// The address as text: <c>abstract:NAME</c> or <c>unix:PATH</c>. The environment variable QUORUM_ENDPOINT, the
    /// command line and QuorumEndpoint.Parse take it in this form.
    /// </summary>
    public string Endpoint => Address.ToString();

    /// <summary>
    /// The address of cmap, next to <see cref="Address"/>, where clients look for it. Null while the node is down, and
    /// if that address cannot be used or is taken. The quorum service also works without cmap.
    /// </summary>
    public IpcAddress? CmapAddress => Cluster.Locked(() => _server.CmapAddress);

    /// <summary>The number of clients of the quorum service that are connected now.</summary>
    public int ConnectionCount => Cluster.Locked(() => _server.QuorumService.Sessions.Length);

    /// <summary>The number of events that wait in memory for clients whose event ring or socket is full.</summary>
    public long QueuedEvents => Cluster.Locked(
        () => _server.QuorumService.Sessions.Sum(static session => (long)session.QueuedEvents));

    /// <summary>Starts a simulator. If its node is up, clients can connect when the method returns.</summary>
    /// <param name="options">
    /// What to serve. Defaults to node 1 of a cluster of three, shared memory, and an abstract address that is unique
    /// on this machine.
    /// </param>
    /// <returns>The simulator. The caller disposes it.</returns>
    /// <exception cref="ArgumentException">An option has a wrong value, or the cluster has no such node.</exception>
    /// <exception cref="IOException">The address is taken.</exception>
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
    /// Makes the simulator misbehave until the result is disposed, or for the number of times that the fault says.
    /// </summary>
    /// <param name="fault">
    /// What goes wrong. <see cref="SimulatorFault.Hang"/> and <see cref="SimulatorFault.FlowControl"/> affect the whole
    /// daemon, and <see cref="SimulatorFault.AnswerError"/> affects every service. Every other fault affects only the
    /// quorum service.
    /// </param>
    /// <returns>Disposing the result lifts the fault. It does nothing if the fault is no longer in effect.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="fault"/> is null.</exception>
    public IDisposable Inject(SimulatorFault fault)
    {
        ArgumentNullException.ThrowIfNull(fault);
        return _server.Faults.Add(fault);
    }

    /// <summary>Sets an additional key in cmap's configuration map, and notifies the clients that track it.</summary>
    /// <param name="key">The key, 1 to 255 bytes in UTF-8, without a NUL.</param>
    /// <param name="value">The value, at most 16384 bytes. Null removes a key that this method has set.</param>
    /// <exception cref="ArgumentException">The key or the value is not valid.</exception>
    public void SetKey(string key, CmapValue? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        _ = new CmapGetRequest(key); // checks the key
        if (value?.ToBytes().Length > ReceivedCmapGet.LargestRoom)
        {
            throw new ArgumentException($"The value exceeds {ReceivedCmapGet.LargestRoom} bytes.", nameof(value));
        }

        lock (Cluster.Mutex)
        {
            _server.CmapService.Set(key, value);
        }
    }

    /// <summary>Sends the present quorum state many times to every client that tracks.</summary>
    /// <param name="count">The number of notifications, 0 and up.</param>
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
    /// Disconnects all clients, stops listening, and removes all files, including those that a killed node left behind.
    /// May be called more than once.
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
