using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Starts and stops the notifications of a service that has one switch for them. After a start or a stop that was given
// up, the switch is turned off, unless the caller of another start relies on it.
internal sealed class Tracking<TStart, TStop>(CorosyncConnection connection)
    where TStart : IWireRequest<StatusResponse>
    where TStop : struct, IWireRequest<StatusResponse>
{
    // How many calls to stop have been made.
    private int _stops;

    // The value of _stops when the last start was called whose caller has been told that tracking is on.
    private volatile int _stopsBeforeStart = -1;

    private volatile bool _hasStopped;

    // Whether the daemon has carried out a stop, and no start since. It does not matter whether their callers waited.
    public bool HasStopped => _hasStopped;

    // The order of the calls counts, because a start can get its answer after a later stop was called.
    private bool IsWanted => _stopsBeforeStart == Volatile.Read(ref _stops);

    public async ValueTask StartAsync(TStart request, CallMode mode)
    {
        int stops = Volatile.Read(ref _stops);
        KeptExchange<TStart, StatusResponse> start = new(connection, request)
        {
            OnAnswer = error => _hasStopped &= error != CorosyncError.Ok,
            OnTimelyAnswer = error => OnStarted(error, stops),
        };
        try
        {
            _ = await start.RunAsync(mode).ConfigureAwait(false);
        }
        catch when (start.IsSent)
        {
            StopLaterIf(() => start.Error == CorosyncError.Ok);
            throw;
        }
    }

    // A caller that is told to try again does that itself. Its second call would fail if tracking had stopped by then.
    public async ValueTask StopAsync(CallMode mode)
    {
        _ = Interlocked.Increment(ref _stops);
        KeptExchange<TStop, StatusResponse> stop = new(connection, default) { OnAnswer = OnStopAnswered };
        try
        {
            _ = await stop.RunAsync(mode).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not QuorumRefusedException)
        {
            StopLaterIf(() => !stop.IsSettled);
            throw;
        }
    }

    private void StopLaterIf(Func<bool> isLeftOn) => Cleanup<TStop, StatusResponse>.Start(
        connection, () => isLeftOn() && !IsWanted ? default(TStop) : null, OnStopAnswered);

    private void OnStopAnswered(CorosyncError error) => _hasStopped |= error == CorosyncError.Ok;

    private void OnStarted(CorosyncError error, int stops)
    {
        if (error is CorosyncError.Ok or CorosyncError.Exist)
        {
            _stopsBeforeStart = Math.Max(_stopsBeforeStart, stops);
        }
    }
}
