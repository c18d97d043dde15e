using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Sockets;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Two datagram sockets, one for requests with their responses and one for events. One datagram is one message. The
// client connects its sockets to these when it opens its end. The control file has the counters of messages that were
// sent and not yet received.
internal sealed class DatagramChannel : ServerChannel
{
    private readonly unsafe byte* _control;
    private readonly Socket _requests;
    private readonly Socket _events;
    private readonly UnixDomainSocketEndPoint _eventAddress;
    private readonly byte[] _peeked = new byte[1];
    private bool _hasRequests;

    public unsafe DatagramChannel(
        ChannelDirectory directory, uint maxMessageSize, Func<Func<Socket>, Socket> createInside)
        : base(directory)
    {
        _control = directory.CreateFile(directory.PathOf("control"), ControlLayout.Bytes);
        _eventAddress = AddressOf("-event");
        _requests = createInside(() => Open("-request", maxMessageSize));
        try
        {
            _events = createInside(() => Open("-event-tx", maxMessageSize));
        }
        catch
        {
            _requests.Dispose();
            throw;
        }
    }

    // Completes when there is a request. The caller does not hold the mutex.
    public async ValueTask WaitForRequestAsync(CancellationToken cancellationToken) =>
        _ = await _requests.ReceiveAsync(_peeked, SocketFlags.Peek, cancellationToken).ConfigureAwait(false);

    public override ConnectResponse Describe(ConnectResponse answer) => answer with
    {
        ConnectionType = IpcConnectionType.Socket,
        RequestName = Directory.PathOf("control"),
        ResponseName = Directory.SocketPrefix,
    };

    public override int TryReadRequest(Span<byte> destination)
    {
        int length = _requests.Receive(destination, SocketFlags.None, out SocketError error);
        if (error != SocketError.Success)
        {
            return -1;
        }

        // Shows the client that there is space for another request.
        Interlocked.Decrement(ref Control(ControlLayout.RequestSent));
        if (!_hasRequests)
        {
            _hasRequests = true;
            ConnectToClient();
        }

        return length;
    }

    public override void Respond(ReadOnlySpan<byte> response)
    {
        if (_requests.Send(response, SocketFlags.None, out _) == response.Length)
        {
            Interlocked.Increment(ref Control(ControlLayout.ResponseSent));
        }
    }

    // An event can occur before the client has opened its end.
    public override bool TrySendEvent(ReadOnlySpan<byte> message)
    {
        try
        {
            _ = _events.SendTo(message, SocketFlags.None, _eventAddress);
            Interlocked.Increment(ref Control(ControlLayout.EventSent));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.MessageSize)
        {
            // The event is too long and will never fit. Drop it, so that the events after it are still sent.
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public override void SetFlowControl(int value) =>
        Volatile.Write(ref Control(ControlLayout.RequestFlowControl), value);

    public override void Dispose()
    {
        _requests.Dispose();
        _events.Dispose();
        base.Dispose();
    }

    private Socket Open(string suffix, uint maxMessageSize)
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            socket.Bind(AddressOf(suffix));
            int bytes = (int)Math.Min(maxMessageSize, int.MaxValue / 2);
            socket.SendBufferSize = Math.Max(socket.SendBufferSize, bytes);
            socket.ReceiveBufferSize = Math.Max(socket.ReceiveBufferSize, bytes);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // Tries to connect only once, because .NET replaces a socket after a failed connect. The client has bound its name
    // before its first request, so a failure means that the client has gone.
    private void ConnectToClient()
    {
        try
        {
            _requests.Connect(AddressOf("-response"));
        }
        catch (SocketException)
        {
            // The reader of the setup socket notices that.
        }
    }

    private UnixDomainSocketEndPoint AddressOf(string suffix) =>
        IpcAddress.Abstract(Directory.SocketPrefix + suffix).ToEndPoint();

    private unsafe ref int Control(int offset) => ref *(int*)(_control + offset);
}
