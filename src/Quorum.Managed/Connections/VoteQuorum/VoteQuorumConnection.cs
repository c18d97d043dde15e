using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.VoteQuorum;

namespace Quorum.Managed;

/// <summary>
/// For tools that show votes. Other programs use <see cref="QuorumMonitor"/>. A connection to corosync's votequorum
/// service, to read it: votequorum_initialize(3), votequorum_getinfo(3) and votequorum_trackstart(3), in managed code.
/// Nothing here changes votes or plays a quorum device.
/// </summary>
/// <remarks>
/// <para>
/// This service shows how many votes there are. To find out whether this node may act, use <see cref="QuorumMonitor"/>.
/// During a change of membership, votequorum still answers with the values from before the change, including "quorate".
/// The quorum service does not answer until the change is complete.
/// </para>
/// <para>Notifications need corosync 2.4.0 or newer, because older versions use a different layout.</para>
/// <para>Source: protocol-docs/votequorum.md.</para>
/// </remarks>
public sealed class VoteQuorumConnection : CorosyncConnection
{
    private readonly VoteQuorumCallbacks? _callbacks;
    private readonly Tracking<VoteQuorumTrackStartRequest, VoteQuorumTrackStopRequest> _tracking;

    private VoteQuorumConnection(IpcConnection ipc, VoteQuorumConnectionOptions options)
        : base(ipc, options, WireLimits.LargestVoteQuorumEventSize)
    {
        _callbacks = options.Callbacks;
        _tracking = new(this);
    }

    /// <summary>
    /// Connects, and waits on this thread until the connection is made (votequorum_initialize(3)).
    /// </summary>
    /// <param name="options">How to connect; <see langword="null"/> for the defaults.</param>
    /// <returns>The connection; dispose it.</returns>
    /// <exception cref="QuorumConnectException">
    /// No daemon, not allowed, no answer in time, its shared memory is out of reach, or corosync runs without
    /// <c>provider: corosync_votequorum</c>. It then does not have this service, and connecting is refused as if
    /// corosync did not run.
    /// </exception>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static VoteQuorumConnection Connect(VoteQuorumConnectionOptions? options = null) =>
        CallMode.ResultOf(ConnectAsync(options, CallMode.Blocking));

    /// <inheritdoc cref="Connect"/>
    /// <summary>Connects (votequorum_initialize(3)).</summary>
    /// <param name="options">How to connect; <see langword="null"/> for the defaults.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <exception cref="OperationCanceledException">The attempt was cancelled.</exception>
    public static ValueTask<VoteQuorumConnection> ConnectAsync(
        VoteQuorumConnectionOptions? options = null, CancellationToken cancellationToken = default) =>
        ConnectAsync(options, CallMode.Awaiting(cancellationToken));

    /// <summary>Asks about a node and the votes of the partition (votequorum_getinfo(3)).</summary>
    /// <param name="node">The node. Defaults to 0, this node.</param>
    /// <returns>
    /// The answer; <see langword="null"/> when the daemon has not seen the node since it started (libvotequorum:
    /// CS_ERR_NOT_EXIST).
    /// </returns>
    /// <remarks>Allocates memory only for the name of a quorum device.</remarks>
    /// <inheritdoc cref="CfgConnection.GetLocalNodeId" path="/exception"/>
    public VoteQuorumInfo? GetInfo(NodeId node = default) =>
        Info(Request<GetInfoRequest, GetInfoResponse>(new(node)));

