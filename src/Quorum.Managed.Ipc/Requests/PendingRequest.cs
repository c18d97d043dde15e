using System.Buffers;
using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Microsoft.Extensions.ObjectPool;

namespace Quorum.Managed.Ipc;

// How long a caller waits for its request. The wait ends at the deadline. The timeout's error message uses the rest:
// the whole time limit that the caller gave, and the address of the service that did not answer.
internal readonly record struct RequestLimits(
    Deadline Deadline, TimeSpan Timeout, IpcAddress Daemon, CancellationToken CancellationToken = default)
{
    public bool IsGivenUp => CancellationToken.IsCancellationRequested || Deadline.IsPast;
}

// A request that a caller has made: an Exchange, or a Batch of requests without an answer. RequestChannel works on it
// step by step. The object comes from a RequestPool, and returns there when the caller has the result, so that a call
// allocates nothing.
internal abstract class PendingRequest : IResettable, IValueTaskSource
{
    private byte[]? _ownBuffer;
    private byte[]? _borrowedBuffer;

    // The caller's code never runs on the thread that ends the request.
    private ManualResetValueTaskSourceCore<bool> _source = new() { RunContinuationsAsynchronously = true };

    public RequestLimits Limits { get; set; }

    // Whether the daemon may have got the request, or a part of it.
    public abstract bool IsSent { get; }

    // How many other calls were waiting when this one was made. ArrivedAt is that time, if there were any.
    public int CallsAhead { get; private set; }

    public long ArrivedAt { get; private set; }

    // While the request waits behind others in a RequestQueue: its place, and the callback of its cancellation token.
    public LinkedListNode<PendingRequest> Place => field ??= new(this);

    public CancellationTokenRegistration Registration { get; set; }

    // The number of this request among the awaited requests of its channel, counted from 1.
    public long Number { get; set; }

    // How often a thread has had to wait for this request, because nothing else could be done for it.
    public int Waits { get; set; }

    // The token of the ValueTask that the caller awaits. It changes with each use of this object. So a task that is
    // awaited twice throws, instead of taking the answer of the next caller.
    public short Version => _source.Version;

    // Most messages are short and fit into this object's own buffer. A longer message borrows a buffer and returns it,
    // so that the pool does not keep the memory of the longest messages that there ever were.
    protected virtual int OwnBufferSize => 512;

    // Does what can be done without waiting. Returns whether the request has ended. Only the holder of the channel's
    // turn calls it. Until a part of the request is sent, each step calls ThrowIfGivenUp.
    public abstract bool TryStep(RequestChannel channel);

    public void Arrive(int callsAhead)
    {
        CallsAhead = callsAhead;
        ArrivedAt = callsAhead > 0 ? Stopwatch.GetTimestamp() : 0;
    }

    // Throws if the caller no longer waits: it has cancelled, or its time has passed.
    public virtual void ThrowIfGivenUp(RequestChannel channel)
    {
        Limits.CancellationToken.ThrowIfCancellationRequested();
        if (Limits.Deadline.IsPast)
        {
            throw channel.TimedOut(this);
        }
    }

    // Completes the task of a caller that awaits. From then on, this object can belong to another call.
    public void End(Exception? failure)
    {
        if (failure is null)
        {
            _source.SetResult(true);
        }
        else
        {
            _source.SetException(failure);
        }
    }

    // For an awaiting caller: throws the exception with which the request failed, if it did.
    public virtual void GetResult(short token) => _ = _source.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        // HasFlag would allocate two objects for each await, until the runtime has optimised this method.
        if ((flags & ValueTaskSourceOnCompletedFlags.UseSchedulingContext) != ValueTaskSourceOnCompletedFlags.None
            && (SynchronizationContext.Current is not null || TaskScheduler.Current != TaskScheduler.Default))
        {
            ScheduleByCaller(continuation, state, token);
        }
        else if (RenewalThread.IsCurrent)
        {
            // Only for this call: while a thread has a context, awaits of tasks continue on the pool instead.
            SynchronizationContext.SetSynchronizationContext(RenewalContext.Instance);
            _source.OnCompleted(
                continuation, state, token, flags | ValueTaskSourceOnCompletedFlags.UseSchedulingContext);
            SynchronizationContext.SetSynchronizationContext(null);
        }
        else
        {
            _source.OnCompleted(continuation, state, token, flags);
        }
    }

    // Called before the request returns to its pool. It must keep no reference to anything of its caller, because the
    // pool lives as long as the process.
    public virtual bool TryReset()
    {
        _source.Reset();
        Limits = default;
        Waits = 0;
        if (_borrowedBuffer is not null)
        {
            ArrayPool<byte>.Shared.Return(_borrowedBuffer);
            _borrowedBuffer = null;
        }

        return true;
    }

    // Returns a buffer of at least this length for the messages of one use. It begins with the bytes of the buffer that
    // was returned before, which must not be used any more.
    protected Memory<byte> Reserve(int length)
    {
        byte[] present = _borrowedBuffer ?? (_ownBuffer ??= new byte[OwnBufferSize]);
        if (length <= present.Length)
        {
            return present;
        }

        _borrowedBuffer = ArrayPool<byte>.Shared.Rent(length);
        present.AsSpan().CopyTo(_borrowedBuffer);
        if (present != _ownBuffer)
        {
            ArrayPool<byte>.Shared.Return(present);
        }

        return _borrowedBuffer;
    }

    // Call this first when the result is taken. Otherwise, if a caller took the result too early, the request would
    // return to the pool and be given to another caller while the answer is still being written to it.
    protected void ThrowIfPending(short token)
    {
        if (_source.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            throw new InvalidOperationException("The result was taken before the request has ended. Await it.");
        }
    }

    // A caller can await with its own SynchronizationContext or TaskScheduler. That is the caller's code, and it may
    // block, throw or use the connection. So a thread of the pool calls it. If the thread that holds the turn did, all
    // other callers could be kept waiting.
    private void ScheduleByCaller(Action<object?> continuation, object? state, short token)
    {
        TaskCompletionSource ended = new();
        ended.Task.GetAwaiter().OnCompleted(() => continuation(state));
        _source.OnCompleted(
            static ended => ((TaskCompletionSource)ended!).SetResult(),
            ended,
            token,
            ValueTaskSourceOnCompletedFlags.None);
    }

    private sealed class RenewalContext : SynchronizationContext
    {
        public static RenewalContext Instance { get; } = new();

        public override void Post(SendOrPostCallback d, object? state) => RenewalThread.Post(() => d(state));
    }
}
