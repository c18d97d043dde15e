using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// An operation on the quorum service failed. The base of the exceptions that this library throws for reasons outside
/// the program.
/// </summary>
/// <remarks>
/// Misuse throws the usual exceptions of .NET instead: <see cref="ArgumentException"/>,
/// <see cref="ObjectDisposedException"/> (where libquorum returns CS_ERR_BAD_HANDLE),
/// <see cref="OperationCanceledException"/>. A request whose time limit has passed throws this class itself, with
/// <see cref="CorosyncError.TryAgain"/> and ETIMEDOUT. The connection normally stays usable.
/// </remarks>
public class QuorumException : Exception
{
    /// <summary>Creates it.</summary>
    /// <param name="error">What libquorum returns in this case.</param>
    /// <param name="errno">The Linux error number; 0 for none.</param>
    /// <param name="stage">Where it happened.</param>
    /// <param name="message">What was tried, what happened and what to do.</param>
    /// <param name="innerException">The cause; may be <see langword="null"/>.</param>
    public QuorumException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(message, innerException)
    {
        Error = error;
        Errno = errno;
        Stage = stage;
    }

    /// <summary>What libquorum returns in this case (<c>cs_error_t</c>).</summary>
    public CorosyncError Error { get; }

    /// <summary>The Linux error number that describes it (positive); 0 when there is none.</summary>
    public int Errno { get; }

    /// <summary>Where on the way it happened.</summary>
    public IpcStage Stage { get; }

    /// <summary>
    /// Whether trying the same again, on a new connection if this one is closed, can succeed with nothing changed: the
    /// daemon starts, restarts, is overloaded or changes membership.
    /// </summary>
    public virtual bool IsTransient =>
        Error is CorosyncError.TryAgain or CorosyncError.Timeout or CorosyncError.Busy or CorosyncError.Interrupt;
}

/// <summary>
/// A connection could not be made: no daemon, not allowed, no answer in time, or its shared memory is out of reach.
/// </summary>
/// <remarks>
/// The message names what was tried and what to do; <see cref="QuorumException.Stage"/> how far it got.
/// See docs/errors.md, and for a daemon without model V1 docs/compatibility.md.
/// </remarks>
public sealed class QuorumConnectException : QuorumException
{
    /// <summary>Creates it.</summary>
    /// <param name="error">What libquorum's initialize returns in this case.</param>
    /// <param name="errno">The Linux error number; 0 for none.</param>
    /// <param name="stage">Where it happened.</param>
    /// <param name="message">What was tried, what happened and what to do.</param>
    /// <param name="innerException">The cause; may be <see langword="null"/>.</param>
    public QuorumConnectException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(error, errno, stage, message, innerException)
    {
    }

    /// <summary>
    /// Whether a later attempt can succeed although nothing is changed here. This includes a daemon that is not running
    /// now, but not one that has answered and whose sockets are in another network namespace.
    /// </summary>
    public override bool IsTransient =>
        base.IsTransient
            || Errno is Ipc.Errno.ECONNRESET or Ipc.Errno.EPIPE or Ipc.Errno.ENOTCONN or Ipc.Errno.EADDRINUSE
            || (Stage != IpcStage.Map && Errno == Ipc.Errno.ECONNREFUSED)
            || (Stage == IpcStage.Connect && Errno == Ipc.Errno.ENOENT);
}

/// <summary>The daemon understood a request and answered with an error. The connection stays usable.</summary>
public sealed class QuorumRefusedException : QuorumException
{
    /// <summary>Creates it.</summary>
    /// <param name="error">The daemon's answer.</param>
    /// <param name="message">What was asked and what the answer means.</param>
    public QuorumRefusedException(CorosyncError error, string message)
        : base(error, 0, IpcStage.Request, message)
    {
    }
}

/// <summary>
/// An established connection has ended: the daemon went away or broke the protocol. Connect again.
/// </summary>
/// <remarks>
/// Each later call on the connection throws one of these; the inner exceptions lead to the first reason.
/// </remarks>
public sealed class QuorumConnectionClosedException : QuorumException
{
    /// <summary>Creates it.</summary>
    /// <param name="error">
    /// What libquorum returns in this case: <see cref="CorosyncError.Library"/> when the daemon went away.
    /// </param>
    /// <param name="errno">The Linux error number; 0 for none.</param>
    /// <param name="stage">What was being done.</param>
    /// <param name="message">What happened.</param>
    /// <param name="innerException">The first reason; may be <see langword="null"/>.</param>
    public QuorumConnectionClosedException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(error, errno, stage, message, innerException)
    {
    }

    /// <summary>Always: a new connection can succeed as soon as the daemon is back.</summary>
    public override bool IsTransient => true;
}
