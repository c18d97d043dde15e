using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Typed requests on a transport's connection, for blocking calls and for code that connects to a service. They throw
// the transport's IpcException, and the caller turns it into an exception with a meaning.
internal static class TypedRequests
{
    public static ValueTask<IpcConnection> ConnectAsync(
        CorosyncConnectionOptions options, string service, Deadline deadline, CallMode mode) =>
        new IpcConnector(options.ToIpc(service), deadline).ConnectAsync(mode.IsBlocking, mode.CancellationToken);

    // Sends a request and returns the answer, whatever its error. Ends at the deadline. The timeout is only used in
    // error messages: it is the limit of the whole call to which this request belongs.
    public static TResponse Exchange<TRequest, TResponse>(
        this IpcConnection ipc, TRequest request, Deadline deadline, TimeSpan timeout)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        Exchange exchange = RequestPool<Exchange>.Get();
        try
        {
            exchange.Write<TRequest, TResponse>(request, new RequestLimits(deadline, timeout, ipc.Address));
            ipc.Requests.Run(exchange);
            return ipc.Read<TRequest, TResponse>(exchange.Answer.Span);
        }
        finally
        {
            RequestPool<Exchange>.Return(exchange);
        }
    }

    public static async ValueTask<TResponse> ExchangeAsync<TRequest, TResponse>(
        this IpcConnection ipc, TRequest request, Deadline deadline, TimeSpan timeout, CallMode mode)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> => ipc.Read<TRequest, TResponse>(
            await ipc.SendAsync<TRequest, TResponse>(request, deadline, timeout, mode).ConfigureAwait(false));

    // ExchangeAsync without the last step: returns the answer's bytes, for Read. A connect uses it, because .NET
    // compiles a dozen methods when a process first awaits a task of a new struct.
    public static ValueTask<byte[]> SendAsync<TRequest, TResponse>(
        this IpcConnection ipc, TRequest request, Deadline deadline, TimeSpan timeout, CallMode mode)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        Exchange exchange = RequestPool<Exchange>.Get();
        exchange.Write<TRequest, TResponse>(
            request, new RequestLimits(deadline, timeout, ipc.Address, mode.CancellationToken));
        return TakeAnswerAsync(ipc, exchange, mode);
    }

    // Runs a request whose limits are set.
    public static ValueTask RunAsync(this IpcConnection ipc, PendingRequest request, CallMode mode)
    {
        if (mode.IsBlocking)
        {
            ipc.Requests.Run(request);
            return ValueTask.CompletedTask;
        }

        ipc.Requests.Start(request);
        return new ValueTask(request, request.Version);
    }

    public static void Write<TRequest, TResponse>(this Exchange exchange, TRequest request, in RequestLimits limits)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse> =>
        exchange.SetRequest(request.WriteTo(exchange.Prepare(TRequest.Size, TResponse.MaxSize)), limits);

    // Reads an answer. If the bytes are not a valid answer, closes the connection and throws IpcClosedException.
    public static TResponse Read<TRequest, TResponse>(this IpcConnection ipc, ReadOnlySpan<byte> answer)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        try
        {
            return TResponse.Read(answer, TRequest.ResponseId);
        }
        catch (WireFormatException e)
        {
            throw ipc.Abort(IpcStage.Request, e);
        }
    }

    private static async ValueTask<byte[]> TakeAnswerAsync(IpcConnection ipc, Exchange exchange, CallMode mode)
    {
        try
        {
            await ipc.RunAsync(exchange, mode).ConfigureAwait(false);
            return exchange.Answer.ToArray();
        }
        finally
        {
            RequestPool<Exchange>.Return(exchange);
        }
    }
}
