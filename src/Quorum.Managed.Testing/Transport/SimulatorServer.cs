using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Serves one node, as its corosync would: it listens for each service while the node is up, and keeps the connections.
// The cluster's mutex guards the node and all of its servers, so that a change, its events and a client's request never
// overlap. Unless a member says that it takes the mutex, its caller holds it.
internal sealed class SimulatorServer : IAsyncDisposable
{
    // When a client reads an event, space becomes free, but the server is not notified. So the server has to try again
    // after this pause.
    private static readonly TimeSpan FlushPause = TimeSpan.FromMilliseconds(2);

    private readonly NodeState _node;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Listener> _listeners = [];
    private readonly List<SimulatorConnection> _connections = [];

    // Each action removes a file or a directory that a killed node has left behind.
    private readonly List<Action> _removals = [];

    // Each kill leaves the same sockets behind, so one removal for each is enough.
    private readonly HashSet<string> _abandonedSockets = new(StringComparer.Ordinal);
    private long _connectionId;
    private bool _isFlushing;
    private bool _isDisposed;

    // Takes the mutex.
    public SimulatorServer(SimulatedCluster cluster, NodeState node, QuorumSimulatorOptions options, IpcAddress address)
    {
        Cluster = cluster;
        _node = node;
        Options = options;
        Address = address;
        Faults = new FaultList(cluster.Mutex, OnFaultsChanged);
        QuorumService = new Service(
            WireLimits.ServiceName, (_, connection) => new QuorumSession(connection, node, cluster.QuorumType));
        CmapService = new CmapService(node, cluster, options);
        Services =
        [
            QuorumService,
            CmapService,
            new Service(WireLimits.CfgServiceName, (_, connection) => new CfgSession(connection, node, cluster)),
            new CpgService(node, cluster),
        ];
        if (cluster.QuorumType == QuorumType.Set)
        {
            Services.Add(new Service(
                WireLimits.VoteQuorumServiceName,
                (_, connection) => new VoteQuorumSession(connection, node, cluster)));
        }

        lock (Mutex)
        {
            if (node.IsUp)
            {
                OnStarted();
            }

            node.Servers.Add(this);
        }
    }

    public SimulatedCluster Cluster { get; }

    public QuorumSimulatorOptions Options { get; }

    // The address of the quorum service.
    public IpcAddress Address { get; }

    public FaultList Faults { get; }

    public List<Service> Services { get; }

    public Service QuorumService { get; }

    public CmapService CmapService { get; }

    public Lock Mutex => Cluster.Mutex;

    public CancellationToken Stopping => _stopping.Token;

    // Null while there is no listener for cmap.
    public IpcAddress? CmapAddress => _listeners.Find(listener => listener.Service == CmapService)?.Address;

    public long NextConnectionId() => ++_connectionId;

    // Root, the user of this process, and the users and groups in the options may connect, as with the uidgid entries
    // of corosync.conf(5). A client's supplementary groups do not count.
    public bool Allows(PeerCredentials client) =>
        client.UserId == 0
        || client.GroupId == 0
        || Options.AllowedUserIds.Contains(client.UserId)
        || Options.AllowedGroupIds.Contains(client.GroupId)
        || client.UserId == TrustedPeer.OwnUid;

    public void KillNode() => Cluster.Kill(_node.Id.Value);

    // For what a killed node has left behind, which stays until the server is disposed.
    public void RemoveLater(Action removal) => _removals.Add(removal);

    // Takes the mutex.
    public void Remove(SimulatorConnection connection)
    {
        lock (Mutex)
        {
            connection.Close(orderly: true);
            _connections.Remove(connection);
        }
    }

    // The files from before the node's restart stay in /dev/shm, as with the real daemon. The addresses of the other
    // services can be too long or taken. The quorum service works without them.
    public void OnStarted()
    {
        Services.ForEach(static service => service.OnStarted());
        OnRunning();
        foreach (Service service in Services)
        {
            try
            {
                Listener listener = new(service, AddressOf(service), Options.Inside);
                _listeners.Add(listener);
                _ = listener.AcceptAsync(Add);
            }
            catch (Exception e) when (service != QuorumService
                && e is ArgumentException or IOException or UnauthorizedAccessException)
            {
                // Clients will not find this service, but the others work.
            }
        }
    }

    // Called when the daemon starts or stops hanging, or when the node's place in the ring has changed.
    public void OnRunning() => Services.ForEach(service => service.OnRunning(Faults.IsHung));

    public void OnStopped(bool orderly)
    {
        OnRunning();
        foreach (Listener listener in _listeners)
        {
            listener.Close(orderly);
            if (!orderly && _abandonedSockets.Add(listener.Address.Value))
            {
                RemoveLater(listener.RemoveFile);
            }
        }

        _listeners.Clear();
        _connections.ForEach(connection => connection.Close(orderly));
    }

    // Sends the waiting events in the background.
    public void FlushLater()
    {
        if (!_isFlushing)
        {
            _isFlushing = true;
            _ = FlushAsync();
        }
    }

    // Takes the mutex. Completes when the connections that exist now have ended.
    public Task WhenDisconnectedAsync()
    {
        lock (Mutex)
        {
            return Task.WhenAll(_connections.Select(static connection => connection.Completion));
        }
    }

    // Takes the mutex.
    public async ValueTask DisposeAsync()
    {
        Task disconnected;
        lock (Mutex)
        {
            if (_isDisposed)
            {
                return;
            }

            _isDisposed = true;
            _node.Servers.Remove(this);
            disconnected = WhenDisconnectedAsync();
            OnStopped(orderly: true);
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await disconnected.ConfigureAwait(false);
        _removals.ForEach(static removal => removal());
        _removals.Clear();
        _stopping.Dispose();
    }

    // Where clients look for a service of this daemon.
    private IpcAddress AddressOf(Service service) => QuorumEndpoint.At(Address).AddressesOf(service.Name)[0];

    // Takes the mutex.
    private void Add(Listener listener, Socket setup)
    {
        lock (Mutex)
        {
            if (listener.IsClosed)
            {
                setup.Dispose();
                return;
            }

            SimulatorConnection connection = new(this, listener.Service, setup);
            _connections.Add(connection);
            connection.Start();
        }
    }

    private void OnFaultsChanged()
    {
        _connections.ForEach(connection => connection.SetFlowControl(Faults.FlowControl));
        OnRunning();
        FlushLater(); // A hang may have kept events back.
    }

    private async Task FlushAsync()
    {
        bool remains;
        do
        {
            await Task.Delay(FlushPause).ConfigureAwait(false);
            lock (Mutex)
            {
                remains = false;
                foreach (SimulatorConnection connection in _connections)
                {
                    remains |= !connection.Flush();
                }

                _isFlushing = remains;
            }
        }
        while (remains);
    }
}