    /// <inheritdoc cref="GetInfo"/>
    /// <param name="node">The node. Defaults to 0, this node.</param>
    /// <param name="cancellationToken">Gives up waiting; the connection drops the late answer.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<VoteQuorumInfo?> GetInfoAsync(
        NodeId node = default, CancellationToken cancellationToken = default) =>
        RequestAsync<GetInfoRequest, GetInfoResponse, VoteQuorumInfo?>(new(node), Info, cancellationToken);

    /// <summary>Asks for notifications (votequorum_trackstart(3)).</summary>
    /// <param name="flags">Which notifications. Unknown bits are passed on, as libvotequorum does.</param>
    /// <param name="context">A number of your choice, which comes with each notification. Defaults to 0.</param>
    /// <exception cref="QuorumRefusedException">
    /// Tracking was on already (<see cref="CorosyncError.Exist"/>). With <see cref="TrackFlags.Current"/> or
    /// <see cref="TrackFlags.Changes"/> the daemon still sends the current state again, with the new context. Later
    /// changes keep the first context.
    /// </exception>
    /// <exception cref="QuorumException">No answer in time.</exception>
    /// <exception cref="QuorumConnectionClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public void TrackStart(TrackFlags flags, ulong context = 0) =>
        CallMode.End(StartTrackingAsync(flags, context, CallMode.Blocking));

    /// <inheritdoc cref="TrackStart"/>
    /// <param name="flags">Which notifications. Unknown bits are passed on, as libvotequorum does.</param>
    /// <param name="context">A number of your choice, which comes with each notification. Defaults to 0.</param>
    /// <param name="cancellationToken">
    /// Gives up waiting. If the daemon starts tracking afterwards, the connection stops it again.
    /// </param>
    /// <returns>Completes when the daemon has confirmed.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask TrackStartAsync(
        TrackFlags flags, ulong context = 0, CancellationToken cancellationToken = default) =>
        StartTrackingAsync(flags, context, CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Ends notifications (votequorum_trackstop(3)). Notifications that are already on their way still arrive.
    /// </summary>
    /// <exception cref="QuorumRefusedException">
    /// Tracking was not on (<see cref="CorosyncError.NotExist"/>), unlike in the quorum service.
    /// </exception>
    /// <exception cref="QuorumException">No answer in time.</exception>
    /// <exception cref="QuorumConnectionClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public void TrackStop() => CallMode.End(_tracking.StopAsync(CallMode.Blocking));

    /// <inheritdoc cref="TrackStop"/>
    /// <param name="cancellationToken">Gives up waiting. Tracking stops anyway.</param>
    /// <returns>Completes when the daemon has confirmed.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask TrackStopAsync(CancellationToken cancellationToken = default) =>
        _tracking.StopAsync(CallMode.Awaiting(cancellationToken));

    /// <summary>All notifications, in the order in which they arrive.</summary>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>
    /// An endless sequence; it ends with an exception. Start tracking before or while it is read. Read promptly: unread
    /// events stay in the connection's ring, and in the daemon's memory when the ring is full.
    /// </returns>
    /// <exception cref="QuorumConnectionClosedException">
    /// The daemon went away or broke the protocol. Notifications that came before were given out.
    /// </exception>
    /// <exception cref="ObjectDisposedException">
    /// The connection was disposed, before or during the enumeration.
    /// </exception>
    /// <exception cref="OperationCanceledException">The enumeration was cancelled.</exception>
    public IAsyncEnumerable<VoteQuorumNotification> ReadNotificationsAsync(
        CancellationToken cancellationToken = default) =>
        ReadEventsAsync<VoteQuorumNotification>(Read, cancellationToken);

    private static ValueTask<VoteQuorumConnection> ConnectAsync(VoteQuorumConnectionOptions? options, CallMode mode)
    {
        options ??= new VoteQuorumConnectionOptions();
        options.Validate();
        return ConnectAsync(
            options, WireLimits.VoteQuorumServiceName, ipc => new VoteQuorumConnection(ipc, options), mode);
    }

    private async ValueTask StartTrackingAsync(TrackFlags flags, ulong context, CallMode mode)
    {
        VoteQuorumTrackStartRequest request = new(context, flags);
        if (flags.HasFlag(TrackFlags.Changes) || flags.HasFlag(TrackFlags.ChangesOnly))
        {
            await _tracking.StartAsync(request, mode).ConfigureAwait(false);
        }
        else
        {
            // Asking for the current state alone leaves nothing in the daemon.
            await RequestAsync<VoteQuorumTrackStartRequest, StatusResponse>(request, mode).ConfigureAwait(false);
        }
    }

    private static VoteQuorumInfo? Info(GetInfoResponse response) =>
        response.Error == CorosyncError.Ok ? response.Info : null;

    private protected override bool Handle(int id, ReadOnlySpan<byte> message)
    {
        if (id == VoteQuorumChangedEvent.Id)
        {
            VoteQuorumChangedEvent quorum = Read<VoteQuorumChangedEvent>(message);
            _callbacks?.QuorumChanged?.Invoke(this, quorum);
        }
        else if (id == VoteQuorumExpectedVotesEvent.Id)
        {
            VoteQuorumExpectedVotesEvent expected = Read<VoteQuorumExpectedVotesEvent>(message);
            _callbacks?.ExpectedVotesChanged?.Invoke(this, expected);
        }
        else if (id == VoteQuorumNodeListEvent.Id)
        {
            VoteQuorumNodeListEvent list = Read<VoteQuorumNodeListEvent>(message);
            _callbacks?.NodeListChanged?.Invoke(this, list);
        }
        else
        {
            return false;
        }

        return true;
    }

    private VoteQuorumNotification? Read(int id, ReadOnlySpan<byte> message)
    {
        if (id == VoteQuorumChangedEvent.Id)
        {
            VoteQuorumChangedEvent quorum = Read<VoteQuorumChangedEvent>(message);
            return new VoteQuorumChanged(quorum.Context, quorum.Quorate, quorum.Nodes.ToArray());
        }

        if (id == VoteQuorumExpectedVotesEvent.Id)
        {
            VoteQuorumExpectedVotesEvent expected = Read<VoteQuorumExpectedVotesEvent>(message);
            return new VoteQuorumExpectedVotesChanged(expected.Context, expected.ExpectedVotes);
        }

        return id == VoteQuorumNodeListEvent.Id && Read<VoteQuorumNodeListEvent>(message) is var list
            ? new VoteQuorumNodeListChanged(list.Context, list.RingId, NodeList.Create(list.Members))
            : null;
    }
}

/// <summary>
/// How a <see cref="VoteQuorumConnection"/> reaches the daemon and what it calls. Immutable; checked when a connection
/// is made.
/// </summary>
public sealed record VoteQuorumConnectionOptions : CorosyncConnectionOptions
{
    /// <inheritdoc cref="CfgConnectionOptions.Callbacks"/>
    public VoteQuorumCallbacks? Callbacks { get; init; }
}
