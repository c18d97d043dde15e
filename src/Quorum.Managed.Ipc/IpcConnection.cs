using System.Runtime.InteropServices;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>
/// A connection to corosync or another server that uses libqb's IPC protocol. It sends requests, and receives responses
/// and events, as raw bytes.
/// </summary>
/// <remarks>
/// <para>A connection has no thread and no background task of its own. It is active only during your calls.</para>
/// <para>
/// This class is thread-safe, and requests from several threads are sent one after another. However, only one thread at
/// a time may read events.
/// </para>
/// <para>
/// If the server closes the connection or dies, requests throw <see cref="IpcClosedException"/>.
/// <see cref="TryReadEvent"/> first returns the events that the server has already sent, and then throws too. If the
/// server violates the protocol, no more events are returned. The exception always reports the first reason why the
/// connection was closed.
/// </para>
/// <para>After <see cref="Dispose"/>, the other methods throw <see cref="ObjectDisposedException"/>.</para>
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

    /// <summary>The address at which this connection reached the server.</summary>
    public IpcAddress Address { get; }

    /// <summary>
    /// The address to which the server bound its socket, or <see langword="null"/> if that address is unknown. It
    /// differs from <see cref="Address"/> if a socket file was reached through a mount or a link.
    /// </summary>
    public IpcAddress? BoundAddress { get; }

    /// <summary>The process id, user id and group id of the server.</summary>
    public PeerCredentials Peer { get; }

    /// <summary>
    /// Whether messages travel through shared memory or through sockets. The server chooses the transport. For
    /// corosync, it is set by <c>qb_ipc_type</c> in corosync.conf.
    /// </summary>
    public IpcConnectionType ConnectionType { get; }

    /// <summary>
    /// The size in bytes of the largest request that you can send. This is the size that the server granted. With the
    /// socket transport, the kernel setting <c>net.core.wmem_max</c> can reduce it.
    /// </summary>
    public int MaxMessageSize => Requests.MaxMessageSize;

    /// <summary>
    /// A file descriptor for poll(2) or epoll(7). It becomes readable when <see cref="TryReadEvent"/> can return an
    /// event or report that the connection has ended.
    /// </summary>
    /// <remarks>
    /// The connection itself does not use this handle, so closing it does not harm the connection. The property returns
    /// the same handle each time, or a new handle if you have closed the previous one. <see cref="Dispose"/> closes the
    /// handle, and does not wait even if you still hold it with <c>DangerousAddRef</c>.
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

    /// <summary>
    /// Connects to a libqb server such as corosync, and blocks the calling thread until the connection is established.
    /// </summary>
    /// <param name="options">The server's addresses and the other options of the connection.</param>
    /// <returns>The connection.</returns>
    /// <exception cref="IpcException">
    /// No trusted server was found, the server refused the connection or did not answer in time, or its shared memory
    /// could not be mapped.
    /// </exception>
    /// <exception cref="ArgumentException"><paramref name="options"/> is null, or an option is not valid.</exception>
    public static IpcConnection Connect(IpcConnectionOptions options) =>
        ConnectorFor(options).ConnectAsync(blocking: true, CancellationToken.None).AsTask().GetAwaiter().GetResult();

    /// <summary>Connects asynchronously to a libqb server such as corosync.</summary>
    /// <param name="options">The server's addresses and the other options of the connection.</param>
    /// <param name="cancellationToken">Cancels the attempt to connect.</param>
    /// <returns>The connection.</returns>
    /// <exception cref="IpcException">
    /// No trusted server was found, the server refused the connection or did not answer in time, or its shared memory
    /// could not be mapped.
    /// </exception>
    /// <exception cref="ArgumentException"><paramref name="options"/> is null, or an option is not valid.</exception>
    /// <exception cref="OperationCanceledException">The attempt was cancelled.</exception>
    public static ValueTask<IpcConnection> ConnectAsync(
        IpcConnectionOptions options, CancellationToken cancellationToken = default) =>
        ConnectorFor(options).ConnectAsync(blocking: false, cancellationToken);

    /// <summary>Sends a request, and blocks the calling thread until the response arrives.</summary>
    /// <param name="request">The complete request, including its header.</param>
    /// <param name="response">
    /// The buffer that receives the response. A response that does not fit counts as a protocol violation, and closes
    /// the connection.
    /// </param>
    /// <param name="timeout">
    /// The timeout for the whole call, including the time spent waiting for other callers' requests.
    /// </param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// The response did not arrive in time (ETIMEDOUT), or the request is larger than <see cref="MaxMessageSize"/>
    /// (EMSGSIZE). The connection stays usable, and discards a response that arrives late.
    /// </exception>
    /// <exception cref="IpcClosedException">
    /// The server closed the connection, died or violated the protocol.
    /// </exception>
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

    /// <summary>Sends a request, and waits asynchronously for the response.</summary>
    /// <param name="request">The complete request, including its header.</param>
    /// <param name="response">
    /// The buffer that receives the response. A response that does not fit counts as a protocol violation, and closes
    /// the connection.
    /// </param>
    /// <param name="timeout">
    /// The timeout for the whole call, including the time spent waiting for other callers' requests.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait. If the response arrives later, the connection discards it.
    /// </param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// The response did not arrive in time (ETIMEDOUT), or the request is larger than <see cref="MaxMessageSize"/>
    /// (EMSGSIZE). The connection stays usable, and discards a response that arrives late.
    /// </exception>
    /// <exception cref="IpcClosedException">
    /// The server closed the connection, died or violated the protocol.
    /// </exception>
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

    /// <summary>Reads the next event if one is available. This method never waits for an event.</summary>
    /// <param name="message">
    /// The buffer that receives the event. An event that does not fit counts as a protocol violation, and closes the
    /// connection.
    /// </param>
    /// <returns>The length of the event in bytes, or -1 if no event is available.</returns>
    /// <exception cref="IpcClosedException">
    /// The server closed the connection, died or violated the protocol. If it closed the connection or died, the events
    /// that it had already sent are returned first.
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
    /// Blocks the calling thread until an event may be available, the connection ends, or the connection is disposed.
    /// Then call <see cref="TryReadEvent"/> to find out which of these happened.
    /// </summary>
    /// <param name="timeout">
    /// The maximum time to wait, or <see cref="Timeout.InfiniteTimeSpan"/> to wait forever.
    /// </param>
    /// <returns><see langword="false"/> if the wait timed out, and otherwise <see langword="true"/>.</returns>
    /// <exception cref="ObjectDisposedException">The connection was disposed before this call.</exception>
    /// <exception cref="IpcClosedException">
    /// The connection was closed before this call, and has no more events to read.
    /// </exception>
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
    /// Waits asynchronously until an event may be available, the connection ends, or the connection is disposed. Then
    /// call <see cref="TryReadEvent"/> to find out which of these happened.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when you should call <see cref="TryReadEvent"/>.</returns>
    /// <exception cref="ObjectDisposedException">The connection was disposed before this call.</exception>
    /// <exception cref="IpcClosedException">
    /// The connection was closed before this call, and has no more events to read.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public ValueTask WaitForEventAsync(CancellationToken cancellationToken = default)
    {
        _lifetime.ThrowIfEventless();
        return _transport.WaitForEventAsync(cancellationToken);
    }

    /// <summary>
    /// Closes the connection because of a protocol violation. Call this method if your code finds that a message from
    /// the server is not valid.
    /// </summary>
    /// <param name="stage">The operation during which the invalid message was received.</param>
    /// <param name="cause">An exception that describes what is wrong with the message.</param>
    /// <returns>The exception that the caller should throw.</returns>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    /// <remarks>
    /// Later calls on the connection throw an <see cref="IpcClosedException"/> whose inner exception is the returned
    /// exception. If the connection had already been closed, they keep reporting the earlier reason.
    /// </remarks>
    public IpcClosedException Abort(IpcStage stage, Exception cause)
    {
        ArgumentNullException.ThrowIfNull(cause);
        return _lifetime.Abort(stage, cause);
    }

    /// <summary>
    /// Closes the connection, so that the server can release its resources, and wakes all waiting callers. This method
    /// never waits for the server. You can call it from any thread, and more than once.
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

/// <summary>
/// Identifies the server process at the other end of a connection, as the kernel reports it (SO_PEERCRED).
/// </summary>
/// <param name="ProcessId">
/// The server's process id in this process's PID namespace, or 0 if the server is not visible in that namespace.
/// </param>
/// <param name="UserId">
/// The server's user id in this process's user namespace. It is 65534, the overflow uid, if the server's user is not
/// mapped into that namespace.
/// </param>
/// <param name="GroupId">The server's group id in this process's user namespace.</param>
public readonly record struct PeerCredentials(int ProcessId, uint UserId, uint GroupId);
