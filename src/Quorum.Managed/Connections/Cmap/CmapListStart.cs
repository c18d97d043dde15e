using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed;

// Creates an iterator and asks for its first key, without letting another caller's request in between. The daemon reads
// the prefix only when it looks for the first key, and another request can have overwritten the prefix by then.
// protocol-docs/cmap.md, "ITER_INIT".
internal sealed class CmapListStart(CmapConnection connection, string prefix) : PendingRequest
{
    private readonly KeptExchange<CmapIterInitRequest, CmapHandleResponse> _init = new(connection, new(prefix));
    private KeptExchange<CmapIterNextRequest, CmapIterNextResponse>? _first;

    public override bool IsSent => _init.IsSent;

    // Null unless the daemon has created the iterator. That can also happen after the caller has given up.
    public ulong? Iterator => _init.Error == CorosyncError.Ok ? _init.Response.Handle : null;

    // One RequestTimeout is the limit for both requests.
    public async ValueTask<(ulong Iterator, CmapIterNextResponse First)> RunAsync(CallMode mode)
    {
        Limits = connection.LimitsOfRequest(mode.CancellationToken);
        await connection.RunAsync(this, mode).ConfigureAwait(false);
        return (
            CorosyncConnection.Accept<CmapIterInitRequest, CmapHandleResponse>(_init.Response).Handle,
            CorosyncConnection.Accept<CmapIterNextRequest, CmapIterNextResponse>(_first!.Response));
    }

    public override bool TryStep(RequestChannel channel)
    {
        if (!TryComplete(_init, channel))
        {
            return false;
        }

        if (Iterator is not { } iterator)
        {
            return true;
        }

        _first ??= new(connection, new(iterator));
        return TryComplete(_first, channel);
    }

    // Sends the request, or takes its answer. Returns whether the answer has come.
    private bool TryComplete<TRequest, TResponse>(KeptExchange<TRequest, TResponse> exchange, RequestChannel channel)
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        if (exchange.IsSent)
        {
            return exchange.Error is not null || exchange.TryStep(channel);
        }

        channel.ThrowIfUnusable();
        ThrowIfGivenUp(channel);
        if (exchange.TrySend(channel))
        {
            Waits = 0;
        }

        return false;
    }
}
