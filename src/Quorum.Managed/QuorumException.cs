using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The exception that is thrown when an operation on one of corosync's services fails. It is the base class of the
/// exceptions that this library throws for causes outside your program.
/// </summary>
/// <remarks>
/// <para>
/// A request that times out throws this class itself, with the error <see cref="CorosyncError.TryAgain"/> and the error
/// number ETIMEDOUT. The connection normally remains usable.
/// </para>
/// <para>
/// Incorrect use and cancellation throw the usual .NET exceptions instead, such as <see cref="ArgumentException"/>,
/// <see cref="ObjectDisposedException"/> and <see cref="OperationCanceledException"/>.
/// <see cref="ObjectDisposedException"/> corresponds to libquorum's CS_ERR_BAD_HANDLE.
/// </para>
/// </remarks>
public class QuorumException : Exception
{
    /// <summary>Creates an exception for a failed operation on one of corosync's services.</summary>
    /// <param name="error">The error code that libquorum would return for this failure.</param>
    /// <param name="errno">The Linux error number, or 0 if there is none.</param>
    /// <param name="stage">The stage of the communication with corosync at which the error occurred.</param>
    /// <param name="message">
    /// A message that describes what was attempted, what happened and what to do about it.
    /// </param>
    /// <param name="innerException">The exception that caused this one, or <see langword="null"/>.</param>
    public QuorumException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(message, innerException)
    {
        Error = error;
        Errno = errno;
        Stage = stage;
    }

    /// <summary>The error code that libquorum would return for this failure (<c>cs_error_t</c>).</summary>
    public CorosyncError Error { get; }

    /// <summary>The Linux error number (errno) of the failure as a positive value, or 0 if there is none.</summary>
    public int Errno { get; }

    /// <summary>
    /// The stage of the communication with corosync at which the error occurred, such as connecting or making a
    /// request.
    /// </summary>
    public IpcStage Stage { get; }

    /// <summary>
    /// Whether the failure is temporary, so that a retry can succeed without any change on your part. This is the case
    /// if corosync is starting, restarting or overloaded, or if the cluster's membership is changing. If the connection
    /// has closed, retry on a new connection.
    /// </summary>
    public virtual bool IsTransient =>
        Error is CorosyncError.TryAgain or CorosyncError.Timeout or CorosyncError.Busy or CorosyncError.Interrupt;
}

/// <summary>
/// The exception that is thrown when a connection to corosync cannot be made. Typically, corosync is not running,
/// refused this user or did not answer in time, or its shared memory cannot be accessed.
/// </summary>
/// <remarks>
/// The message describes what was attempted and what to do about it. <see cref="QuorumException.Stage"/> shows how far
/// the attempt got. See docs/errors.md in the repository. If the message says that corosync is too old, see
/// docs/compatibility.md.
/// </remarks>
public sealed class QuorumConnectException : QuorumException
{
    /// <summary>Creates an exception for a failed attempt to connect to corosync.</summary>
    /// <param name="error">The error code that libquorum's initialize functions would return for this failure.</param>
    /// <param name="errno">The Linux error number, or 0 if there is none.</param>
    /// <param name="stage">The stage of the communication with corosync at which the error occurred.</param>
    /// <param name="message">
    /// A message that describes what was attempted, what happened and what to do about it.
    /// </param>
    /// <param name="innerException">The exception that caused this one, or <see langword="null"/>.</param>
    public QuorumConnectException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(error, errno, stage, message, innerException)
    {
    }

    /// <summary>
    /// Whether a later attempt to connect can succeed without any change on your part. For example, this is
    /// <see langword="true"/> if corosync is not running at the moment.
    /// </summary>
    /// <remarks>
    /// A corosync that communicates over sockets instead of shared memory must run in this process's network namespace.
    /// If it answers from another namespace, the value is <see langword="false"/>.
    /// </remarks>
    public override bool IsTransient =>
        base.IsTransient
            || Errno is Ipc.Errno.ECONNRESET or Ipc.Errno.EPIPE or Ipc.Errno.ENOTCONN or Ipc.Errno.EADDRINUSE
            || (Stage != IpcStage.Map && Errno == Ipc.Errno.ECONNREFUSED)
            || (Stage == IpcStage.Connect && Errno == Ipc.Errno.ENOENT);
}

/// <summary>
/// The exception that is thrown when corosync answers a request with an error. The connection remains usable, except
/// after a refused request to join or leave a process group.
/// </summary>
public sealed class QuorumRefusedException : QuorumException
{
    /// <summary>Creates an exception for a request that corosync refused.</summary>
    /// <param name="error">The error code that corosync returned.</param>
    /// <param name="message">A message that describes the request and what the error means.</param>
    public QuorumRefusedException(CorosyncError error, string message)
        : base(error, 0, IpcStage.Request, message)
    {
    }
}

/// <summary>
/// The exception that is thrown when an established connection has ended, because corosync stopped or violated the
/// protocol. To continue, make a new connection.
/// </summary>
/// <remarks>
/// Every later request on the same connection also throws this exception, and the inner exceptions contain the original
/// cause. If corosync stopped, you can still read the notifications that it had already sent.
/// </remarks>
public sealed class QuorumConnectionClosedException : QuorumException
{
    /// <summary>Creates an exception for a connection that has ended.</summary>
    /// <param name="error">
    /// The error code that libquorum would return for this failure. It is <see cref="CorosyncError.Library"/> if
    /// corosync has stopped.
    /// </param>
    /// <param name="errno">The Linux error number, or 0 if there is none.</param>
    /// <param name="stage">The stage of the communication with corosync at which the error occurred.</param>
    /// <param name="message">A message that describes what happened.</param>
    /// <param name="innerException">The original cause, or <see langword="null"/>.</param>
    public QuorumConnectionClosedException(
        CorosyncError error, int errno, IpcStage stage, string message, Exception? innerException = null)
        : base(error, errno, stage, message, innerException)
    {
    }

    /// <summary>
    /// Whether a retry can succeed. This is always <see langword="true"/>, because you can make a new connection as
    /// soon as corosync is running again.
    /// </summary>
    public override bool IsTransient => true;
}
