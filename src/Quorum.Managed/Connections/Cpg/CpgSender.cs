using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed;

// Sends messages to the group. Nothing answers a message, so a harmless request goes behind it over shared memory. Its
// answer shows that the daemon has taken the message, and the next sender waits for it. protocol-docs/cpg.md, "When a
// client may send".
internal sealed class CpgSender(CpgConnection connection, CpgMembership membership, CpgConnectionOptions options)
{
    // What a request takes in the ring besides its own bytes, at most.
    private const int Overhead = 12;

    // The most that a connection may send without reading an event, in bytes. Its own messages come back to it, and
    // the daemon keeps them in its memory until they are read.
    private const int UnreadLimit = 64_000_000;

    // What the daemon needs for an unread message besides its bytes. corosync 3.1.7 grew by 240 to 252 bytes for each.
    private const int UnreadOverhead = 256;

    private readonly Action _throwIfNotJoined = () =>
    {
        if (!membership.IsJoined)
        {
            throw CpgErrors.NotJoined();
        }
    };

    // 1 while a thread is between its check for Dispose and the end of its write.
    private int _isWriting;

    // What was sent since the last event was read, in bytes of the daemon's memory.
    private int _unread;

    public void NoteEventRead() => Volatile.Write(ref _unread, 0);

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
        batch.Cost = CostOf(message.Length);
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
            batch.Cost += CostOf(message.Length);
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

    private int CostOf(int length) => options.IsOfLibrary ? 0 : length + UnreadOverhead;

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

        // What its messages add to _unread.
        public int Cost { get; set; }

        public override bool TryStep(RequestChannel channel)
        {
            CpgSender sender = Sender!;
            try
            {
                sender.BeginWriting();
                return IsSent ? base.TryStep(channel) : TryFirstStep(sender, channel);
            }
            finally
            {
                Volatile.Write(ref sender._isWriting, 0);
            }
        }

        public override bool TryReset()
        {
            Sender = null;
            Cost = 0;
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

        // One batch at a time gets here, so calls that wait together cannot pass the limit. A batch counts only once
        // it is sent, because no event comes back for the others.
        private bool TryFirstStep(CpgSender sender, RequestChannel channel)
        {
            if (Volatile.Read(ref sender._unread) + Cost > UnreadLimit)
            {
                ThrowIfNotSendable(channel);
                throw CpgErrors.NotRead(UnreadLimit);
            }

            bool isDone = base.TryStep(channel);
            _ = Interlocked.Add(ref sender._unread, IsSent ? Cost : 0);
            return isDone;
        }
    }
}
