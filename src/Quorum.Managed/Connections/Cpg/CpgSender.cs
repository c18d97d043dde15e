using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed;

// Sends messages to the group. Nothing answers a message, so a harmless request goes behind it over shared memory. Its
// answer shows that the daemon has taken the message, and the next sender waits for it. protocol-docs/cpg.md, "When a
// client may send".
internal sealed class CpgSender(CpgConnection connection, CpgMembership membership)
{
    // What a request takes in the ring besides its own bytes, at most.
    private const int Overhead = 12;

    private readonly Action _throwIfNotJoined = () =>
    {
        if (!membership.IsJoined)
        {
            throw CpgErrors.NotJoined();
        }
    };

    // 1 while a thread is between its check for Dispose and the end of its write.
    private int _isWriting;

    // Call it after the connection was marked as disposed. If it returns false, the daemon has all accepted messages.
    public bool HasUntakenMessages()
    {
        Interlocked.MemoryBarrier();
        return Volatile.Read(ref _isWriting) == 1 || connection.Ipc.HasUntakenBatch();
    }

    public void Send(ReadOnlySpan<byte> message) => Run(Write(message, CancellationToken.None));

    public void Send(IReadOnlyList<ReadOnlyMemory<byte>> messages) => Run(Write(messages, CancellationToken.None));

    // The messages are copied before these return.
    public ValueTask SendAsync(ReadOnlyMemory<byte> message, CancellationToken cancellationToken) =>
        Start(Write(message.Span, cancellationToken));

    public ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken) =>
        Start(Write(messages, cancellationToken));

    private MessageBatch Write(ReadOnlySpan<byte> message, CancellationToken cancellationToken)
    {
        CpgMulticastRequest request = Request(message);
        MessageBatch batch = RequestPool<MessageBatch>.Get();
        Span<byte> buffer = batch.Prepare(CpgMulticastRequest.SizeOf(message.Length) + CpgLocalGetRequest.Size);
        return Finish(batch, buffer, request.WriteTo(buffer), cancellationToken);
    }

    private MessageBatch Write(IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(messages);
        long size = CpgLocalGetRequest.Size + Overhead;
        foreach (ReadOnlyMemory<byte> message in messages)
        {
            size += CpgMulticastRequest.SizeOf(message.Length) + Overhead;
        }

        if (size > WireLimits.CpgMaxMessageSize || messages.Count is 0 or > CpgConnection.MaxMessagesAtOnce)
        {
            throw CpgErrors.TooManyAtOnce(messages.Count, size, nameof(messages));
        }

        MessageBatch batch = RequestPool<MessageBatch>.Get();
        Span<byte> buffer = batch.Prepare((int)size);
        int length = 0;
        foreach (ReadOnlyMemory<byte> message in messages)
        {
            length += Request(message.Span).WriteTo(buffer[length..]);
        }

        return Finish(batch, buffer, length, cancellationToken);
    }

    private MessageBatch Finish(MessageBatch batch, Span<byte> buffer, int length, CancellationToken cancellationToken)
    {
        int last = default(CpgLocalGetRequest).WriteTo(buffer[length..]);
        TimeSpan timeout = connection.RequestTimeout;
        batch.Sender = this;
        batch.SetRequests(
            length + last,
            last,
            _throwIfNotJoined,
            new RequestLimits(Deadline.After(timeout), timeout, connection.Address, cancellationToken));
        return batch;
    }

    private CpgMulticastRequest Request(ReadOnlySpan<byte> message)
    {
        CpgMulticastRequest request = new(message);
        return CpgMulticastRequest.SizeOf(message.Length) <= connection.Ipc.MaxMessageSize
            ? request
            : throw CpgErrors.TooLongForSocket(message.Length, connection.Ipc.MaxMessageSize);
    }

    private void Run(MessageBatch batch)
    {
        try
        {
            connection.Ipc.Requests.Run(batch);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
        finally
        {
            RequestPool<MessageBatch>.Return(batch);
        }
    }

    private ValueTask Start(MessageBatch batch)
    {
        connection.Ipc.Requests.Start(batch);
        return new ValueTask(batch, batch.Version);
    }

    private void BeginWriting()
    {
        _ = Interlocked.Exchange(ref _isWriting, 1);
        connection.ThrowIfDisposed();
    }

    // The batch is also the task that the caller awaits.
    private sealed class MessageBatch : Batch
    {
        public CpgSender? Sender { get; set; }

        public override bool TryStep(RequestChannel channel)
        {
            CpgSender sender = Sender!;
            try
            {
                sender.BeginWriting();
                return base.TryStep(channel);
            }
            finally
            {
                Volatile.Write(ref sender._isWriting, 0);
            }
        }

        public override bool TryReset()
        {
            Sender = null;
            return base.TryReset();
        }

        public override void GetResult(short token)
        {
            ThrowIfPending(token);
            try
            {
                base.GetResult(token);
            }
            catch (IpcException e)
            {
                throw QuorumErrors.FromIpc(e);
            }
            finally
            {
                RequestPool<MessageBatch>.Return(this);
            }
        }
    }
}
