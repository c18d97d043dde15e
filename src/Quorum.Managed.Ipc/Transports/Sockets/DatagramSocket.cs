using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed.Ipc.Sockets;

// One of the two datagram sockets of a connection. The caller must keep the descriptor open during each call.
internal sealed class DatagramSocket : IDisposable
{
    private const int SoSendBuffer = 7;
    private const int SoReceiveBuffer = 8;
    private const int Reserved = 32;        // of the send buffer, by the kernel

    private readonly UnixSocket _socket;
    private readonly byte[] _peeked = new byte[1];

    private DatagramSocket(UnixSocket socket)
    {
        LargestMessage = socket.GetOption<int>(SoSendBuffer) - Reserved;
        _socket = socket;
    }

    public SafeHandle Handle => _socket;

    // In bytes. The kernel limits the send buffer to net.core.wmem_max, whatever size was requested.
    public int LargestMessage { get; }

    // If the socket's own address is a path, its file is removed with the socket.
    public static DatagramSocket Open(IpcAddress own, IpcAddress daemon, int maxMessageSize)
    {
        UnixSocket? socket = null;
        try
        {
            socket = UnixSocket.CreateDatagram();
            // Connect before binding. Then only the daemon can send to the bound name. An unconnected socket would also
            // have a short queue, of only eleven datagrams.
            socket.Connect(daemon);
            socket.Bind(own);
            socket.SetOption(SoSendBuffer, Math.Max(socket.GetOption<int>(SoSendBuffer), maxMessageSize));
            socket.SetOption(SoReceiveBuffer, Math.Max(socket.GetOption<int>(SoReceiveBuffer), maxMessageSize));
            DatagramSocket opened = new(socket);
            socket = null;
            return opened;
        }
        finally
        {
            socket?.Dispose();
        }
    }

    // Sends the whole message. Returns false if the kernel has no room for it now.
    public bool TrySend(ReadOnlySpan<byte> message, IpcStage stage)
    {
        int length = SocketCalls.Send(Handle, message);
        return length switch
        {
            >= 0 when length == message.Length => true,
            -Errno.EAGAIN or -Errno.ENOBUFS => false,
            _ => throw IpcErrors.Gone(stage),
        };
    }

    // Takes the next datagram. Returns its length, or -1 if there is none. An empty datagram is not a message. If the
    // datagram is longer than the destination, only its beginning is copied.
    public int TryReceive(Span<byte> destination, IpcStage stage)
    {
        int length = SocketCalls.Receive(Handle, destination);
        return length switch
        {
            0 or -Errno.EAGAIN => -1,
            < 0 => throw IpcErrors.Gone(stage),
            _ => length,
        };
    }

    // Completes when there is a datagram, and leaves it there. The kernel does not end this wait when the peer goes
    // away, or when the socket is shut down.
    public async ValueTask WaitReadableAsync(CancellationToken cancellationToken)
    {
        try
        {
            // Peeks at one byte: a receive into an empty buffer would discard the datagram.
            _ = await _socket.ForAwaiting().ReceiveAsync(_peeked, SocketFlags.Peek, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // The next receive reports the error.
        }
    }

    public void Dispose() => _socket.Dispose();
}
