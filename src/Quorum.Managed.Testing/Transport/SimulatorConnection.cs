using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc.SharedMemory;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The connection of one client with one service: its setup socket, its channel, and its session. The service decides
// the answer to a request. The faults that are in effect can change both the request and the answer. Asynchronous
// methods run without the cluster's mutex. The caller of every other member holds it.
internal sealed class SimulatorConnection(SimulatorServer server, Service service, Socket setup)
{
    // libqb sends this request before it closes a connection.
    private const int DisconnectId = -3;

    // A client that leaves more events unread is disconnected, so that it cannot use up this process's memory.
    private const long MaxQueuedBytes = 64 << 20;

    // The real daemon reads only the handshake, and nothing after it. If a client has sent more and is refused, the
    // unread bytes make its connection end with a reset. Small reads do the same here.
    private static readonly StreamPipeReaderOptions SmallReads =
        new(bufferSize: ConnectRequest.Size, minimumReadSize: 1);

    // Events that wait because the channel is full, or because the daemon hangs, in the order in which they
    // happened.
    private readonly Queue<byte[]> _queued = new();
    private long _queuedBytes;
    private ServerChannel? _channel;
    private Session? _session;
    private bool _isAnswered;

    public Task Completion { get; private set; } = Task.CompletedTask;

    public Service Service => service;

    public int QueuedEvents => _queued.Count;

    public bool IsClosed { get; private set; }

    // Called once.
    public void Start() => Completion = RunAsync();

    // The handshake was granted. The connection owns the channel from now on.
    public void Open(ServerChannel channel)
    {
        _channel = channel;
        _channel.SetFlowControl(server.Faults.FlowControl);
        _session = service.Open(this);
    }

    // Called when the client has the answer to its handshake. Events wait until then, because the client would read
    // their doorbells as a part of the answer.
    public void Begin()
    {
        _isAnswered = true;
        if (!Flush())
        {
            server.FlushLater();
        }
    }

    // Returns the fault if it is in effect for this connection. Of the faults that can be limited to occasions, only
    // AnswerError affects other services than quorum.
    public SimulatorFault? TakeFault(FaultKind kind) =>
        service == server.QuorumService ? server.Faults.Take(kind)
        : kind == FaultKind.AnswerError ? server.Faults.TakeForOtherService(kind, service)
        : null;

    public void Send(MessageWriter message)
    {
        if (_channel is null)
        {
            return;
        }

        byte[] bytes = Write(message).ToArray();
        foreach (byte[] one in server.Options.Outgoing?.Events(service.Name, bytes) ?? [bytes])
        {
            Send(one);
        }
    }

    private void Send(byte[] bytes)
    {
        _queued.Enqueue(bytes);
        _queuedBytes += bytes.Length;
        if (_queuedBytes > MaxQueuedBytes)
        {
            Close(orderly: true);
        }
        else if (_queued.Count == 1 && !Flush())
        {
            server.FlushLater();
        }
    }

    // Sends as many of the waiting events as fit into the channel. Returns false if the caller has to try again. While
    // the daemon hangs, no event is sent, and the end of the hang calls this method again.
    public bool Flush()
    {
        try
        {
            while (_isAnswered && !server.Faults.IsHung && _channel is { } channel
                && _queued.TryPeek(out byte[]? message))
            {
                if (!channel.TrySendEvent(message))
                {
                    return false;
                }

                _queued.Dequeue();
                _queuedBytes -= message.Length;
            }

            // There may have been space for an event but not for its doorbell.
            return _channel?.Flush() ?? true;
        }
        catch (RingCorruptException)
        {
            Close(orderly: true);
            return true;
        }
    }

    public void SetFlowControl(int value) => _channel?.SetFlowControl(value);

    // A clean shutdown removes the channel's files. After any other end the files stay until the server is disposed.
    public void Close(bool orderly)
    {
        if (IsClosed)
        {
            return;
        }

        IsClosed = true;
        setup.Dispose();
        _queued.Clear();
        if (_channel is not { } channel)
        {
            return;
        }

        _channel = null;
        service.Close(_session!, orderly);
        channel.Dispose();
        if (orderly)
        {
            channel.Directory.Remove();
        }
        else
        {
            server.RemoveLater(channel.Directory.Remove);
        }
    }

