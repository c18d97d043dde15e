using System.Net;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed;

/// <summary>
/// For tools that show nodes and links, or that have a say before corosync stops. Other programs use
/// <see cref="QuorumMonitor"/>. This connection to corosync's cfg service only reads: this node's id, the state of
/// nodes and links, addresses. Nothing here reloads, stops or kills a node.
/// </summary>
/// <remarks>
/// <para>
/// Connecting asks the daemon's cmap service once whether the daemon is corosync 2.x, which
/// <see cref="GetNodeStatus"/>, <see cref="TrackStart"/> and <see cref="TrackStop"/> could crash. If it is, or if cmap
/// does not answer, this library refuses these calls.
/// </para>
/// <para>Source: protocol-docs/cfg.md.</para>
/// </remarks>
public sealed class CfgConnection : CorosyncConnection
{
    private readonly CfgConnectionOptions _options;
    private readonly ShutdownQuestions _questions;
    private readonly Tracking<CfgTrackStartRequest, CfgTrackStopRequest> _tracking;
    private DaemonVersion _version;

    private CfgConnection(IpcConnection ipc, CfgConnectionOptions options)
        : base(ipc, options, WireLimits.LargestCfgEventSize)
    {
        _options = options;
        _tracking = new(this);
        _questions = new ShutdownQuestions(this, _tracking);
    }

    /// <summary>
    /// Connects, and waits on this thread until the connection is made (corosync_cfg_initialize(3)).
    /// </summary>
    /// <param name="options">How to connect; <see langword="null"/> for the defaults.</param>
    /// <returns>The connection; dispose it.</returns>
    /// <exception cref="QuorumConnectException">
    /// No daemon, not allowed, no answer in time, or its shared memory is out of reach.
    /// </exception>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static CfgConnection Connect(CfgConnectionOptions? options = null) =>
        CallMode.ResultOf(ConnectAsync(options, CallMode.Blocking));

    /// <inheritdoc cref="Connect"/>
    /// <summary>Connects (corosync_cfg_initialize(3)).</summary>
    /// <param name="options">How to connect; <see langword="null"/> for the defaults.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <exception cref="OperationCanceledException">The attempt was cancelled.</exception>
    public static ValueTask<CfgConnection> ConnectAsync(
        CfgConnectionOptions? options = null, CancellationToken cancellationToken = default) =>
        ConnectAsync(options, CallMode.Awaiting(cancellationToken));

    /// <summary>Asks for this node's id (corosync_cfg_local_get(3)).</summary>
    /// <returns>The node.</returns>
    /// <exception cref="QuorumException">
    /// No answer within <see cref="CorosyncConnectionOptions.RequestTimeout"/>. The connection drops the late answer.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="QuorumRefusedException">The daemon answered with an error.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public NodeId GetLocalNodeId() => Request<LocalGetRequest, LocalGetResponse>(default).NodeId;

    /// <inheritdoc cref="GetLocalNodeId"/>
    /// <param name="cancellationToken">Gives up waiting; the connection drops the late answer.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<NodeId> GetLocalNodeIdAsync(CancellationToken cancellationToken = default) =>
        RequestAsync<LocalGetRequest, LocalGetResponse, NodeId>(
            default, static answer => answer.NodeId, cancellationToken);

    /// <summary>Asks for a node's addresses, one for each link (corosync_cfg_get_node_addrs(3)).</summary>
    /// <param name="node">The node. Defaults to 0, this node.</param>
    /// <returns>
    /// The addresses; <see langword="null"/> for an unknown node. corosync before 3.1.10 leaves out an address that
    /// begins with two zero bytes, as ::1 does.
    /// </returns>
    /// <inheritdoc cref="GetLocalNodeId" path="/exception"/>
    public IReadOnlyList<IPAddress>? GetNodeAddresses(NodeId node = default) =>
        Request<GetNodeAddressesRequest, GetNodeAddressesResponse>(new(node)).Addresses;

