using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// A connection to one of corosync's services. This base class has the address, the events and the end of the
/// connection. Each service has its own type, with the service's requests: <see cref="QuorumConnection"/>,
/// <see cref="VoteQuorumConnection"/>, <see cref="CmapConnection"/>, <see cref="CfgConnection"/> and
/// <see cref="CpgConnection"/>.
/// </summary>
/// <remarks>
/// <para>
/// A connection has no thread and no background task of its own. It only works during your calls, or to clean up after
/// one that was given up, and costs nothing while it is idle.
/// </para>
/// <para>
/// Thread-safe: any number of threads may call at the same time. Their requests are sent one after the other. Only one
/// reader should read notifications. If two read at the same time, each gets only a part of them.
/// </para>
/// <para>
/// After the daemon has gone away, every call throws <see cref="QuorumConnectionClosedException"/>. Make a new
/// connection then. After <see cref="Dispose"/> every call throws <see cref="ObjectDisposedException"/>, where
/// corosync's libraries return CS_ERR_BAD_HANDLE.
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

    /// <summary>Where the daemon's service was found.</summary>
    public IpcAddress Address => Ipc.Address;

    /// <summary>How messages are transported. The daemon decides this.</summary>
    public IpcConnectionType ConnectionType => Ipc.ConnectionType;

    /// <summary>
    /// The daemon's process, as the kernel reports it. The process id is 0 if the daemon runs in a PID namespace that
    /// this process cannot see.
    /// </summary>
    public PeerCredentials Daemon => Ipc.Peer;

    /// <summary>
    /// A descriptor for your own poll or epoll loop (quorum_fd_get(3) and similar functions). It polls readable while
    /// <see cref="Dispatch"/> with <see cref="DispatchFlags.One"/> would not wait, because there is an event, or
    /// because the daemon has ended.
    /// </summary>
    /// <remarks>
    /// Use it only for polling. It is a duplicate, which <see cref="Dispose()"/> closes. You may also close it
    /// yourself.
    /// </remarks>
    /// <exception cref="QuorumException">This process has reached its limit of open files.</exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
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
    /// Handles events: calls the callbacks from the options on this thread (quorum_dispatch(3) and similar functions).
    /// </summary>
    /// <param name="flags">How many events, and whether to wait for them.</param>
    /// <param name="cancellationToken">
    /// Ends the call between two events, or while it waits. With a token that can be cancelled, each wait creates a
    /// pipe and allocates memory. Handling an event does not.
    /// </param>
    /// <returns>
    /// How many events were handled, those without a callback included. With
    /// <see cref="DispatchFlags.OneNonBlocking"/>, 0 corresponds to libquorum's CS_ERR_TRY_AGAIN.
    /// </returns>
    /// <remarks>
    /// <para><see cref="DispatchFlags.Blocking"/> never returns: it ends with one of the exceptions below, usually
    /// ObjectDisposedException.</para>
    /// <para>
    /// A callback may call any member of the connection. A nested Dispatch handles the next events, and the lists of
    /// the outer call stay valid. If a callback calls Dispose, no further callback is called, and Dispatch throws
    /// ObjectDisposedException, where libquorum returns CS_ERR_BAD_HANDLE.
    /// </para>
    /// <para>
    /// An exception from a callback reaches the caller of Dispatch unchanged. The event counts as handled, later events
    /// wait for the next call, and the connection stays usable.
    /// </para>
    /// <para>
    /// If two threads dispatch at the same time, each gets only a part of the events. The same is true for Dispatch and
    /// ReadNotificationsAsync.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">
    /// Not one of the flags (libquorum: CS_ERR_INVALID_PARAM).
    /// </exception>
    /// <exception cref="QuorumConnectionClosedException">
    /// The daemon went away or broke the protocol. Events that came before were handled.
    /// </exception>
    /// <exception cref="ObjectDisposedException">
    /// The connection was disposed, before or during the call (libquorum: CS_ERR_BAD_HANDLE).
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
    /// Closes the connection. Calls in progress on other threads end with an exception. Any thread may call it, any
    /// number of times.
    /// </summary>
    /// <remarks>
    /// If corosync has not yet taken the last messages of a <see cref="CpgConnection"/>, this waits up to 1 s for that.
    /// </remarks>
    public void Dispose()
    {
        _disposed = true;
        CallMode.End(CloseAsync(CallMode.Blocking));
    }

    /// <inheritdoc cref="Dispose()"/>
    /// <returns>
    /// Completes when the connection is closed. After a <see cref="CpgConnection.JoinAsync"/> that was cancelled or has
    /// timed out, it waits up to 5 s until corosync has taken the join back, so that the process can end without
    /// leaving a dead member in the group.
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
            if (mode.IsBlocking)
            {
                Ipc.Requests.Run(request);
            }
            else
            {
                Ipc.Requests.Start(request);
                await new ValueTask(request, request.Version).ConfigureAwait(false);
            }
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
            connection = create(await Exchanges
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
