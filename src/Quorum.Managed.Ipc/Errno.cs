using System.Net.Sockets;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>
/// Defines Linux error numbers, and converts them to the error codes (<c>cs_error_t</c>) that libquorum returns.
/// </summary>
/// <remarks>
/// The numbers are the generic ones from the kernel's asm-generic headers, which x86-64, ARM64 and most other
/// architectures use. See docs/errors.md in the repository.
/// </remarks>
public static class Errno
{
    /// <summary>The process lacks the privilege that the operation requires.</summary>
    public const int EPERM = 1;

    /// <summary>The file or directory does not exist.</summary>
    public const int ENOENT = 2;

    /// <summary>A signal interrupted the system call.</summary>
    public const int EINTR = 4;

    /// <summary>The list of arguments is too long.</summary>
    public const int E2BIG = 7;

    /// <summary>The file descriptor is not valid.</summary>
    public const int EBADF = 9;

    /// <summary>A resource is temporarily unavailable, so try again later.</summary>
    public const int EAGAIN = 11;

    /// <summary>There is not enough memory.</summary>
    public const int ENOMEM = 12;

    /// <summary>Permission denied.</summary>
    public const int EACCES = 13;

    /// <summary>Device or resource busy.</summary>
    public const int EBUSY = 16;

    /// <summary>The file already exists.</summary>
    public const int EEXIST = 17;

    /// <summary>No such device.</summary>
    public const int ENODEV = 19;

    /// <summary>Not a directory.</summary>
    public const int ENOTDIR = 20;

    /// <summary>Invalid argument.</summary>
    public const int EINVAL = 22;

    /// <summary>Too many open files in the system.</summary>
    public const int ENFILE = 23;

    /// <summary>Too many open files in this process.</summary>
    public const int EMFILE = 24;

    /// <summary>No space left on device.</summary>
    public const int ENOSPC = 28;

    /// <summary>Read-only file system.</summary>
    public const int EROFS = 30;

    /// <summary>The other end of the pipe or socket was closed.</summary>
    public const int EPIPE = 32;

    /// <summary>Function not implemented.</summary>
    public const int ENOSYS = 38;

    /// <summary>Too many symbolic links, or a symbolic link where links are not allowed.</summary>
    public const int ELOOP = 40;

    /// <summary>No message of the desired type.</summary>
    public const int ENOMSG = 42;

    /// <summary>
    /// The Linux error "Invalid exchange". It is converted to <see cref="CorosyncError.FailedOperation"/>.
    /// </summary>
    public const int EBADE = 52;

    /// <summary>A timer has expired.</summary>
    public const int ETIME = 62;

    /// <summary>A message is malformed, for example because the server violated the protocol.</summary>
    public const int EBADMSG = 74;

    /// <summary>Value too large for its type.</summary>
    public const int EOVERFLOW = 75;

    /// <summary>Message too long.</summary>
    public const int EMSGSIZE = 90;

    /// <summary>Operation not supported.</summary>
    public const int ENOTSUP = 95;

    /// <summary>Address already in use.</summary>
    public const int EADDRINUSE = 98;

    /// <summary>Connection reset by peer.</summary>
    public const int ECONNRESET = 104;

    /// <summary>No buffer space available.</summary>
    public const int ENOBUFS = 105;

    /// <summary>The socket is not connected, for example because the server closed the connection or died.</summary>
    public const int ENOTCONN = 107;

    /// <summary>The operation did not complete within its time limit.</summary>
    public const int ETIMEDOUT = 110;

    /// <summary>Connection refused.</summary>
    public const int ECONNREFUSED = 111;

    /// <summary>
    /// Converts a Linux error number to the error code that libquorum returns when its connection fails with that
    /// number.
    /// </summary>
    /// <param name="errno">A positive Linux error number.</param>
    /// <returns>
    /// The error code (<c>cs_error_t</c>). Numbers that have no code of their own, such as ECONNREFUSED and ENOTCONN,
    /// give <see cref="CorosyncError.Library"/>.
    /// </returns>
    public static CorosyncError ToCorosyncError(int errno) => errno switch
    {
        EBADF => CorosyncError.BadHandle,
        ENOMEM => CorosyncError.NoMemory,
        ENOMSG or ENOBUFS or ETIMEDOUT or EAGAIN => CorosyncError.TryAgain,
        EBADE => CorosyncError.FailedOperation,
        ETIME => CorosyncError.Timeout,
        EINVAL => CorosyncError.InvalidParam,
        EBUSY => CorosyncError.Busy,
        EACCES => CorosyncError.Access,
        EOVERFLOW => CorosyncError.NameTooLong,
        EEXIST => CorosyncError.Exist,
        ENOSPC => CorosyncError.NoSpace,
        EINTR => CorosyncError.Interrupt,
        ENOENT or ENODEV => CorosyncError.NotExist,
        ENOSYS or ENOTSUP => CorosyncError.NotSupported,
        EBADMSG => CorosyncError.MessageError,
        EMSGSIZE or E2BIG => CorosyncError.TooBig,
        _ => CorosyncError.Library,
    };

    // .NET reports both limits of open files, the system's and the process's, as ENFILE. The process's limit is far
    // more likely to be the cause.
    internal static int Of(SocketException cause) =>
        cause.SocketErrorCode == SocketError.TooManyOpenSockets ? EMFILE : cause.NativeErrorCode;

    // The error number of a call on a file; null if the exception has none.
    internal static int? OfFile(Exception cause) => cause switch
    {
        FileNotFoundException or DirectoryNotFoundException => ENOENT,
        UnauthorizedAccessException => EACCES,
        _ => cause.HResult is > 0 and < 4096 ? cause.HResult : null,
    };
}
