using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The base class of the connections to corosync's services. It provides the server's address, the dispatching of
/// notifications, and disposal. The requests of each service are in a derived class: <see cref="QuorumConnection"/>,
/// <see cref="VoteQuorumConnection"/>, <see cref="CmapConnection"/>, <see cref="CfgConnection"/> or
/// <see cref="CpgConnection"/>.
/// </summary>
/// <remarks>
/// <para>
/// A connection has no thread or background task of its own, and costs nothing while it is idle. It does work only
/// during your calls, and to clean up after a call that was cancelled or timed out.
/// </para>
/// <para>
/// A connection is thread-safe. Any number of threads may call it at the same time, and their requests are sent one
/// after the other. Read notifications in only one place, because two concurrent readers would each receive only some
/// of them.
/// </para>
/// <para>
/// After corosync has stopped, requests throw <see cref="QuorumConnectionClosedException"/>, and you must make a new
/// connection. You can still read the notifications that corosync had already sent. After the last one, reading throws
/// the same exception.
/// </para>
/// <para>
/// After <see cref="Dispose"/>, requests and attempts to read notifications throw
/// <see cref="ObjectDisposedException"/>, which corresponds to CS_ERR_BAD_HANDLE in corosync's C libraries.
/// </para>
/// </remarks>
[SuppressMessage("Design", "CA1063", Justification = NoFinalizer)]
[SuppressMessage("Usage", "CA1816", Justification = NoFinalizer)]
public abstract class CorosyncConnection : IDisposable, IAsyncDisposable
{
    private const string NoFinalizer = "Only types of this library derive from it, and none has a finalizer.";

    private readonly int _largestEvent;
    private volatile bool _disposed;

    // largestEvent: the size in bytes of the largest event that this library knows. A newer daemon can send longer
    // events. Only their beginning is read, which shows whether the event is known, and has all known fields.
    private protected CorosyncConnection(IpcConnection ipc, CorosyncConnectionOptions options, int largestEvent)
    {
        Ipc = ipc;
        ipc.SetOwner(GetType());
        RequestTimeout = options.RequestTimeout;
        _largestEvent = largestEvent;
    }

    /// <summary>The socket address at which this connection reached corosync's service.</summary>
    public IpcAddress Address => Ipc.Address;

    /// <summary>Whether this connection uses shared memory or sockets. corosync makes this choice.</summary>
    public IpcConnectionType ConnectionType => Ipc.ConnectionType;

    /// <summary>
    /// The process id, user id and group id of corosync, as the kernel reports them. The process id is 0 if corosync
    /// runs in a PID namespace that this process cannot see.
    /// </summary>
    public PeerCredentials Daemon => Ipc.Peer;

    /// <summary>
    /// A file descriptor for your own poll or epoll loop (quorum_fd_get(3) and similar functions). It is readable while
    /// a notification is pending, and after corosync has stopped. In both cases, <see cref="Dispatch"/> with
    /// <see cref="DispatchFlags.One"/> would not have to wait.
    /// </summary>
    /// <remarks>
    /// Use the descriptor only for polling. It is a duplicate of the connection's own descriptor, so you may close it
    /// yourself. Otherwise, <see cref="Dispose()"/> closes it.
    /// </remarks>
    /// <exception cref="QuorumException">This process has reached its limit of open files.</exception>
    /// <exception cref="ObjectDisposedException">The connection has been disposed.</exception>
    [SuppressMessage("Design", "CA1065", Justification = "A call on a connection that was closed says so.")]
    public SafeHandle PollHandle
    {
        get
        {
            try
            {
                return Ipc.PollHandle;
            }
            catch (IpcException e)
            {
                throw QuorumErrors.FromIpc(e);
            }
        }
    }

    internal IpcConnection Ipc { get; }

    internal TimeSpan RequestTimeout { get; }

