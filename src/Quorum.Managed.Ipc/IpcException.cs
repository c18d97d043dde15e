using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>A connection to the daemon could not be made, was refused, or failed.</summary>
/// <remarks>The message says what was tried and what happened. It ends with the remedy, if one is known.</remarks>
public class IpcException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="stage">Where the failure happened.</param>
    /// <param name="errno">The Linux error number of the failure (positive); 0 when there is none.</param>
    /// <param name="message">What was tried and what happened, in one sentence.</param>
    /// <param name="remedy">What to do, in one sentence; <see langword="null"/> when that is unknown.</param>
    /// <param name="innerException">The exception that caused the failure, if there was one.</param>
    public IpcException(
        IpcStage stage, int errno, string message, string? remedy = null, Exception? innerException = null)
        : base(remedy is null ? message : message + " " + remedy, innerException)
    {
        Problem = message;
        Stage = stage;
        Errno = errno;
        Remedy = remedy;
    }

    /// <summary>What was tried and what happened: the message without its remedy.</summary>
    public string Problem { get; }

    /// <summary>Where the failure happened.</summary>
    public IpcStage Stage { get; }

    /// <summary>
    /// The Linux error number of the failure (positive), as libqb's functions set <c>errno</c>; 0 when there is none.
    /// </summary>
    public int Errno { get; }

    /// <summary>
    /// The value that libquorum returns for <see cref="Errno"/>; <see cref="CorosyncError.Security"/> when
    /// <see cref="IsUntrusted"/>.
    /// </summary>
    public CorosyncError Error => IsUntrusted ? CorosyncError.Security : Ipc.Errno.ToCorosyncError(Errno);

    /// <summary>
    /// Whether this process refused to use what it found: a socket or a file that belongs to an untrusted user, or a
    /// name that leads out of the shared-memory directory.
    /// </summary>
    public bool IsUntrusted { get; init; }

    // Whether the cause is probably a single file that was mounted, instead of its directory.
    internal bool IsMountingMistake { get; init; }

    // Whether a security module or a sandbox has refused the connection.
    internal bool IsBlocked { get; init; }

    // Whether nobody was found at the address, for no known reason. The remedy is then only a guess, and a caller that
    // knows that corosync runs has a better one.
    internal bool IsAbsent =>
        Stage == IpcStage.Connect && Errno is Ipc.Errno.ECONNREFUSED or Ipc.Errno.ENOENT && !IsMountingMistake;

    /// <summary>
    /// What to do about the failure; <see langword="null"/> when that is unknown. <see cref="Exception.Message"/> ends
    /// with it.
    /// </summary>
    public string? Remedy { get; }
}

/// <summary>An established connection was closed because the daemon went away or broke the protocol.</summary>
/// <remarks>
/// The connection keeps the first reason. Each later call on it throws this exception with the first reason as the
/// inner exception.
/// </remarks>
public sealed class IpcClosedException : IpcException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="stage">Where the failure happened.</param>
    /// <param name="errno">
    /// The Linux error number: ENOTCONN (107) when the daemon went away, EBADMSG (74) when it broke the protocol.
    /// </param>
    /// <param name="message">What happened.</param>
    /// <param name="remedy">What to do; <see langword="null"/> when that is unknown.</param>
    /// <param name="innerException">The first reason, or the cause, if there was one.</param>
    public IpcClosedException(
        IpcStage stage, int errno, string message, string? remedy = null, Exception? innerException = null)
        : base(stage, errno, message, remedy, innerException)
    {
    }
}

/// <summary>
/// The step at which a failure happened. See docs/errors.md.
/// </summary>
public enum IpcStage
{
    /// <summary>Not set.</summary>
    None = 0,

    /// <summary>Finding out which address to use.</summary>
    Resolve = 1,

    /// <summary>Connecting to the daemon's setup socket.</summary>
    Connect = 2,

    /// <summary>The handshake: the daemon checks this process's credentials, and answers.</summary>
    Authenticate = 3,

    /// <summary>Opening and mapping the files and sockets that the daemon created for the connection.</summary>
    Map = 4,

    /// <summary>A request or its response.</summary>
    Request = 5,

    /// <summary>Waiting for or reading an event.</summary>
    Event = 6,
}
