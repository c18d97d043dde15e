using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc.Sockets;

// Transports messages as datagrams, with counters in a control file. The setup socket is only used to notice that the
// daemon has gone away. protocol-docs/socket-transport.md.
//
// Invariants:
//  1. A descriptor or the control file is used only inside a handle scope. An awaited wait has its own.
// 2. A counter changes right after its datagram was sent or received. Nothing between the two can throw.
// 3. A datagram socket does not show that its peer has gone, so every wait also watches the setup socket. Messages that
// arrived before the end are read before the end is reported.
internal sealed class SocketTransport : DaemonTransport, IResponseSource
{
    private const int SetupReady = 2;

    private readonly unsafe byte* _control;

    // Sends requests and receives responses.
    private readonly DatagramSocket _requests;
    private readonly DatagramSocket _events;
    private readonly ResponseSpinner _spinner;

    // Opens what the daemon made.
    public unsafe SocketTransport(
        ConnectionResources resources,
        SharedFiles files,
        ConnectResponse response,
        IpcAddress address,
        WaitStrategy strategy)
        : base(resources)
    {
        _control = resources.Add(files.Map(files.Locate(response.RequestName, string.Empty), ControlLayout.Bytes));
        DatagramSocketOpener opener = new(files, address, response);
        resources.Add(_requests = opener.Open("-response", "-request"));
        resources.Add(_events = opener.Open("-event", "-event-tx"));
        _spinner = new ResponseSpinner(strategy);
    }

    public override int LargestRequest => _requests.LargestMessage;

    public override bool HasTakenRequests
    {
        get
        {
            using HandleScope scope = new(Resources);
            return Volatile.Read(ref Control(ControlLayout.RequestSent)) <= 0;
        }
    }

    // Read inside the spinning caller's scope. The daemon increments the count after it has sent a response. Reading
    // the count needs no system call and does not contend with the send. A wrong count only costs time: the result of a
    // call stays correct.
    bool IResponseSource.HasResponse => Volatile.Read(ref Control(ControlLayout.ResponseSent)) > 0;

    public override bool TrySend(ReadOnlySpan<byte> request)
    {
        using HandleScope scope = new(Resources);
        if (Volatile.Read(ref Control(ControlLayout.RequestFlowControl)) != 0
            || !_requests.TrySend(request, IpcStage.Request))
        {
            return false;
        }

        Interlocked.Increment(ref Control(ControlLayout.RequestSent));
        return true;
    }

    // The kernel keeps datagrams separate, and the daemon reads the next one only when it can handle it. So several
    // requests may be on their way at the same time.
    public override bool SendsInLockstep => false;

    public override int TrySendAll(ReadOnlySpan<byte> requests)
    {
        int sent = 0;
        while (sent < requests.Length)
        {
            int length = RequestHeader.Read(requests[sent..]).Size;
            if (!TrySend(requests.Slice(sent, length)))
            {
                break;
            }

            sent += length;
        }

        return sent;
    }

    public override int TryReceive(Span<byte> response)
    {
        using HandleScope scope = new(Resources);
        return TryReceive(_requests, response, ControlLayout.ResponseSent, IpcStage.Request);
    }

    public override void SpinForResponse()
    {
        if (_spinner.IsEnabled)
        {
            using HandleScope scope = new(Resources);
            _ = _spinner.Spin(this);
        }
    }

    public override void WaitForResponse(TimeSpan time)
    {
        using HandleScope scope = new(Resources);
        Deadline deadline = Deadline.After(time);
        // Input on the setup socket has no meaning on this transport. Discard it, or it would end every wait at once.
        while (SocketCalls.Poll(deadline, _requests.Handle, Setup.Handle) == SetupReady
            && Setup.DiscardInput() && !deadline.IsPast)
        {
        }
    }

    public override int TryReceiveEvent(Span<byte> message)
    {
        using HandleScope scope = new(Resources);
        int length = TryReceive(_events, message, ControlLayout.EventSent, IpcStage.Event);
        if (length >= 0)
        {
            return length;
        }

        if (Setup.DiscardInput())
        {
            return -1;
        }

        // The stream has ended. The last event may have arrived after the first attempt to receive, so try again.
        length = TryReceive(_events, message, ControlLayout.EventSent, IpcStage.Event);
        return length >= 0 ? length : throw IpcErrors.Gone(IpcStage.Event);
    }

    public override bool WaitForEvent(TimeSpan time, SafeHandle? other)
    {
        using HandleScope scope = new(Resources);
        return SocketCalls.Poll(Deadline.After(time), _events.Handle, Setup.Handle, other) > 0;
    }

    public override ValueTask WaitForEventAsync(CancellationToken cancellationToken) =>
        new(Setup.Handle.WaitReadableAsync(_events.Handle, cancellationToken));

    // An epoll descriptor for the event socket and the setup socket.
    protected override SafeFileHandle CreatePollHandle() => SocketCalls.CreateEpoll(_events.Handle, Setup.Handle);

    private unsafe ref int Control(int offset) => ref *(int*)(_control + offset);

    private int TryReceive(DatagramSocket socket, Span<byte> destination, int counter, IpcStage stage)
    {
        int length = socket.TryReceive(destination, stage);
        if (length >= 0)
        {
            Interlocked.Decrement(ref Control(counter));
        }

        return length;
    }
}

// The socket transport's control file: it has the number of messages in flight and the flow control of each channel.
// protocol-docs/socket-transport.md, "Control file".
internal static class ControlLayout
{
    public const int RequestSent = 0;           // i32
    public const int RequestFlowControl = 4;    // i32
    public const int ResponseSent = 8;          // i32; flow control at 12, not used
    public const int EventSent = 16;            // i32; flow control at 20, not used
    public const int Bytes = 24;
}