    // Returns false when the connection is to be closed.
    public bool Handle(ReadOnlySpan<byte> request)
    {
        if (TakeFault(FaultKind.Die) is not null)
        {
            server.KillNode();
            return false;
        }

        _ = MemoryMarshal.TryRead(request, out int id); // Bytes that the client did not send count as zero.
        if (TakeFault(FaultKind.Disconnect) is not null || id == DisconnectId)
        {
            return false;
        }

        if (TakeFault(FaultKind.NoAnswer) is not null)
        {
            return true;
        }

        MessageWriter? answer = _session!.CanFail(id, request) && TakeFault(FaultKind.AnswerError) is { } fault
            ? Refusal(id, (CorosyncError)fault.Number).WriteTo
            : Answer(id, request);
        if (answer is not null && _channel is { } channel)
        {
            Span<byte> message = Write(answer);
            channel.Respond(
                server.Options.Outgoing is { } outgoing ? outgoing.Answer(service.Name, message.ToArray()) : message);
        }

        // Sending the events before the answer may have shown that the client's event ring is corrupt.
        return !IsClosed;
    }

    // A daemon refuses any request of any service with a bare header and the same id. That id is not valid with Ok.
    private static StatusResponse Refusal(int requestId, CorosyncError error) =>
        new(error == CorosyncError.Ok ? requestId : StatusResponse.RefusalId, error);

    // The bytes are valid until the next message is written.
    private Span<byte> Write(MessageWriter message) =>
        server.Cluster.MessageBuffer.AsSpan(0, message(server.Cluster.MessageBuffer));

    private MessageWriter? Answer(int id, ReadOnlySpan<byte> request)
    {
        try
        {
            return _session!.Answer(id, request);
        }
        catch (WireFormatException)
        {
            // The real daemon would use whatever follows in the ring.
            return StatusResponse.Refusal.WriteTo;
        }
    }

    private async Task RunAsync()
    {
        Task datagrams = Task.CompletedTask;

        // The caller holds the mutex, which the connection must not run under. Task.Yield would continue on
        // the caller's SynchronizationContext, whose only thread may be waiting for this simulator.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        PipeReader? input = null;
        try
        {
            input = PipeReader.Create(new NetworkStream(setup, ownsSocket: false), SmallReads);
            if (await new Handshake(server, this, setup).RunAsync(input).ConfigureAwait(false))
            {
                datagrams = ReceiveDatagramsAsync();
                await ReceiveDoorbellsAsync(input).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The connection is closed below, if it is not closed yet.
        }
        finally
        {
            server.Remove(this); // This closes the sockets and so ends the other loop.
            if (input is not null)
            {
                await input.CompleteAsync().ConfigureAwait(false);
            }
        }

        await datagrams.ConfigureAwait(false);
    }

    // Whether the exception only means that the connection has ended: the client closed it, sent no handshake or
    // damaged its ring, or the server is stopping.
    private static bool IsEnd(Exception e) => e is SocketException or IOException or ObjectDisposedException
        or OperationCanceledException or WireFormatException or RingCorruptException;

    // Each byte is the doorbell of one request in the ring. A byte without a request has no effect. Without a ring only
    // the end of the stream matters.
    private async ValueTask ReceiveDoorbellsAsync(PipeReader input)
    {
        ReadResult doorbells;
        do
        {
            doorbells = await input.ReadAsync(server.Stopping).ConfigureAwait(false);
            for (long i = 0; i < doorbells.Buffer.Length && _channel is SharedMemoryChannel; i++)
            {
                if (!await HandleNextAsync().ConfigureAwait(false))
                {
                    return;
                }
            }

            input.AdvanceTo(doorbells.Buffer.End);
        }
        while (!doorbells.IsCompleted);
    }

    private async Task ReceiveDatagramsAsync()
    {
        try
        {
            while (_channel is DatagramChannel channel)
            {
                await channel.WaitForRequestAsync(server.Stopping).ConfigureAwait(false);
                if (!await HandleNextAsync().ConfigureAwait(false))
                {
                    server.Remove(this);
                }
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The connection was closed.
        }
    }

    // Returns false when the connection is to be closed.
    private async ValueTask<bool> HandleNextAsync()
    {
        await server.Faults.WaitUntilLiftedAsync([FaultKind.Hang, FaultKind.FlowControl], server.Stopping)
            .ConfigureAwait(false);
        TimeSpan delay;
        lock (server.Mutex)
        {
            delay = TakeFault(FaultKind.Slow)?.Delay ?? TimeSpan.Zero;
        }

        await Task.Delay(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, server.Stopping).ConfigureAwait(false);
        lock (server.Mutex)
        {
            if (_channel is not { } channel)
            {
                return false;
            }

            byte[] buffer = server.Cluster.RequestBuffer;
            int length = channel.TryReadRequest(buffer);
            return length < 0 || Handle(buffer.AsSpan(0, Math.Min(length, buffer.Length)));
        }
    }
}
