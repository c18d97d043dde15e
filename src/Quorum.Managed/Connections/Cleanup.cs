using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Ends what a failed call has left in the daemon, such as an iterator or a tracker. TRequest is the request that ends
// it. Nobody awaits a cleanup. It stands in the connection's queue before the failed call returns, so it comes before
// the caller's next request. It waits for as long as the daemon hangs, and ends with the connection at the latest.
internal sealed class Cleanup<TRequest, TResponse>(
    CorosyncConnection connection, Func<TRequest?> decide, Action<CorosyncError>? onAnswer) : PendingRequest
    where TRequest : struct, IWireRequest<TResponse>
    where TResponse : IWireResponse<TResponse>
{
    // While a ring is formed, the daemon can answer "try again". Later calls wait meanwhile, so there is a limit.
    private const int MostAttempts = 50;
    private const int PauseInMilliseconds = 20;

    private KeptExchange<TRequest, TResponse>? _last;
    private Deadline _nextAttempt;
    private int _attempts;

    public override bool IsSent => _last is not null;

    // decide returns the request, or null if there is nothing to end. It is called after the daemon has answered all
    // earlier requests, and while no other request can be sent. onAnswer gets the answer to each attempt.
    public static void Start(
        CorosyncConnection connection, Func<TRequest?> decide, Action<CorosyncError>? onAnswer = null) =>
        connection.Ipc.Requests.Start(new Cleanup<TRequest, TResponse>(connection, decide, onAnswer)
        {
            Limits = new RequestLimits(Deadline.Never, Timeout.InfiniteTimeSpan, connection.Address),
        });

    // Runs a request that begins something. If it succeeds after the caller has given up, undo's request follows.
    public static async ValueTask<TBegun> BeginAsync<TBegin, TBegun>(
        CorosyncConnection connection, TBegin request, Func<TBegun, TRequest> undo, CallMode mode)
        where TBegin : IWireRequest<TBegun>
        where TBegun : IWireResponse<TBegun>
    {
        KeptExchange<TBegin, TBegun> begin = new(connection, request);
        try
        {
            return await begin.RunAsync(mode).ConfigureAwait(false);
        }
        catch when (begin.IsSent)
        {
            Start(connection, () => begin.Error == CorosyncError.Ok ? undo(begin.Response!) : null);
            throw;
        }
    }

    // Runs a request that ends something. If the caller gives up, the daemon still gets it.
    public static async ValueTask EndAsync(CorosyncConnection connection, TRequest request, CallMode mode)
    {
        KeptExchange<TRequest, TResponse> end = new(connection, request);
        try
        {
            _ = await end.RunAsync(mode).ConfigureAwait(false);
        }
        catch
        {
            Start(connection, () => end.IsSettled ? null : request);
            throw;
        }
    }

    public override bool TryStep(RequestChannel channel)
    {
        channel.ThrowIfUnusable();
        if (!channel.TryClear())
        {
            return false;
        }

        if (_last is { IsSettled: true } || _attempts == MostAttempts || decide() is not { } request)
        {
            return true;
        }

        if (_nextAttempt.IsPast)
        {
            KeptExchange<TRequest, TResponse> attempt = new(connection, request) { OnAnswer = onAnswer };
            if (attempt.TrySend(channel))
            {
                _last = attempt;
                _attempts++;
                _nextAttempt = Deadline.After(TimeSpan.FromMilliseconds(PauseInMilliseconds));
                Waits = 0;
            }
        }

        return false;
    }
}
