using Quorum.Managed.Ipc.SharedMemory;
using Quorum.Managed.Ipc.Tests;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Fuzz;

/// <summary>
/// The simulator's rings for answers and events, in this process's memory. A client can damage them. A use after their
/// end, which would touch unmapped memory with real rings, is a finding.
/// </summary>
internal sealed class MemoryChannel : ServerChannel
{
    private const int Words = 1024;
    private readonly MemoryRing _responses = new(Words);
    private readonly MemoryRing _events = new(Words);
    private readonly RingWriter _responseWriter;
    private readonly RingWriter _eventWriter;
    private readonly RingReader _responseReader;
    private readonly RingReader _eventReader;
    private readonly byte[] _buffer;
    private bool _isDisposed;

    public MemoryChannel(ChannelDirectory directory, byte[] buffer)
        : base(directory)
    {
        _buffer = buffer;
        _responseWriter = new RingWriter(_responses.Ring);
        _eventWriter = new RingWriter(_events.Ring);
        _responseReader = new RingReader(_responses.Ring);
        _eventReader = new RingReader(_events.Ring);
    }

    public override ConnectResponse Describe(ConnectResponse answer) => answer;

    public override int TryReadRequest(Span<byte> destination) => -1;

    public override void Respond(ReadOnlySpan<byte> response)
    {
        ThrowIfDisposed();
        _ = _responseWriter.TryWrite(response);
    }

    public override bool TrySendEvent(ReadOnlySpan<byte> message)
    {
        ThrowIfDisposed();
        return _eventWriter.TryWrite(message);
    }

    public override bool Flush()
    {
        ThrowIfDisposed();
        return true;
    }

    public override void SetFlowControl(int value) => ThrowIfDisposed();

    /// <summary>The client reads what there is.</summary>
    public void Drain()
    {
        if (!_isDisposed)
        {
            while (_responseReader.TryRead(_buffer) >= 0 || _eventReader.TryRead(_buffer) >= 0)
            {
            }
        }
    }

    /// <summary>The client writes any index into a ring's header.</summary>
    public void Damage(bool ofEvents, uint index)
    {
        if (!_isDisposed)
        {
            (ofEvents ? _events : _responses).Ring.ReadIndex = index;
        }
    }

    public override void Dispose()
    {
        ThrowIfDisposed();
        _isDisposed = true;
        _responses.Dispose();
        _events.Dispose();
        base.Dispose();
    }

    private void ThrowIfDisposed()
    {
        if (_isDisposed)
        {
            throw new InvalidOperationException("The channel is used after its rings were unmapped.");
        }
    }
}
