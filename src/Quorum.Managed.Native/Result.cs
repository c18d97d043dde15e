using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Native;

// The cs_error_t that a function returns, and the errno that it sets. With a cause of 0, errno stays as it was.
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Result(CorosyncError Error, int Cause = 0)
{
    public static Result Ok => new(CorosyncError.Ok);

    public static Result Of(Exception failure) => failure switch
    {
        // The daemon has no model V1, which libquorum reports like an unknown model. With an errno, the question for
        // the daemon's version has failed, and the error is that of this connection.
        QuorumConnectException { Error: CorosyncError.NotSupported, Errno: 0 } => new(CorosyncError.InvalidParam),
        QuorumConnectException { Error: CorosyncError.NotSupported, Errno: int errno } =>
            new(Errno.ToCorosyncError(errno), errno),
        QuorumException known => new(known.Error, known.Errno),
        ObjectDisposedException => new(CorosyncError.BadHandle),
        _ when failure.GetBaseException() is OutOfMemoryException => new(CorosyncError.NoMemory),
        _ => new(CorosyncError.Library),
    };
}
