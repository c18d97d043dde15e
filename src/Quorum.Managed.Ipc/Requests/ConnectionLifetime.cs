using Quorum.Managed.Ipc.SharedMemory;

namespace Quorum.Managed.Ipc;

// Knows whether a connection is usable, and if not, why. Every later call gets the first reason for which the
// connection was closed. After Dispose, calls throw ObjectDisposedException instead, whatever the reason was.
internal sealed class ConnectionLifetime(IpcTransport transport) : IDisposable
{
    private IpcClosedException? _reason;
    private volatile bool _disposed;
    private volatile bool _drained;

    // The type that the user has disposed, which ObjectDisposedException names.
    public Type Owner { get; set; } = typeof(IpcConnection);

    public bool IsUsable => !_disposed && Volatile.Read(ref _reason) is null;

    public void ThrowIfUnusable(IpcStage stage)
    {
        ThrowIfDisposed();
        if (Volatile.Read(ref _reason) is { } reason)
        {
            throw IpcErrors.Again(stage, reason);
        }
    }

    // After the daemon has ended, the events that it sent before are still returned, until a read finds no more. After
    // a violation of the protocol, no events are returned.
    public void ThrowIfEventless()
    {
        ThrowIfDisposed();
        if (Volatile.Read(ref _reason) is { } reason && (_drained || reason.Errno != Errno.ENOTCONN))
        {
            throw IpcErrors.Again(IpcStage.Event, reason);
        }
    }

    // Closes the connection for the reader of events, after it has read all events that the daemon sent before it
    // ended.
    public IpcClosedException AbortDrained(Exception cause)
    {
        _drained = true;
        return Abort(IpcStage.Event, cause);
    }

    public void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_disposed, Owner);

    // Whether an exception from the transport ends the connection. If a handle of the transport is disposed, Abort
    // names the owner in its place, or throws the reason for which another call has aborted the connection.
    public bool IsFatal(Exception e) =>
        e is RingCorruptException or IpcClosedException
        || (e is ObjectDisposedException disposed
            && !string.Equals(disposed.ObjectName, Owner.FullName, StringComparison.Ordinal));

    // Closes the connection for the given cause, and returns the exception to throw. If Dispose closes the socket
    // during a call, this can look to the call as if the daemon had ended. So check for Dispose first.
    public IpcClosedException Abort(IpcStage stage, Exception cause)
    {
        ThrowIfDisposed();
        IpcClosedException reason = cause as IpcClosedException ?? IpcErrors.Corrupt(stage, cause);
        IpcClosedException? first = Interlocked.CompareExchange(ref _reason, reason, null);
        transport.Break();
        return first is null || ReferenceEquals(first, reason.InnerException) ? reason : IpcErrors.Again(stage, first);
    }

    public void Dispose()
    {
        _disposed = true;
        transport.Close();
    }
}
