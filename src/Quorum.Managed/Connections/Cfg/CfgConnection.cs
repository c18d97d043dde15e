using System.Net;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed;

/// <summary>
/// A connection to corosync's cfg service, which reports this node's id and the addresses and status of nodes and their
/// network links. It also lets you approve or refuse a shutdown of corosync. It cannot reload the configuration, or
/// stop or kill a node.
/// </summary>
/// <remarks>
/// <para>
/// This class is intended for administration tools. To find out whether this node may act, use
/// <see cref="QuorumMonitor"/>.
/// </para>
/// <para>
/// <see cref="GetNodeStatus"/>, <see cref="TrackStart"/> and <see cref="TrackStop"/> could crash corosync 2.x. To
/// prevent that, the library checks corosync's version once while connecting. For this check it uses cmap, corosync's
/// configuration service. If corosync is version 2.x or cmap cannot be reached, these three methods send nothing and
/// throw an exception.
/// </para>
/// <para>See protocol-docs/cfg.md in the repository.</para>
/// </remarks>
public sealed class CfgConnection : CorosyncConnection
{
    private readonly CfgConnectionOptions _options;
    private readonly ShutdownQuestions _questions;
    private readonly Tracking<CfgTrackStartRequest, CfgTrackStopRequest> _tracking;
    private DaemonVersion _version = new(IsCorosync2: null);

    private CfgConnection(IpcConnection ipc, CfgConnectionOptions options)
        : base(ipc, options, WireLimits.LargestCfgEventSize)
    {
        _options = options;
        _tracking = new(this);
        _questions = new ShutdownQuestions(this, _tracking);
    }

    /// <summary>
    /// Connects to corosync's cfg service, and blocks until the connection is made (corosync_cfg_initialize(3)).
    /// </summary>
    /// <param name="options">The connection options, or <see langword="null"/> to use the defaults.</param>
    /// <returns>The new connection. Dispose it when you no longer need it.</returns>
    /// <exception cref="QuorumConnectException">
    /// corosync is not running, refused this user or did not answer in time, or its shared memory cannot be accessed.
    /// </exception>
    /// <exception cref="ArgumentException">One of the options has an invalid value.</exception>
    public static CfgConnection Connect(CfgConnectionOptions? options = null) =>
        CallMode.ResultOf(ConnectAsync(options, CallMode.Blocking));

    /// <inheritdoc cref="Connect"/>
    /// <summary>Connects asynchronously to corosync's cfg service (corosync_cfg_initialize(3)).</summary>
    /// <param name="options">The connection options, or <see langword="null"/> to use the defaults.</param>
    /// <param name="cancellationToken">Cancels the attempt to connect.</param>
    /// <exception cref="OperationCanceledException">The attempt to connect was cancelled.</exception>
    public static ValueTask<CfgConnection> ConnectAsync(
        CfgConnectionOptions? options = null, CancellationToken cancellationToken = default) =>
        ConnectAsync(options, CallMode.Awaiting(cancellationToken));

    /// <summary>Asks corosync for this node's id (corosync_cfg_local_get(3)).</summary>
    /// <returns>The id of this node.</returns>
    /// <exception cref="QuorumException">
    /// corosync did not answer within <see cref="CorosyncConnectionOptions.RequestTimeout"/>. If the answer arrives
    /// later, it is discarded.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol.
    /// </exception>
    /// <exception cref="QuorumRefusedException">corosync answered with an error.</exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public NodeId GetLocalNodeId() => Request<LocalGetRequest, LocalGetResponse>(default).NodeId;

    /// <inheritdoc cref="GetLocalNodeId"/>
    /// <param name="cancellationToken">Cancels the wait. If the answer arrives later, it is discarded.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<NodeId> GetLocalNodeIdAsync(CancellationToken cancellationToken = default) =>
        RequestAsync<LocalGetRequest, LocalGetResponse, NodeId>(
            default, static answer => answer.NodeId, cancellationToken);

    /// <summary>
    /// Asks corosync for a node's IP addresses, one for each network link (corosync_cfg_get_node_addrs(3)).
    /// </summary>
    /// <param name="node">The id of the node. Defaults to 0, which means this node.</param>
    /// <returns>The addresses, or <see langword="null"/> if corosync does not know the node.</returns>
    /// <remarks>
    /// <para>
    /// Unlike libcfg, this method also returns the true addresses if the links mix IPv4 and IPv6. It omits an address
    /// that corosync cannot report. That can happen before corosync 3.1.1, and in a cluster of one node.
    /// <see cref="ClusterNode.Addresses"/> then has the entry of corosync.conf.
    /// </para>
    /// <para>Versions of corosync before 3.1.10 omit any address that begins with two zero bytes, such as ::1.</para>
    /// </remarks>
    /// <inheritdoc cref="GetLocalNodeId" path="/exception"/>
    public IReadOnlyList<IPAddress>? GetNodeAddresses(NodeId node = default) =>
        CallMode.ResultOf(LinkAddresses.ReadAsync(this, node, _version.IsCorosync2 == false, CallMode.Blocking));

