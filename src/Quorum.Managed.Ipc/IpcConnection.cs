using System.Runtime.InteropServices;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>An established connection to a libqb service: requests with their responses, and events.</summary>
/// <remarks>
/// <para>A connection has no thread and no background task of its own. It only works during your calls.</para>
/// <para>
/// Thread-safe. Requests from several threads are sent one after the other. Only one thread at a time may read events.
/// </para>
/// <para>
/// After the daemon has gone away or broken the protocol, every call throws <see cref="IpcClosedException"/> with the
/// first reason. After <see cref="Dispose"/>, every call throws <see cref="ObjectDisposedException"/>.
/// </para>
/// </remarks>
public sealed class IpcConnection : IDisposable
{
    private readonly IpcTransport _transport;
    private readonly ConnectionLifetime _lifetime;
    private readonly Lock _events = new();

    internal IpcConnection(
        IpcTransport transport,
        IpcAddress address,
        IpcAddress? boundAddress,
        PeerCredentials peer,
        ConnectResponse response)
    {
        _transport = transport;
        _lifetime = new ConnectionLifetime(transport);
        Address = address;
        BoundAddress = boundAddress;
        Peer = peer;
        ConnectionType = response.ConnectionType;
        Requests = new RequestChannel(
            transport, _lifetime, (int)Math.Min(response.MaxMessageSize, transport.LargestRequest));
    }

    /// <summary>Where the daemon was found.</summary>
    public IpcAddress Address { get; }

    /// <summary>
    /// The address that the daemon gave its socket. It differs from <see cref="Address"/> when a socket in the file
    /// system was reached through a mount or a link. <see langword="null"/> when unknown.
    /// </summary>
    public IpcAddress? BoundAddress { get; }

    /// <summary>The process that listens there.</summary>
    public PeerCredentials Peer { get; }

    /// <summary>
    /// How messages are transported. The daemon decides this, by <c>qb_ipc_type</c> in corosync.conf.
    /// </summary>
    public IpcConnectionType ConnectionType { get; }

    /// <summary>
    /// The largest request in bytes, as granted by the daemon. Over sockets it can be less, because
    /// <c>net.core.wmem_max</c> limits it.
    /// </summary>
    public int MaxMessageSize => Requests.MaxMessageSize;

    /// <summary>
    /// A descriptor for poll(2) or epoll(7). It is readable when <see cref="TryReadEvent"/> has an event to return or
    /// the end of the connection to report. The connection itself does not use this descriptor, so you may close it or
    /// keep a reference to it.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Returns the same handle each time, or a new one if that handle was closed. <see cref="Dispose"/> closes it, and
    /// does not wait for references to it.
    /// </para>
    /// </remarks>
    /// <exception cref="IpcException">This process has reached its limit of open files.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public SafeHandle PollHandle
    {
        get
        {
            _lifetime.ThrowIfDisposed();
            return _transport.PollHandle;
        }
    }

    internal RequestChannel Requests { get; }

    // Whether the daemon is a simulator in this process.
    internal bool IsSimulated => Peer.ProcessId == Environment.ProcessId;

