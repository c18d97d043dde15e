using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

// The stream socket on which a connection is set up. Afterwards it carries doorbells (single bytes that announce
// messages), and when it ends, the daemon has gone away. The caller must keep the descriptor open during each call.
internal sealed class SetupSocket : IDisposable
{
    private const int SolSocket = 1;
    private static readonly byte[] Doorbells = new byte[IpcTransport.MostAtOnce];

    private SetupSocket(UnixSocket socket)
    {
        Handle = socket;
        Peer = socket.GetOption<PeerCredentials>(KernelNumbers.Current.PeerCredentials);
    }

    public UnixSocket Handle { get; }

    public PeerCredentials Peer { get; }

    // Connects. Returns null while the daemon's backlog is full.
    public static SetupSocket? TryConnect(IpcAddress address)
    {
        // On another system or an unknown processor this throws, before the first call of the kernel.
        int passCredentials = KernelNumbers.Current.PassCredentials;
        UnixSocket? socket = null;
        try
        {
            socket = UnixSocket.CreateStream();
            // Set before anything is sent, so that the kernel attaches this process's credentials to the first message.
            // The daemon reads them there.
            socket.SetOption(passCredentials, 1);
            socket.Connect(address);
            SetupSocket setup = new(socket);
            socket = null;
            return setup;
        }
        catch (SocketException e) when (e.NativeErrorCode == Errno.EAGAIN)
        {
            return null;
        }
        catch (SocketException e) when (e.NativeErrorCode == Errno.ENOTDIR)
        {
            throw new SocketException(Errno.ENOENT);
        }
        finally
        {
            socket?.Dispose();
        }
    }

    public static PeerCredentials PeerCredentialsOf(Socket socket)
    {
        Span<byte> raw = stackalloc byte[12];
        _ = socket.GetRawSocketOption(SolSocket, KernelNumbers.Current.PeerCredentials, raw);
        return MemoryMarshal.Read<PeerCredentials>(raw);
    }

    // The address that the listener bound, which may differ from the address that was connected to. Null if the
    // listener has none.
    public IpcAddress? BoundAddress() => Handle.PeerAddress();

    // The daemon gives the connection's files to the uid that comes with this request. In a set-uid program that must
    // be the effective uid. Otherwise the user who started the program could write the daemon's answers.
    public void SendRequest(ConnectRequest request)
    {
        Span<byte> message = stackalloc byte[ConnectRequest.Size];
        message = message[..request.WriteTo(message)];
        uint uid = TrustedPeer.OwnUid;
        int sent = uid == Libc.Getuid()
            ? SocketCalls.Send(Handle, message)
            : SocketCalls.SendAs(Handle, message, new PeerCredentials(Libc.Getpid(), uid, Libc.Getgid()));
        if (sent != message.Length)
        {
            throw new SocketException(-sent);
        }
    }

    // Moves what has arrived of the daemon's answer into the pipe. Returns false if nothing has arrived. The pipe
    // has no limit, so its flush ends at once.
    [SuppressMessage("Reliability", "CA2012", Justification = "The flush has ended, and holds nothing.")]
    public bool TryReceiveAnswer(PipeWriter answer, int missing)
    {
        int length = SocketCalls.ReceiveStream(Handle, answer.GetSpan(missing)[..missing], peek: false);
        answer.Advance(length switch
        {
            > 0 => length,
            -Errno.EAGAIN => 0,
            0 => throw new EndOfStreamException(
                $"The daemon closed the connection after {ConnectResponse.Size - missing} of {ConnectResponse.Size} "
                + "bytes of its answer."),
            _ => throw new SocketException(-length),
        });
        _ = answer.FlushAsync();
        return length > 0;
    }

    // Sends the bytes in one piece: the daemon sees all of them or none. Returns false when it has gone away.
    public bool TrySendDoorbells(int count) => SocketCalls.Send(Handle, Doorbells.AsSpan(0, count)) == count;

    // Takes doorbells, or peeks at them, up to the length of the buffer. Returns their number, 0 if there are none now,
    // or -1 at the end of the stream.
    public int ReadDoorbells(Span<byte> buffer, bool peek)
    {
        int length = SocketCalls.ReceiveStream(Handle, buffer, peek);
        return length > 0 ? length : length == -Errno.EAGAIN ? 0 : -1;
    }

    // Discards all input. For the transport without doorbells, on which the input has no meaning. Returns false at the
    // end of the stream.
    public bool DiscardInput() => ReadDoorbells(stackalloc byte[64], peek: false) >= 0;

    // Sends zero bytes. That fails with EPIPE once the peer has closed, even if there are still unread doorbells.
    public bool IsPeerConnected() => SocketCalls.Send(Handle, []) is 0 or -Errno.EAGAIN;

    public void Dispose() => Handle.Dispose();
}