    /// <inheritdoc cref="GetNodeAddresses"/>
    /// <param name="node">The id of the node. Defaults to 0, which means this node.</param>
    /// <param name="cancellationToken">Cancels the wait. If the answer arrives later, it is discarded.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<IReadOnlyList<IPAddress>?> GetNodeAddressesAsync(
        NodeId node = default, CancellationToken cancellationToken = default) =>
        LinkAddresses.ReadAsync(this, node, _version.IsCorosync2 == false, CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Asks corosync for the status of a node and its network links (corosync_cfg_node_status_get(3)).
    /// </summary>
    /// <param name="node">
    /// The id of the node. For this node, pass its actual id, because 0 does not stand for this node here.
    /// </param>
    /// <returns>
    /// The status of the node. For an unknown node, the result depends on corosync's network transport. With the knet
    /// transport, it is <see langword="null"/>. With any other transport, it is a status without links.
    /// </returns>
    /// <exception cref="QuorumException">
    /// corosync did not answer in time, or it is or might be version 2.x. In the second case, the request was not sent,
    /// and the error is <see cref="CorosyncError.NotSupported"/>.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol.
    /// </exception>
    /// <exception cref="QuorumRefusedException">
    /// corosync answered with an error. The error is <see cref="CorosyncError.NotSupported"/> if corosync is older than
    /// 3.1.1.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public CfgNodeStatus? GetNodeStatus(NodeId node)
    {
        ThrowIfOld(NodeStatusRequest.Name);
        return Request<NodeStatusRequest, NodeStatusResponse>(new(node)).Status;
    }

    /// <inheritdoc cref="GetNodeStatus"/>
    /// <param name="node">
    /// The id of the node. For this node, pass its actual id, because 0 does not stand for this node here.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. If the answer arrives later, it is discarded.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<CfgNodeStatus?> GetNodeStatusAsync(NodeId node, CancellationToken cancellationToken = default)
    {
        ThrowIfOld(NodeStatusRequest.Name);
        return RequestAsync<NodeStatusRequest, NodeStatusResponse, CfgNodeStatus?>(
            new(node), static answer => answer.Status, cancellationToken);
    }

    /// <summary>
    /// Makes corosync ask this connection for approval before it shuts down (corosync_cfg_trackstart(3)). Each shutdown
    /// request arrives as a <see cref="ShutdownRequested"/> notification. If you do not reply with
    /// <see cref="ReplyToShutdown"/>, corosync keeps running.
    /// </summary>
    /// <remarks>corosync does not wait for approval if it receives SIGTERM or if the shutdown is forced.</remarks>
    /// <exception cref="QuorumException">
    /// corosync did not answer in time, or it is or might be version 2.x. In the second case, the request was not sent,
    /// and the error is <see cref="CorosyncError.NotSupported"/>.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol.
    /// </exception>
    /// <exception cref="QuorumRefusedException">corosync answered with an error.</exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public void TrackStart()
    {
        ThrowIfOld(CfgTrackStartRequest.Name);
        CallMode.End(_tracking.StartAsync(default, CallMode.Blocking));
    }

    /// <inheritdoc cref="TrackStart"/>
    /// <param name="cancellationToken">
    /// Cancels the wait. If corosync still carries out the request afterwards, the connection undoes it.
    /// </param>
    /// <returns>A task that completes when corosync has confirmed the request.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async ValueTask TrackStartAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfOld(CfgTrackStartRequest.Name);
        await _tracking.StartAsync(default, CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// Stops corosync from asking this connection for approval before it shuts down (corosync_cfg_trackstop(3)). If a
    /// shutdown request is pending, this call counts as your approval, even if you have already refused the shutdown.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Closing the connection also counts as approval. A shutdown request is pending until all clients have replied, or
    /// until corosync stops waiting for them.
    /// </para>
    /// <para>
    /// corosync 3.1.2 (Debian bullseye) never answers this request, so the call fails after
    /// <see cref="CorosyncConnectionOptions.RequestTimeout"/>. With that version, dispose the connection instead.
    /// </para>
    /// </remarks>
    /// <inheritdoc cref="TrackStart" path="/exception"/>
    public void TrackStop()
    {
        ThrowIfOld(CfgTrackStopRequest.Name);
        CallMode.End(_tracking.StopAsync(CallMode.Blocking));
    }

    /// <inheritdoc cref="TrackStop"/>
    /// <param name="cancellationToken">Cancels the wait. The request is still carried out.</param>
    /// <returns>A task that completes when corosync has confirmed the request.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async ValueTask TrackStopAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfOld(CfgTrackStopRequest.Name);
        await _tracking.StopAsync(CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// Approves or refuses the most recent request to shut down corosync (corosync_cfg_replyto_shutdown(3)). Call it
    /// once for each <see cref="ShutdownRequested"/> notification.
    /// </summary>
    /// <param name="allow">
    /// <see langword="true"/> to approve the shutdown, or <see langword="false"/> to refuse it. corosync shuts down
    /// only if all clients that it asked approve.
    /// </param>
    /// <remarks>
    /// <para>
    /// A refusal counts only while you stay subscribed. If you call <see cref="TrackStop"/> or close the connection
    /// before all clients have replied, your refusal is withdrawn. corosync can then shut down.
    /// </para>
    /// <para>
    /// Do not reply once you have called <see cref="TrackStop"/>, because corosync has already counted that call as
    /// your approval. A later approval is not sent, and this method returns normally. A later refusal is sent, but may
    /// come too late to prevent the shutdown.
    /// </para>
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// No shutdown request has arrived since your last reply. The reply was not sent, because corosync would count it
    /// as the reply of another client.
    /// </exception>
    /// <exception cref="QuorumRefusedException">
    /// The shutdown request has already been decided (<see cref="CorosyncError.Access"/>). libcfg does not report this
    /// error.
    /// </exception>
    /// <exception cref="QuorumException">
    /// corosync did not confirm your reply in time. The connection still delivers the reply in the background. If a
    /// newer shutdown request arrives before then, the reply is dropped.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol. This can be a normal result,
    /// because corosync stops immediately after the last client approves.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    public void ReplyToShutdown(bool allow) => CallMode.End(_questions.ReplyAsync(allow, CallMode.Blocking));

    /// <inheritdoc cref="ReplyToShutdown"/>
    /// <param name="allow">
    /// <see langword="true"/> to approve the shutdown, or <see langword="false"/> to refuse it. corosync shuts down
    /// only if all clients that it asked approve.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait, but not the reply, which the connection still delivers in the background. There are two
    /// exceptions:
    /// <list type="bullet">
    /// <item><description>
    /// If a newer shutdown request arrives before the reply is sent, the reply is dropped.
    /// </description></item>
    /// <item><description>
    /// If the token is already cancelled when you call this method, an approval is not sent. You can then reply again.
    /// </description></item>
    /// </list>
    /// </param>
    /// <returns>A task that completes when corosync has accepted the reply.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask ReplyToShutdownAsync(bool allow, CancellationToken cancellationToken = default) =>
        _questions.ReplyAsync(allow, CallMode.Awaiting(cancellationToken));

    /// <summary>
    /// Reads the requests to shut down corosync, in the order in which they arrive. To receive any, call
    /// <see cref="TrackStart"/> before or during the enumeration.
    /// </summary>
    /// <inheritdoc cref="VoteQuorumConnection.ReadNotificationsAsync" path="/*[not(self::summary)]"/>
    public IAsyncEnumerable<ShutdownRequested> ReadNotificationsAsync(CancellationToken cancellationToken = default) =>
        ReadEventsAsync<ShutdownRequested>(
            (id, message) => _questions.Read(id, message) is { } question ? new(question.Flags) : null,
            cancellationToken);

    private static ValueTask<CfgConnection> ConnectAsync(CfgConnectionOptions? options, CallMode mode)
    {
        options ??= new CfgConnectionOptions();
        options.Validate();
        return ConnectAsync(options, WireLimits.CfgServiceName, ipc => new CfgConnection(ipc, options), mode);
    }

    private protected override async ValueTask StartAsync(Deadline deadline, CallMode mode) =>
        _version = await OldDaemonProbe.AskAsync(Ipc, WireLimits.CfgServiceName, _options, deadline, mode)
            .ConfigureAwait(false);

    private protected override bool Handle(int id, ReadOnlySpan<byte> message)
    {
        if (_questions.Read(id, message) is not { } question)
        {
            return false;
        }

        _options.Callbacks?.ShutdownRequested?.Invoke(this, question);
        return true;
    }

    private void ThrowIfOld(string request)
    {
        ThrowIfDisposed();
        if (_version.IsCorosync2 != false)
        {
            throw QuorumErrors.UnsafeForOldDaemon(Address, request, _version);
        }
    }
}

/// <summary>
/// The options of a <see cref="CfgConnection"/>, which specify how it connects to corosync and which callbacks it
/// calls. The options are immutable, and are validated when you connect.
/// </summary>
public sealed record CfgConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for shutdown requests.
    /// <see cref="CfgConnection.ReadNotificationsAsync"/> does not need them. Defaults to <see langword="null"/>.
    /// </summary>
    public CfgCallbacks? Callbacks { get; init; }
}
