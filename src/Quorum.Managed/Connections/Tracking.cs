using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Starts and stops the notifications of a service that has one switch for them. After a start or a stop that was given
// up, the switch is turned off, unless the caller of another start relies on it.
internal sealed class Tracking<TStart, TStop>(CorosyncConnection connection)
    where TStart : IWireRequest<StatusResponse>
    where TStop : struct, IWireRequest<StatusResponse>
{
    // Whether a caller has been told that tracking is on, since the last call that stops it.
    private volatile bool _isWanted;

    public async ValueTask StartAsync(TStart request, CallMode mode)
    {
        KeptExchange<TStart, StatusResponse> start = new(connection, request) { OnTimelyAnswer = OnStarted };
        try
        {
            _ = await start.RunAsync(mode).ConfigureAwait(false);
        }
        catch when (start.IsSent)
        {
            Cleanup<TStop, StatusResponse>.Start(
                connection, () => start.Error == CorosyncError.Ok && !_isWanted ? default(TStop) : null);
            throw;
        }
    }

    public ValueTask StopAsync(CallMode mode)
    {
        _isWanted = false;
        return Cleanup<TStop, StatusResponse>.EndAsync(connection, default, mode, isObsolete: () => _isWanted);
    }

    private void OnStarted(CorosyncError error)
    {
        if (error is CorosyncError.Ok or CorosyncError.Exist)
        {
            _isWanted = true;
        }
    }
}
