using System.Net.Sockets;
using System.Text;
using Quorum.Managed.Ipc.SharedMemory;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Three rings in shared memory. The doorbells of requests and events are bytes on the setup socket, which the
// connection owns.
internal sealed unsafe class SharedMemoryChannel : ServerChannel
{
    // Measured, although the layout ends at 8248.
    private const int HeaderFileBytes = 8252;

    // glibc marks a process-shared semaphore with this value.
    private const int ProcessShared = 0x80;

    // Measured: the real daemon's new ring has this number where the first chunk's size will be.
    private const uint FirstWord = 5;

    private static readonly byte[] Doorbells = new byte[256];
    private readonly Socket _setup;
    private readonly RingMemory _requestRing;
    private readonly RingMemory _responseRing;
    private readonly RingMemory _eventRing;
    private readonly RingReader _requests;
    private readonly RingWriter _responses;
    private readonly RingWriter _events;
    private int _unsentDoorbells;

    public SharedMemoryChannel(Socket setup, ChannelDirectory directory, uint maxMessageSize)
        : base(directory)
    {
        _setup = setup;
        _setup.Blocking = false;
        _requestRing = CreateRing("request", maxMessageSize);
        _responseRing = CreateRing("response", maxMessageSize);
        _eventRing = CreateRing("event", maxMessageSize);
        _requests = new RingReader(_requestRing);
        _responses = new RingWriter(_responseRing);
        _events = new RingWriter(_eventRing);
    }

    public override ConnectResponse Describe(ConnectResponse answer) => answer with
    {
        ConnectionType = IpcConnectionType.SharedMemory,
        RequestName = Directory.PathOf("request"),
        ResponseName = Directory.PathOf("response"),
        EventName = Directory.PathOf("event"),
    };

    public override int TryReadRequest(Span<byte> destination) => _requests.TryRead(destination);

    public override void Respond(ReadOnlySpan<byte> response) => _ = _responses.TryWrite(response);

    public override bool TrySendEvent(ReadOnlySpan<byte> message)
    {
        if (!_events.TryWrite(message))
        {
            return false;
        }

        _unsentDoorbells++;
        _ = Flush();
        return true;
    }

    public override bool Flush()
    {
        while (_unsentDoorbells > 0)
        {
            ReadOnlySpan<byte> doorbells = Doorbells.AsSpan(0, Math.Min(_unsentDoorbells, Doorbells.Length));
            int sent = _setup.Send(doorbells, SocketFlags.None, out SocketError error);
            if (error != SocketError.Success || sent <= 0)
            {
                // The socket is full, or the client has closed it. The reader of the setup socket notices the latter.
                return error is not (SocketError.WouldBlock or SocketError.NoBufferSpaceAvailable);
            }

            _unsentDoorbells -= sent;
        }

        return true;
    }

    public override void SetFlowControl(int value) => Volatile.Write(ref _requestRing.FlowControl, value);

    public override void Dispose()
    {
        Interlocked.Decrement(ref _requestRing.ReferenceCount);
        Interlocked.Decrement(ref _responseRing.ReferenceCount);
        Interlocked.Decrement(ref _eventRing.ReferenceCount);
        base.Dispose();
    }

    private RingMemory CreateRing(string name, uint maxMessageSize)
    {
        string headerPath = Directory.PathOf(name) + "-header";
        string dataPath = Directory.PathOf(name) + "-data";
        long bytes = RingLayout.DataBytes(maxMessageSize, Environment.SystemPageSize);
        byte* header = Directory.CreateFile(headerPath, HeaderFileBytes);
        byte* data = Directory.CreateFile(dataPath, bytes);
        RingMemory ring = new(
            header, data, (uint)(bytes / sizeof(uint)), new SemaphoreDialect(SemaphoreKind.Glibc));
        *(uint*)(header + RingLayout.WordSize) = ring.Capacity;
        WriteText(header + RingLayout.HeaderPath, headerPath);
        WriteText(header + RingLayout.DataPath, dataPath);
        *(int*)(header + RingLayout.Semaphore + SemaphoreDialect.LayoutWord) = ProcessShared;
        ring.Word(0) = FirstWord;
        Volatile.Write(ref ring.ReferenceCount, 1);
        return ring;
    }

    private static void WriteText(byte* destination, string text) =>
        Encoding.UTF8.GetBytes(text, new Span<byte>(destination, RingLayout.PathBytes - 1));
}