    // Whether the daemon's end of the connection is open at this moment. It asks the kernel directly, so the answer is
    // right even if the thread pool has no free thread.
    internal bool IsPeerConnected
    {
        get
        {
            try
            {
                _transport.ThrowIfGone(IpcStage.Request);
                return true;
            }
            catch (Exception e) when (e is IpcException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>Connects, and waits on this thread until the connection is made.</summary>
    /// <param name="options">How to connect.</param>
    /// <returns>The connection.</returns>
    /// <exception cref="IpcException">
    /// No daemon, refused, timed out, or its shared memory could not be mapped.
    /// </exception>
    /// <exception cref="ArgumentException">The options are null, or an option is out of its range.</exception>
    public static IpcConnection Connect(IpcConnectionOptions options) =>
        ConnectorFor(options).ConnectAsync(blocking: true, CancellationToken.None).AsTask().GetAwaiter().GetResult();

    /// <summary>Connects.</summary>
    /// <param name="options">How to connect.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>The connection.</returns>
    /// <exception cref="IpcException">
    /// No daemon, refused, timed out, or its shared memory could not be mapped.
    /// </exception>
    /// <exception cref="ArgumentException">The options are null, or an option is out of its range.</exception>
    /// <exception cref="OperationCanceledException">The attempt was cancelled.</exception>
    public static ValueTask<IpcConnection> ConnectAsync(
        IpcConnectionOptions options, CancellationToken cancellationToken = default) =>
        ConnectorFor(options).ConnectAsync(blocking: false, cancellationToken);

    /// <summary>Sends a request and waits on this thread for the response.</summary>
    /// <param name="request">The whole message.</param>
    /// <param name="response">Where the response goes. A longer response breaks the protocol.</param>
    /// <param name="timeout">The limit for the whole call, waiting for other threads' requests included.</param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// No response in time (ETIMEDOUT). The connection stays usable and drops the late response.
    /// </exception>
    /// <exception cref="IpcClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public int Request(ReadOnlySpan<byte> request, Span<byte> response, TimeSpan timeout)
    {
        BytesExchange exchange = BytesExchange.Create(
            request, response.Length, new RequestLimits(Deadline.After(timeout), timeout, Address));
        try
        {
            Requests.Run(exchange);
            exchange.Answer.Span.CopyTo(response);
            return exchange.Answer.Length;
        }
        finally
        {
            RequestPool<BytesExchange>.Return(exchange);
        }
    }

    /// <summary>Sends a request; completes with the response.</summary>
    /// <param name="request">The whole message.</param>
    /// <param name="response">Where the response goes. A longer response breaks the protocol.</param>
    /// <param name="timeout">The limit for the whole call, waiting for other threads' requests included.</param>
    /// <param name="cancellationToken">Gives up waiting; the connection drops the late response.</param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// No response in time (ETIMEDOUT). The connection stays usable and drops the late response.
    /// </exception>
    /// <exception cref="IpcClosedException">The daemon went away or broke the protocol.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<int> RequestAsync(
        ReadOnlyMemory<byte> request,
        Memory<byte> response,
        TimeSpan timeout,
        CancellationToken cancellationToken = default)
    {
        BytesExchange exchange = BytesExchange.Create(
            request.Span, response.Length, new(Deadline.After(timeout), timeout, Address, cancellationToken));
        exchange.Destination = response;
        Requests.Start(exchange);
        return new ValueTask<int>(exchange, exchange.Version);
    }

    /// <summary>Takes the next event if there is one. Never waits.</summary>
    /// <param name="message">Where the event goes. A longer event breaks the protocol.</param>
    /// <returns>The length of the event in bytes; -1 when there is none now.</returns>
    /// <exception cref="IpcClosedException">
    /// The daemon went away (all events before that were read) or broke the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public int TryReadEvent(Span<byte> message) => TakeEvent(message, takesBeginning: false);

    // takesBeginning: if an event is longer than the buffer, the caller gets its beginning, and the connection stays
    // usable. This is for callers that know how much of an event they can use, because only the ring or the socket
    // limits the length of an event.
    internal int TakeEvent(Span<byte> message, bool takesBeginning)
    {
        _lifetime.ThrowIfEventless();
        try
        {
            int length;
            lock (_events)
            {
                length = _transport.TryReceiveEvent(message);
            }

            return length <= message.Length ? length
                : takesBeginning ? LongMessage.Shorten(message, length, IpcStage.Event)
                : throw IpcErrors.TooLong(IpcStage.Event, length, message.Length);
        }
        catch (Exception e) when (_lifetime.IsFatal(e))
        {
            throw _lifetime.AbortDrained(e);
        }
    }

    /// <summary>
    /// Blocks this thread until <see cref="TryReadEvent"/> may have something to report: an event, the end of the
    /// connection, or its disposal.
    /// </summary>
    /// <param name="timeout">How long; <see cref="Timeout.InfiniteTimeSpan"/> waits forever.</param>
    /// <returns>False if the time passed before any of these happened.</returns>
    /// <exception cref="ObjectDisposedException">The connection was disposed before.</exception>
    /// <exception cref="IpcClosedException">The connection was closed before.</exception>
    public bool WaitForEvent(TimeSpan timeout) => WaitForEvent(timeout, null);

    // Blocks this thread until TryReadEvent may have something to report, or the token is cancelled. May return early.
    // It does not need the thread pool, because all of the pool's threads may be blocked in such waits.
    internal void WaitForEvent(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            using CancelPipe? cancelled = CancelPipe.TryCreate(cancellationToken);
            _ = WaitForEvent(cancelled is null ? SocketCalls.ShortWait : Timeout.InfiniteTimeSpan, cancelled?.Handle);
        }
        else
        {
            _ = WaitForEvent(Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Completes when <see cref="TryReadEvent"/> may have something to report: an event, the end of the connection, or
    /// its disposal.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The wait.</returns>
    /// <exception cref="ObjectDisposedException">The connection was disposed before.</exception>
    /// <exception cref="IpcClosedException">The connection was closed before.</exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public ValueTask WaitForEventAsync(CancellationToken cancellationToken = default)
    {
        _lifetime.ThrowIfEventless();
        return _transport.WaitForEventAsync(cancellationToken);
    }

    /// <summary>Closes the connection because the calling layer has received a message that cannot be valid.</summary>
    /// <param name="stage">What was being done.</param>
    /// <param name="cause">What is wrong.</param>
    /// <returns>
    /// The exception to throw. Every later call throws an exception with the same reason inside, unless the connection
    /// already had an earlier reason.
    /// </returns>
    public IpcClosedException Abort(IpcStage stage, Exception cause)
    {
        ArgumentNullException.ThrowIfNull(cause);
        return _lifetime.Abort(stage, cause);
    }

    /// <summary>
    /// Closes the connection, so that the daemon can clean up. Wakes all waiting callers. Any thread may call it, any
    /// number of times. It never waits for the daemon.
    /// </summary>
    public void Dispose() => _lifetime.Dispose();

    internal void SetOwner(Type owner) => _lifetime.Owner = owner;

    // Whether a running daemon has yet to take a Batch. It would drop that batch if the connection closed now.
    internal bool HasUntakenBatch()
    {
        try
        {
            if (!Requests.HasUnconfirmedBatch || !_lifetime.IsUsable || _transport.HasTakenRequests)
            {
                return false;
            }

            _transport.ThrowIfGone(IpcStage.Request);
            return true;
        }
        catch (Exception e) when (e is IpcException or ObjectDisposedException)
        {
            return false;
        }
    }

    private static IpcConnector ConnectorFor(IpcConnectionOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new(options, Deadline.After(options.ConnectTimeout));
    }

    private bool WaitForEvent(TimeSpan timeout, SafeHandle? other)
    {
        _lifetime.ThrowIfEventless();
        return _transport.WaitForEvent(timeout, other);
    }
}

/// <summary>The process that listens at the setup socket, as the kernel reports it (SO_PEERCRED).</summary>
/// <param name="ProcessId">
/// The daemon's process id in this process's PID namespace; 0 when the daemon is not visible in that namespace.
/// </param>
/// <param name="UserId">
/// The daemon's user id in this process's user namespace; 65534, the overflow uid, when it has none there.
/// </param>
/// <param name="GroupId">The daemon's group id in this process's user namespace.</param>
public readonly record struct PeerCredentials(int ProcessId, uint UserId, uint GroupId);