    /// <inheritdoc cref="GetNodeAddresses"/>
    /// <param name="node">The node. Defaults to 0, this node.</param>
    /// <param name="cancellationToken">Gives up waiting; the connection drops the late answer.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<IReadOnlyList<IPAddress>?> GetNodeAddressesAsync(
        NodeId node = default, CancellationToken cancellationToken = default) =>
        RequestAsync<GetNodeAddressesRequest, GetNodeAddressesResponse, IReadOnlyList<IPAddress>?>(
            new(node), static answer => answer.Addresses, cancellationToken);

    /// <summary>Asks for the state of a node and its links (corosync_cfg_node_status_get(3)).</summary>
    /// <param name="node">The node. For this node, give its id: 0 is not accepted here.</param>
    /// <returns>
    /// The state; <see langword="null"/> for a node that knet does not know. With another transport an unknown node has
    /// no links.
    /// </returns>
    /// <exception cref="QuorumException">
    /// No answer in time; or <see cref="CorosyncError.NotSupported"/>: the daemon is corosync 2.x, or may be, and was
    /// not asked.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="QuorumRefusedException">
    /// The daemon answered with an error; <see cref="CorosyncError.NotSupported"/> before corosync 3.1.1.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public CfgNodeStatus? GetNodeStatus(NodeId node)
    {
        ThrowIfOld(NodeStatusRequest.Name);
        return Request<NodeStatusRequest, NodeStatusResponse>(new(node)).Status;
    }

    /// <inheritdoc cref="GetNodeStatus"/>
    /// <param name="node">The node. For this node, give its id: 0 is not accepted here.</param>
    /// <param name="cancellationToken">Gives up waiting; the connection drops the late answer.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<CfgNodeStatus?> GetNodeStatusAsync(NodeId node, CancellationToken cancellationToken = default)
    {
        ThrowIfOld(NodeStatusRequest.Name);
        return RequestAsync<NodeStatusRequest, NodeStatusResponse, CfgNodeStatus?>(
            new(node), static answer => answer.Status, cancellationToken);
    }

    /// <summary>
    /// From now on, corosync asks this connection before it stops (corosync_cfg_trackstart(3)). Each question arrives
    /// as a <see cref="ShutdownRequested"/>. If this connection does not reply, corosync does not stop. SIGTERM and a
    /// stop "regardless" do not wait for replies.
    /// </summary>
    /// <exception cref="QuorumException">
    /// No answer in time; or <see cref="CorosyncError.NotSupported"/>: the daemon is corosync 2.x, or may be, and was
    /// not asked.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="QuorumRefusedException">The daemon answered with an error.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public void TrackStart()
    {
        ThrowIfOld(CfgTrackStartRequest.Name);
        CallMode.End(_tracking.StartAsync(default, CallMode.Blocking));
    }

    /// <inheritdoc cref="TrackStart"/>
    /// <param name="cancellationToken">
    /// Gives up waiting. If the daemon starts tracking afterwards, the connection stops it again.
    /// </param>
    /// <returns>Completes when the daemon has confirmed.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async ValueTask TrackStartAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfOld(CfgTrackStartRequest.Name);
        await _tracking.StartAsync(default, CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// From now on, corosync no longer asks this connection before it stops (corosync_cfg_trackstop(3)). If a question
    /// is still open, it counts as answered with yes, even if you have replied no. The same happens when the connection
    /// ends. A question is open until all clients have replied, or until corosync stops waiting for them.
    /// </summary>
    /// <remarks>
    /// corosync 3.1.2 (Debian bullseye) never answers this request, so the call fails after
    /// <see cref="CorosyncConnectionOptions.RequestTimeout"/>. With that version, dispose the connection instead.
    /// </remarks>
    /// <inheritdoc cref="TrackStart" path="/exception"/>
    public void TrackStop()
    {
        ThrowIfOld(CfgTrackStopRequest.Name);
        CallMode.End(_tracking.StopAsync(CallMode.Blocking));
    }

    /// <inheritdoc cref="TrackStop"/>
    /// <param name="cancellationToken">Gives up waiting. Tracking stops anyway.</param>
    /// <returns>Completes when the daemon has confirmed.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async ValueTask TrackStopAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfOld(CfgTrackStopRequest.Name);
        await _tracking.StopAsync(CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// Replies to the last <see cref="ShutdownRequested"/>, once (corosync_cfg_replyto_shutdown(3)).
    /// </summary>
    /// <param name="allow">Whether corosync may stop. It stops only if all clients agree.</param>
    /// <remarks>
    /// Until all clients have replied, <see cref="TrackStop"/> or the end of this connection withdraws your no. Do not
    /// reply after <see cref="TrackStop"/>, which has already counted as your yes. If you reply yes after it, this
    /// method sends nothing and returns normally. A no is still sent, but can come too late.
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// There is no question to reply to, because none has arrived since the last reply. This reply was not sent: the
    /// daemon would count it as another client's reply.
    /// </exception>
    /// <exception cref="QuorumRefusedException">
    /// <see cref="CorosyncError.Access"/>: the question has already been decided. libcfg does not report this.
    /// </exception>
    /// <exception cref="QuorumException">
    /// No answer in time. The reply is still sent, unless a newer question arrives first.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The daemon went away, as it does right after the last yes, or broke the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public void ReplyToShutdown(bool allow) => CallMode.End(_questions.ReplyAsync(allow, CallMode.Blocking));

    /// <inheritdoc cref="ReplyToShutdown"/>
    /// <param name="allow">Whether corosync may stop. It stops only if all clients agree.</param>
    /// <param name="cancellationToken">
    /// Gives up waiting. The reply is still sent, unless a newer question arrives first. If the token is already
    /// cancelled, a yes is not sent, and you can reply again.
    /// </param>
    /// <returns>Completes when the daemon took the reply.</returns>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask ReplyToShutdownAsync(bool allow, CancellationToken cancellationToken = default) =>
        _questions.ReplyAsync(allow, CallMode.Awaiting(cancellationToken));

    /// <summary>All questions, in the order in which they come.</summary>
    /// <inheritdoc cref="VoteQuorumConnection.ReadNotificationsAsync" path="/*[not(self::summary)]"/>
    public IAsyncEnumerable<ShutdownRequested> ReadNotificationsAsync(CancellationToken cancellationToken = default) =>
        ReadEventsAsync<ShutdownRequested>(
            (id, message) => _questions.Read(id, message) is { } question ? new(question.Flags) : null,
            cancellationToken);

    // This node's address on each link, as text. Unlike GetNodeStatus, this works with every version of corosync.
    internal ValueTask<IEnumerable<string>> GetOwnLinkAddressesAsync(CancellationToken cancellationToken) =>
        RequestAsync<RingStatusRequest, RingStatusResponse, IEnumerable<string>>(
            default,
            static answer => answer.Links?.Select(static link => link.Name.Split(' ')[^1]) ?? [],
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
/// How a <see cref="CfgConnection"/> reaches the daemon and what it calls. Immutable; checked when a connection is
/// made.
/// </summary>
public sealed record CfgConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// What <see cref="CorosyncConnection.Dispatch"/> calls. Defaults to <see langword="null"/>. Not needed to read
    /// notifications otherwise.
    /// </summary>
    public CfgCallbacks? Callbacks { get; init; }
}
