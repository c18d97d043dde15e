using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>
/// The exception that is thrown when connecting to corosync or another libqb server fails, or when an operation on the
/// connection fails.
/// </summary>
/// <remarks>
/// The message says what was attempted and what happened. If a remedy is known, the message ends with it.
/// </remarks>
public class IpcException : Exception
{
    /// <summary>Creates an exception that describes a failure and, optionally, its remedy.</summary>
    /// <param name="stage">The stage at which the failure happened.</param>
    /// <param name="errno">The positive Linux error number of the failure, or 0 if there is none.</param>
    /// <param name="message">A sentence that says what was attempted and what happened.</param>
    /// <param name="remedy">
    /// A sentence that says how to fix the problem, or <see langword="null"/> if no remedy is known.
    /// </param>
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

    /// <summary>The part of the message that says what was attempted and what happened, without the remedy.</summary>
    public string Problem { get; }

    /// <summary>The stage at which the failure happened, such as connecting or sending a request.</summary>
    public IpcStage Stage { get; }

    /// <summary>
    /// The positive Linux error number of the failure, or 0 if there is none. It corresponds to the <c>errno</c> that
    /// libqb's functions set.
    /// </summary>
    public int Errno { get; }

    /// <summary>
    /// The error code that libquorum returns for this failure's <see cref="Errno"/>. If <see cref="IsUntrusted"/> is
    /// <see langword="true"/>, the code is <see cref="CorosyncError.Security"/> instead.
    /// </summary>
    public CorosyncError Error => IsUntrusted ? CorosyncError.Security : Ipc.Errno.ToCorosyncError(Errno);

    /// <summary>
    /// Whether this process rejected the server or its files for security reasons. For example, a socket or a file
    /// belongs to an untrusted user, or a file name points outside the shared-memory directory.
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
    /// Advice on how to fix the problem, or <see langword="null"/> if no remedy is known. The advice also appears at
    /// the end of <see cref="Exception.Message"/>.
    /// </summary>
    public string? Remedy { get; }
}

/// <summary>
/// The exception that is thrown when a connection has ended because the server (such as corosync) closed it, died or
/// violated the protocol.
/// </summary>
/// <remarks>
/// The connection remembers the first reason why it ended. Later calls throw an exception of this type, with that first
/// reason as the inner exception. However, if the server closed the connection or died, you can still read the events
/// that it had already sent.
/// </remarks>
public sealed class IpcClosedException : IpcException
{
    /// <summary>Creates an exception that describes why a connection has ended.</summary>
    /// <param name="stage">The stage at which the failure happened.</param>
    /// <param name="errno">
    /// The Linux error number. It is ENOTCONN (107) if the server closed the connection or died, and EBADMSG (74) if
    /// the server violated the protocol.
    /// </param>
    /// <param name="message">A sentence that says what happened.</param>
    /// <param name="remedy">
    /// A sentence that says how to fix the problem, or <see langword="null"/> if no remedy is known.
    /// </param>
    /// <param name="innerException">
    /// The exception that first ended the connection or that caused this failure, if there was one.
    /// </param>
    public IpcClosedException(
        IpcStage stage, int errno, string message, string? remedy = null, Exception? innerException = null)
        : base(stage, errno, message, remedy, innerException)
    {
    }
}

/// <summary>
/// The stage at which communication with corosync or another libqb server failed. See docs/errors.md in the repository.
/// </summary>
public enum IpcStage
{
    /// <summary>No stage is specified.</summary>
    None = 0,

    /// <summary>The failure happened while determining the server's address.</summary>
    Resolve = 1,

    /// <summary>The failure happened while connecting to the socket at which the server listens.</summary>
    Connect = 2,

    /// <summary>
    /// The failure happened during the handshake, in which the server checks this process's credentials and answers.
    /// </summary>
    Authenticate = 3,

    /// <summary>
    /// The failure happened while opening the shared memory or the sockets that the server created for the connection.
    /// </summary>
    Map = 4,

    /// <summary>The failure happened while sending a request or receiving its response.</summary>
    Request = 5,

    /// <summary>The failure happened while waiting for an event or reading it.</summary>
    Event = 6,
}
