using System.Threading.Tasks.Sources;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A call of GetQuorateAsync. It is like an AwaitedRequest, but can share its answer.
internal sealed class QuorateRequest : SharedExchange, IValueTaskSource<bool>
{
    private IpcConnection? _ipc;

    // A burst of calls needs an object for each, and larger buffers would keep the garbage collector busy.
    protected override int OwnBufferSize => GetQuorateRequest.Size + GetQuorateResponse.Size;

    protected override bool IsAnswerOk =>
        Answer.Length >= ResponseHeader.ByteCount && ResponseHeader.Read(Answer.Span).Error == CorosyncError.Ok;

    public static ValueTask<bool> Start(IpcConnection ipc, in RequestLimits limits)
    {
        QuorateRequest own = RequestPool<QuorateRequest>.Get();
        own._ipc = ipc;
        own.Write<GetQuorateRequest, GetQuorateResponse>(default, limits);
        ipc.Requests.Start(own);
        return new ValueTask<bool>(own, own.Version);
    }

    bool IValueTaskSource<bool>.GetResult(short token)
    {
        ThrowIfPending(token);
        try
        {
            GetResult(token);
            return CorosyncConnection.Accept<GetQuorateRequest, GetQuorateResponse>(
                _ipc!.Read<GetQuorateRequest, GetQuorateResponse>(Answer.Span)).Quorate;
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
        finally
        {
            RequestPool<QuorateRequest>.Return(this);
        }
    }

    public override bool TryReset()
    {
        _ipc = null;
        return base.TryReset();
    }
}
