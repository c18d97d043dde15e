using System.Net;
using System.Net.Sockets;

namespace Quorum.Managed.Gateway;

// The socket of one --listen. It is not open while the address is in use or does not exist yet. Not thread-safe.
internal sealed class ListeningSocket(ListenAddress address) : IDisposable
{
    private const int Backlog = 512;

    private const UnixFileMode Everybody =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    public ListenAddress Address => address;

    // Null while it is not open.
    public Socket? Socket { get; private set; }

    // Why it could not be opened. Null while it is open.
    public string? Problem { get; private set; }

    public bool IsInUse { get; private set; }

    // Where clients reach the open socket: with the port that the kernel chose, and on IPv4 if there is no IPv6.
    public ListenAddress Actual => Socket?.LocalEndPoint is IPEndPoint local ? new ListenAddress(null, local) : address;

    // Whether somebody has removed the socket file, so that no client can connect any more.
    public bool IsRemoved => address.SocketPath is { } path && !File.Exists(path);

    public bool TryOpen()
    {
        Dispose();
        try
        {
            Socket = Bind();
            Socket.Listen(Backlog);
            // To connect to a socket file, a user needs write permission, which with the usual umask only the owner
            // has. So everybody gets it, if the umask lets others read new files. A stricter umask is taken as a wish
            // to keep others out.
            if (address.SocketPath is { } path
                && !OperatingSystem.IsWindows()
                && File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead))
            {
                File.SetUnixFileMode(path, Everybody);
            }

            (Problem, IsInUse) = (null, false);
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException)
        {
            Dispose();
            IsInUse = (e as SocketException)?.SocketErrorCode == SocketError.AddressAlreadyInUse;
            // .NET reports a missing directory as an address that cannot be assigned.
            Problem = Path.GetDirectoryName(address.SocketPath) is { } folder && !Directory.Exists(folder)
                ? $"there is no directory {folder}"
                : e.Message;
        }

        return Socket is not null;
    }

    // TryOpen may be called again afterwards.
    public void Dispose()
    {
        Socket?.Dispose();
        Socket = null;
    }

    public override string ToString() => address.ToString();

    private Socket Bind()
    {
        if (address.SocketPath is { } path)
        {
            GivenPath.RemoveAbandonedSocket(path);
            return Bind(new UnixDomainSocketEndPoint(path));
        }

        IPEndPoint endPoint = address.EndPoint!;
        try
        {
            return Bind(endPoint);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressFamilyNotSupported
            && endPoint.Address.Equals(IPAddress.IPv6Any))
        {
            // [::] means every address, including those of IPv4.
            return Bind(new IPEndPoint(IPAddress.Any, endPoint.Port));
        }
    }

    // Kestrel's own method leaves the socket open if it cannot be bound, and each attempt would cost a descriptor.
    private static Socket Bind(EndPoint endPoint)
    {
        // .NET sets SO_REUSEADDR only for ProtocolType.Tcp. Without it, Bind fails while connections of an earlier
        // process are in TIME_WAIT.
        Socket socket = new(
            endPoint.AddressFamily,
            SocketType.Stream,
            endPoint is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified);
        try
        {
            if (endPoint is IPEndPoint { Address: var any } && any.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(endPoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