    /// <summary>
    /// Handles notifications from corosync by calling your callbacks on the current thread (quorum_dispatch(3) and
    /// similar functions).
    /// </summary>
    /// <param name="flags">How many notifications to handle, and whether to wait for them.</param>
    /// <param name="cancellationToken">
    /// Cancels the call while it waits, or between two notifications. If the token can be cancelled, each wait creates
    /// a pipe and allocates memory. Handling a notification has no such cost.
    /// </param>
    /// <returns>
    /// The number of notifications that were handled, including those that have no callback. With
    /// <see cref="DispatchFlags.OneNonBlocking"/>, a result of 0 corresponds to libquorum's CS_ERR_TRY_AGAIN.
    /// </returns>
    /// <remarks>
    /// <para>
    /// With <see cref="DispatchFlags.Blocking"/>, this method never returns normally. It ends by throwing an exception,
    /// usually <see cref="ObjectDisposedException"/>.
    /// </para>
    /// <para>
    /// A callback may use any member of the connection. If it calls <c>Dispatch</c>, the nested call handles the next
    /// notifications. The lists that were passed to the outer callback remain valid. If a callback calls
    /// <c>Dispose</c>, no further callbacks are called, and <c>Dispatch</c> throws
    /// <see cref="ObjectDisposedException"/>.
    /// </para>
    /// <para>
    /// If a callback throws an exception, <c>Dispatch</c> passes it on to its caller unchanged. The notification counts
    /// as handled, later notifications wait for the next call, and the connection remains usable.
    /// </para>
    /// <para>
    /// If two threads call <c>Dispatch</c> at the same time, each receives only some of the notifications. The same
    /// happens if you use <c>Dispatch</c> and <c>ReadNotificationsAsync</c> at the same time.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="flags"/> is <see cref="DispatchFlags.None"/> or an undefined value. This corresponds to
    /// libquorum's CS_ERR_INVALID_PARAM.
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The connection has ended, because corosync stopped or violated the protocol. If corosync stopped, the
    /// notifications that it had already sent are handled before this exception is thrown.
    /// </exception>
    /// <exception cref="ObjectDisposedException">
    /// The connection was disposed before or during the call. This corresponds to libquorum's CS_ERR_BAD_HANDLE.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public int Dispatch(DispatchFlags flags, CancellationToken cancellationToken = default)
    {
        if (flags is < DispatchFlags.One or > DispatchFlags.OneNonBlocking)
        {
            throw new ArgumentOutOfRangeException(nameof(flags), flags, "Not one of the dispatch flags.");
        }

        bool waits = flags is DispatchFlags.One or DispatchFlags.Blocking;
        bool one = flags is DispatchFlags.One or DispatchFlags.OneNonBlocking;
        int handled = 0;

        // Each running Dispatch has its own buffer. So a nested call does not change the lists that the outer callback
        // is using.
        byte[] buffer = ArrayPool<byte>.Shared.Rent(_largestEvent);
        try
        {
            while (true)
            {
                int length = TryReadEvent(buffer, cancellationToken);
                if (length >= 0)
                {
                    ReadOnlySpan<byte> message = buffer.AsSpan(0, length);
                    handled += Handle(IdOf(message), message) ? 1 : 0;
                    ThrowIfDisposed();
                    if (one && handled > 0)
                    {
                        return handled;
                    }
                }
                else if (!waits)
                {
                    return handled;
                }
                else
                {
                    WaitForEvent(cancellationToken);
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Closes the connection. Calls that are in progress on other threads end with an exception. You may call this
    /// method from any thread, and more than once.
    /// </summary>
    /// <remarks>
    /// A <see cref="CpgConnection"/> first waits up to 5 s for corosync to accept any messages that you have already
    /// sent. If that time passes, those messages can be lost, but this method does not throw.
    /// </remarks>
    public void Dispose()
    {
        _disposed = true;
        CallMode.End(CloseAsync(CallMode.Blocking));
    }

    /// <inheritdoc cref="Dispose()"/>
    /// <returns>
    /// A task that completes when the connection is closed. After a cancelled or timed-out
    /// <see cref="CpgConnection.JoinAsync"/>, the task also waits up to 5 s for corosync to undo the join. Your process
    /// can then exit without remaining listed as a member of the group.
    /// </returns>
    public async ValueTask DisposeAsync()
    {
        _disposed = true;
        await CloseAsync(CallMode.Awaiting(CancellationToken.None)).ConfigureAwait(false);
        await WaitUntilClosedAsync().ConfigureAwait(false);
    }

    // For a call that has failed, whose caller must not wait any longer.
    internal void DisposeWithoutWaiting()
    {
        _disposed = true;
        _ = CloseAsync(CallMode.Awaiting(CancellationToken.None)).AsTask();
    }

    // Sends a request and returns the answer. Throws if the daemon refuses the request.
    internal TResponse Request<TRequest, TResponse>(TRequest request)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        try
        {
            return Accept<TRequest, TResponse>(
                Ipc.Exchange<TRequest, TResponse>(request, Deadline.After(RequestTimeout), RequestTimeout));
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }

    // Sends a request. Completes with the part of the answer that select returns. Allocates nothing.
    internal ValueTask<TResult> RequestAsync<TRequest, TResponse, TResult>(
        TRequest request, Func<TResponse, TResult> select, CancellationToken cancellationToken)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> => AwaitedRequest<TRequest, TResponse, TResult>.Start(
            Ipc, request, select, LimitsOfRequest(cancellationToken));

    internal ValueTask<TResponse> RequestAsync<TRequest, TResponse>(
        TRequest request, CancellationToken cancellationToken)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> =>
        RequestAsync<TRequest, TResponse, TResponse>(request, static response => response, cancellationToken);

    internal ValueTask<TResponse> RequestAsync<TRequest, TResponse>(TRequest request, CallMode mode)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> => mode.IsBlocking
            ? new(Request<TRequest, TResponse>(request))
            : RequestAsync<TRequest, TResponse>(request, mode.CancellationToken);

    // Runs a request that belongs to no pool, and whose limits are set.
    internal async ValueTask RunAsync(PendingRequest request, CallMode mode)
    {
        try
        {
            await Ipc.RunAsync(request, mode).ConfigureAwait(false);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }

    // The limits of a request that begins now.
    internal RequestLimits LimitsOfRequest(CancellationToken cancellationToken) =>
        new(Deadline.After(RequestTimeout), RequestTimeout, Ipc.Address, cancellationToken);

    internal static TResponse Accept<TRequest, TResponse>(TResponse response)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> =>
        TRequest.IsAnswer(response.Error) ? response : throw QuorumErrors.Refused<TRequest, TResponse>(response.Error);

    internal void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_disposed, this);

    // Connects to a service. ConnectTimeout is the limit for everything together, including the service's first
    // requests.
    private protected static async ValueTask<T> ConnectAsync<T>(
        CorosyncConnectionOptions options, string service, Func<IpcConnection, T> create, CallMode mode)
        where T : CorosyncConnection
    {
        Deadline deadline = Deadline.After(options.ConnectTimeout);
        T? connection = null;
        try
        {
            connection = create(await TypedRequests
                .ConnectAsync(options, service, deadline, mode).ConfigureAwait(false));
            await connection.StartAsync(deadline, mode).ConfigureAwait(false);
            T result = connection;
            connection = null;
            return result;
        }
        catch (IpcException e)
        {
            throw QuorumErrors.Connecting(e, service);
        }
        finally
        {
            if (connection is not null)
            {
                await connection.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    // Also ends the daemon's side of the connection.
    private protected virtual ValueTask CloseAsync(CallMode mode)
    {
        Ipc.Dispose();
        return ValueTask.CompletedTask;
    }

    private protected virtual ValueTask WaitUntilClosedAsync() => ValueTask.CompletedTask;

    // Sends the first requests that the service needs.
    private protected virtual ValueTask StartAsync(Deadline deadline, CallMode mode) => ValueTask.CompletedTask;

    // Reads the event and calls its callback. The callback's exceptions reach the caller unchanged. Returns whether the
    // event is known. Unknown events are skipped, as if they had not arrived.
    private protected abstract bool Handle(int id, ReadOnlySpan<byte> message);

    // An endless sequence of the events as objects. An event for which read returns null is skipped.
    private protected async IAsyncEnumerable<T> ReadEventsAsync<T>(
        Func<int, ReadOnlySpan<byte>, T?> read, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : class
    {
        while (true)
        {
            if (TakeEvent(read, cancellationToken) is { } notification)
            {
                yield return notification;
            }
            else
            {
                await WaitForEventAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    // Returns the next event as an object, and skips events for which read returns null. Returns null if no event is
    // waiting to be read.
    private protected T? TakeEvent<T>(Func<int, ReadOnlySpan<byte>, T?> read, CancellationToken cancellationToken)
        where T : class
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(_largestEvent);
        try
        {
            T? notification = null;
            int length;
            while (notification is null && (length = TryReadEvent(buffer, cancellationToken)) >= 0)
            {
                notification = read(IdOf(buffer.AsSpan(0, length)), buffer.AsSpan(0, length));
            }

            return notification;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // Reads an event. If it is not valid, closes the connection.
    internal T Read<T>(ReadOnlySpan<byte> message)
        where T : IWireEvent<T>, allows ref struct
    {
        try
        {
            return T.Read(message);
        }
        catch (WireFormatException e)
        {
            throw Broken(e);
        }
    }

    private protected QuorumException Broken(WireFormatException cause) =>
        QuorumErrors.FromIpc(Ipc.Abort(IpcStage.Event, cause));

    private int IdOf(ReadOnlySpan<byte> message)
    {
        try
        {
            return WireMessage.ReadId(message);
        }
        catch (WireFormatException e)
        {
            throw Broken(e);
        }
    }

    private int TryReadEvent(byte[] buffer, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfDisposed();
        try
        {
            return Ipc.TakeEvent(buffer.AsSpan(0, _largestEvent), takesBeginning: true);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }

    private void WaitForEvent(CancellationToken cancellationToken)
    {
        try
        {
            Ipc.WaitForEvent(cancellationToken);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }

    internal async ValueTask WaitForEventAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Ipc.WaitForEventAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }
}
