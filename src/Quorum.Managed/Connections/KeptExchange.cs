using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A request that begins or ends something in the daemon. It gets its answer even if its caller has given up, so that a
// Cleanup can see what the daemon has done. It can outlive its call, and therefore belongs to no pool.
internal sealed class KeptExchange<TRequest, TResponse>(CorosyncConnection connection, TRequest request) : Exchange
    where TRequest : IWireRequest<TResponse>
    where TResponse : IWireResponse<TResponse>
{
    // Called right before the request is sent, when all earlier requests have their answers. It throws if the request
    // may no longer be sent.
    public Action? ThrowIfForbidden { get; init; }

    // Called when the answer comes, even if the caller has given up, and before the next request is sent.
    public Action<CorosyncError>? OnAnswer { get; init; }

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
        this.Write<TRequest, TResponse>(request, connection.LimitsOfRequest(mode.CancellationToken));
        await connection.RunAsync(this, mode).ConfigureAwait(false);
        return CorosyncConnection.Accept<TRequest, TResponse>(Response!);
    }

    // Sends the request as a step of another one, which has the limits. Returns false if it cannot be sent yet.
    public bool TrySend(RequestChannel channel)
    {
        this.Write<TRequest, TResponse>(
            request, new RequestLimits(Deadline.Never, Timeout.InfiniteTimeSpan, connection.Address));
        _ = TryStep(channel);
        return IsSent;
    }

    public override bool TryStep(RequestChannel channel)
    {
        if (!IsSent)
        {
            SendIfClear(channel);
        }
        else if (TryTakeAnswer(channel))
        {
            OnTimelyAnswer?.Invoke(Response!.Error);
            return true;
        }

        return false;
    }

    private void SendIfClear(RequestChannel channel)
    {
        channel.ThrowIfUnusable();
        ThrowIfGivenUp(channel);
        if (!channel.TryClear())
        {
            return;
        }

        ThrowIfForbidden?.Invoke();
        _ = base.TryStep(channel);
        if (IsSent)
        {
            channel.TakeLateAnswer = TryTakeAnswer;
        }
    }

    private bool TryTakeAnswer(RequestChannel channel)
    {
        if (!base.TryStep(channel))
        {
            return false;
        }

        channel.TakeLateAnswer = null;
        Response = connection.Ipc.Read<TRequest, TResponse>(Answer.Span);
        Error = Response.Error;
        OnAnswer?.Invoke(Response.Error);
        return true;
    }
}
