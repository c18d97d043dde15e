using System.Runtime.InteropServices;

namespace Quorum.Managed.Ipc;

// Transports the messages of a connection. IpcConnection ensures that there is only one sender, one receiver of
// responses and one reader of events at a time. Waits may run at the same time as any other call, including Close.
internal abstract class IpcTransport
{
    // How many requests TrySendAll accepts in one call.
    public const int MostAtOnce = 1024;

    // In bytes. The daemon may allow less.
    public virtual int LargestRequest => int.MaxValue;

    // Polls readable exactly when TryReceiveEvent would return an event or throw. Belongs to the transport.
    public abstract SafeHandle PollHandle { get; }

    // Sends a request. Returns false, with nothing sent, while the daemon does not accept requests, because its flow
    // control is on or the buffer is full.
    public abstract bool TrySend(ReadOnlySpan<byte> request);

    // Whether the daemon has taken all requests that were sent.
    public abstract bool HasTakenRequests { get; }

    // Whether the daemon must have taken all requests before the next ones are sent.
    public virtual bool SendsInLockstep => true;

    // Sends several requests that follow each other in memory, each as long as its header says. Returns how many bytes
    // were sent. A transport in lockstep sends all or nothing.
    public virtual int TrySendAll(ReadOnlySpan<byte> requests) => throw new NotSupportedException();

    // Takes the response. Returns its length, or -1 if there is none yet. If the response is longer than the buffer,
    // only its beginning is copied. So an empty buffer drops the response.
    public abstract int TryReceive(Span<byte> response);

    // Blocks until there is a response, for about the given time at most. May return early.
    public abstract void WaitForResponse(TimeSpan time);

    // Spins for some microseconds to wait for a response, if that is likely to save time.
    public abstract void SpinForResponse();

    // Takes the next event. Returns its length, or -1 if there is none. If the event is longer than the buffer, only
    // its beginning is copied.
    public abstract int TryReceiveEvent(Span<byte> message);

    // Blocks until there is an event, the connection has ended, or Close is called. Returns false if the time passed
    // first. Returns early if the other handle polls readable; the caller must keep that handle open.
    public abstract bool WaitForEvent(TimeSpan time, SafeHandle? other);

    // Completes when there is an event, the connection has ended, or Close is called. Takes nothing.
    public abstract ValueTask WaitForEventAsync(CancellationToken cancellationToken);

    // Throws IpcClosedException when the daemon has gone away. Costs a system call.
    public abstract void ThrowIfGone(IpcStage stage);

    // Makes the connection unusable and wakes all waits. Until Close, PollHandle stays open and polls readable.
    public abstract void Break();

    // Wakes all waits, and releases everything when the last operation has ended. May be called from any thread, any
    // number of times.
    public abstract void Close();
}
