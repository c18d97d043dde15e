using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed.Ipc.Sockets;

// One of the two datagram sockets of a connection. The caller must keep the descriptor open during each call.
internal sealed class DatagramSocket : IDisposable
{
    private const int SoSendBuffer = 7;
    private const int SoReceiveBuffer = 8;
    private const int Reserved = 32;        // of the send buffer, by the kernel

    private DatagramSocket(UnixSocket socket)
    {
        LargestMessage = socket.GetOption<int>(SoSendBuffer) - Reserved;
        Handle = socket;
    }

    public UnixSocket Handle { get; }

    // In bytes. The kernel limits the send buffer to net.core.wmem_max, whatever size was requested.
    public int LargestMessage { get; }

    // If the socket's own address is a path, its file is removed with the socket.
    public static DatagramSocket Open(IpcAddress own, IpcAddress daemon, int maxMessageSize)
    {
        UnixSocket socket = UnixSocket.CreateDatagram();
        try
        {
            // Connect before binding. Then only the daemon can send to the bound name. An unconnected socket would also
            // have a short queue, of only eleven datagrams.
            socket.Connect(daemon);
            socket.Bind(own);
            socket.SetOption(SoSendBuffer, Math.Max(socket.GetOption<int>(SoSendBuffer), maxMessageSize));
            socket.SetOption(SoReceiveBuffer, Math.Max(socket.GetOption<int>(SoReceiveBuffer), maxMessageSize));
            return new(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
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

    public void Dispose() => Handle.Dispose();
}
