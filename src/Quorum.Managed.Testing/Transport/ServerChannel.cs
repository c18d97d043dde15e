using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The server's end of one connection's transport: rings or datagram sockets. The caller of every member holds the
// cluster's mutex. No member is used after Dispose.
internal abstract class ServerChannel(ChannelDirectory directory) : IDisposable
{
    // The files of the channel. They outlive the channel, and their owner removes them.
    public ChannelDirectory Directory => directory;

    // Returns the answer to the handshake with what the client needs to open its end.
    public abstract ConnectResponse Describe(ConnectResponse answer);

    // Copies the next request and returns its length, or -1 if there is none.
    public abstract int TryReadRequest(Span<byte> destination);

    // Sends a response. If the response does not fit, it is lost, as with the real daemon.
    public abstract void Respond(ReadOnlySpan<byte> response);

    // Returns false when the channel is full.
    public abstract bool TrySendEvent(ReadOnlySpan<byte> message);

    // Sends the doorbells of events that are already in the ring. Returns false if some are still unsent.
    public virtual bool Flush() => true;

    // Sets the word that clients read before a request: 0 lets requests through, any other value stops them.
    public abstract void SetFlowControl(int value);

    public virtual void Dispose() => directory.Unmap();
}
