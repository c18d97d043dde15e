using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A request that begins or ends something in the daemon. It gets its answer even if its caller has given up, so that a
// Cleanup can see what the daemon has done. It can outlive its call, and therefore belongs to no pool.
internal sealed class KeptExchange<TRequest, TResponse>(CorosyncConnection connection, TRequest request) : Exchange
    where TRequest : IWireRequest<TResponse>
    where TResponse : IWireResponse<TResponse>
{
    // Called if the answer comes while the caller still waits, and before the next request is sent.
    public Action<CorosyncError>? OnTimelyAnswer { get; init; }

    // Null until the answer has come.
    public CorosyncError? Error { get; private set; }

    public TResponse? Response { get; private set; }

    // Whether the daemon has carried out the request, or has refused it for good.
    public bool IsSettled => Error is not (null or CorosyncError.TryAgain);

    // Does the same as CorosyncConnection.RequestAsync.
    public async ValueTask<TResponse> RunAsync(CallMode mode)
    {
        SetLimits(connection.RequestTimeout, mode.CancellationToken);
        try
        {
            if (mode.IsBlocking)
            {
                connection.Ipc.Requests.Run(this);
            }
            else
            {
                connection.Ipc.Requests.Start(this);
                await new ValueTask(this, Version).ConfigureAwait(false);
            }
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }

        return CorosyncConnection.Accept<TRequest, TResponse>(Response!);
    }

    // Sends the request for nobody who waits. Returns false while the daemon takes no requests.
    public bool TrySend(RequestChannel channel)
    {
        SetLimits(Timeout.InfiniteTimeSpan, CancellationToken.None);
        _ = TryStep(channel);
        return IsSent;
    }

    public override bool TryStep(RequestChannel channel)
    {
        if (!IsSent)
        {
            _ = base.TryStep(channel);
            if (IsSent)
            {
                channel.TakeLateAnswer = TryTakeAnswer;
            }
        }
        else if (TryTakeAnswer(channel))
        {
            OnTimelyAnswer?.Invoke(Response!.Error);
            return true;
        }

        return false;
    }

    private void SetLimits(TimeSpan timeout, CancellationToken cancellationToken) => this.Write<TRequest, TResponse>(
        request, new RequestLimits(Deadline.After(timeout), timeout, connection.Address, cancellationToken));

    private bool TryTakeAnswer(RequestChannel channel)
    {
        if (!base.TryStep(channel))
        {
            return false;
        }

        channel.TakeLateAnswer = null;
        Response = connection.Ipc.Read<TRequest, TResponse>(Answer.Span);
        Error = Response.Error;
        return true;
    }
}
