using System.Net.Sockets;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// Checks what is at a path that the user gave, before the program listens or writes there.
internal static class GivenPath
{
    // Whether nothing is at the path yet, or a file that can be read and written at any position. If a program wrote
    // its state to a disk or a pipe, it would destroy data or hang, and .NET does not distinguish these from a file.
    public static bool MayBePlainFile(string path) =>
        FileCalls.Status(path, out FileStatus status) != 0 || status.Type == FileType.Regular;

    // Deletes a socket file if no process listens there. Such a file stays behind when a process is killed, and would
    // prevent the next process from listening. Any other file stays, and listening there then fails with an error that
    // says why.
    public static void RemoveAbandonedSocket(string path)
    {
        // Connecting to a regular file is also refused, but such a file must not be deleted.
        if (!IsSocket(path))
        {
            return;
        }

        // Do not block: a listener that accepts no connections must not delay the start.
        using Socket probe = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            // A process listens there, or it is not certain that none does, or the path is too long.
        }
    }

    private static bool IsSocket(string path) =>
        FileCalls.Status(Path.GetFullPath(path), out FileStatus status) == 0 && status.Type == FileType.Socket;
}
