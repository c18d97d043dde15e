using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.VoteQuorum;

namespace Quorum.Managed;

/// <summary>
/// A read-only connection to corosync's votequorum service, which reports the votes of the nodes and the number of
/// votes needed for quorum. It cannot change votes or act as a quorum device.
/// </summary>
/// <remarks>
/// <para>
/// This class is intended for tools that show votes. To find out whether this node may act, use
/// <see cref="QuorumMonitor"/>. While the membership is changing, votequorum still answers with the values from before
/// the change. So it can wrongly report that the node is quorate. The quorum service, by contrast, does not answer
/// until the change is complete.
/// </para>
/// <para>Notifications require corosync 2.4.0 or newer, because older versions use a different message format.</para>
/// <para>
/// This is the managed equivalent of votequorum_initialize(3), votequorum_getinfo(3) and votequorum_trackstart(3). See
/// protocol-docs/votequorum.md in the repository.
/// </para>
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
    /// Connects to corosync's votequorum service, and blocks until the connection is made (votequorum_initialize(3)).
    /// </summary>
    /// <param name="options">The connection options, or <see langword="null"/> to use the defaults.</param>
    /// <returns>The new connection. Dispose it when you no longer need it.</returns>
    /// <exception cref="QuorumConnectException">
    /// corosync is not running, refused this user or did not answer in time, or its shared memory cannot be accessed.
    /// The service exists only if corosync.conf contains the line "provider: corosync_votequorum". Without that line,
    /// connecting fails as if corosync were not running.
    /// </exception>
    /// <exception cref="ArgumentException">One of the options has an invalid value.</exception>
    public static VoteQuorumConnection Connect(VoteQuorumConnectionOptions? options = null) =>
        CallMode.ResultOf(ConnectAsync(options, CallMode.Blocking));

    /// <inheritdoc cref="Connect"/>
    /// <summary>Connects asynchronously to corosync's votequorum service (votequorum_initialize(3)).</summary>
    /// <param name="options">The connection options, or <see langword="null"/> to use the defaults.</param>
    /// <param name="cancellationToken">Cancels the attempt to connect.</param>
    /// <exception cref="OperationCanceledException">The attempt to connect was cancelled.</exception>
    public static ValueTask<VoteQuorumConnection> ConnectAsync(
        VoteQuorumConnectionOptions? options = null, CancellationToken cancellationToken = default) =>
        ConnectAsync(options, CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Asks corosync for a node's state and votes, and for the vote totals of the current membership
    /// (votequorum_getinfo(3)).
    /// </summary>
    /// <param name="node">The id of the node. Defaults to 0, which means this node.</param>
    /// <returns>
    /// The information, or <see langword="null"/> if the node has not been seen since corosync started. A
    /// <see langword="null"/> result corresponds to libvotequorum's CS_ERR_NOT_EXIST.
    /// </returns>
    /// <remarks>This method allocates memory only for the name of a quorum device.</remarks>
    /// <inheritdoc cref="CfgConnection.GetLocalNodeId" path="/exception"/>
    public VoteQuorumInfo? GetInfo(NodeId node = default) =>
        Info(Request<GetInfoRequest, GetInfoResponse>(new(node)));

    /// <inheritdoc cref="GetInfo"/>
    /// <param name="node">The id of the node. Defaults to 0, which means this node.</param>
    /// <param name="cancellationToken">Cancels the wait. If the answer arrives later, it is discarded.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<VoteQuorumInfo?> GetInfoAsync(
        NodeId node = default, CancellationToken cancellationToken = default) =>
        RequestAsync<GetInfoRequest, GetInfoResponse, VoteQuorumInfo?>(new(node), Info, cancellationToken);

    /// <summary>
    /// Starts tracking, which means that corosync sends this connection notifications about quorum, membership and
    /// expected votes (votequorum_trackstart(3)). Receive them with <see cref="ReadNotificationsAsync"/> or
    /// <see cref="CorosyncConnection.Dispatch"/>.
    /// </summary>
    /// <param name="flags">
    /// Whether to receive the current state, later changes, or both. Unknown bits are passed to corosync unchanged, as
    /// libvotequorum does.
    /// </param>
    /// <param name="context">
    /// A number of your choice, which corosync includes in each notification. Defaults to 0.
    /// </param>
    /// <exception cref="QuorumRefusedException">
    /// The connection is already tracking (<see cref="CorosyncError.Exist"/>). Notifications of later changes keep the
    /// context of the first call. With <see cref="TrackFlags.Current"/> or <see cref="TrackFlags.Changes"/>, the
    /// refused call still makes corosync send the current state, with the new <paramref name="context"/>.
    /// </exception>
    /// <exception cref="QuorumException">
    /// corosync did not answer within <see cref="CorosyncConnectionOptions.RequestTimeout"/>.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public void TrackStart(TrackFlags flags, ulong context = 0) =>
        CallMode.End(StartTrackingAsync(flags, context, CallMode.Blocking));

    /// <inheritdoc cref="TrackStart"/>
    /// <param name="flags">
    /// Whether to receive the current state, later changes, or both. Unknown bits are passed to corosync unchanged, as
    /// libvotequorum does.
    /// </param>
    /// <param name="context">
    /// A number of your choice, which corosync includes in each notification. Defaults to 0.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait. If corosync still starts tracking afterwards, the connection stops the tracking again.
    /// </param>
    /// <returns>A task that completes when corosync has confirmed the request.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask TrackStartAsync(
        TrackFlags flags, ulong context = 0, CancellationToken cancellationToken = default) =>
        StartTrackingAsync(flags, context, CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Stops the notifications that <see cref="TrackStart"/> requested (votequorum_trackstop(3)). Notifications that
    /// corosync has already sent still arrive.
    /// </summary>
    /// <exception cref="QuorumRefusedException">
    /// The connection was not tracking changes (<see cref="CorosyncError.NotExist"/>). In contrast,
    /// <see cref="QuorumConnection.TrackStop"/> succeeds in this case.
    /// </exception>
    /// <exception cref="QuorumException">
    /// corosync did not answer within <see cref="CorosyncConnectionOptions.RequestTimeout"/>.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public void TrackStop() => CallMode.End(_tracking.StopAsync(CallMode.Blocking));

    /// <inheritdoc cref="TrackStop"/>
    /// <param name="cancellationToken">Cancels the wait. The notifications are still stopped.</param>
    /// <returns>A task that completes when corosync has confirmed the request.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask TrackStopAsync(CancellationToken cancellationToken = default) =>
        _tracking.StopAsync(CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Reads the notifications about quorum, membership and expected votes, in the order in which they arrive. To
    /// receive any, call <see cref="TrackStart"/> before or during the enumeration.
    /// </summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <returns>A sequence of notifications that ends only by throwing an exception.</returns>
    /// <remarks>
    /// Read the notifications promptly. Unread notifications stay in the connection's ring buffer, and take up
    /// corosync's own memory once that buffer is full.
    /// </remarks>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol. If corosync stopped, the
    /// notifications that it had already sent are returned before this exception is thrown.
    /// </exception>
    /// <exception cref="ObjectDisposedException">
    /// The connection was disposed before or during the enumeration.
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
/// The options of a <see cref="VoteQuorumConnection"/>, which specify how it connects to corosync and which callbacks
/// it calls. The options are immutable, and are validated when you connect.
/// </summary>
public sealed record VoteQuorumConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for changes of quorum, membership and
    /// expected votes. <see cref="VoteQuorumConnection.ReadNotificationsAsync"/> does not need them. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    public VoteQuorumCallbacks? Callbacks { get; init; }
}
