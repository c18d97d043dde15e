using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Native;

// The cs_error_t that a function returns, and the errno that it sets. With a cause of 0, errno stays as it was.
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Result(CorosyncError Error, int Cause = 0)
{
    public static Result Ok => new(CorosyncError.Ok);

    public static Result Of(Exception failure) => failure switch
    {
        QuorumException known => new(known.Error, known.Errno),
        ObjectDisposedException => new(CorosyncError.BadHandle),
        OutOfMemoryException => new(CorosyncError.NoMemory),
        _ => new(CorosyncError.Library),
    };
}
