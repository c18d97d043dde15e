using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The running calls of RunWhileLeaderAsync. The process is a candidate for as long as there is one. Thread-safe.
internal sealed class ElectionCalls(string election)
{
    private readonly Lock _lock = new();
    private volatile int _running;
    private volatile LeftElectionException? _departure;

    public bool AreRunning => _running > 0;

    // Null unless the last call has ended with an exception, and no other one has begun since.
    public LeftElectionException? Departure => _departure;

    public void Begin()
    {
        lock (_lock)
        {
            _running++;
            _departure = null;
        }
    }

    // failure: null if the call has returned, or was cancelled or disposed. Returns whether there is a Departure now.
    public bool End(Exception? failure)
    {
        // Outside of the lock, because the message of a user's exception is user code.
        LeftElectionException? departure = failure is null ? null : new(election, failure);
        lock (_lock)
        {
            _departure = --_running == 0 ? departure : null;
            return _departure is not null;
        }
    }
}

// Says as LeaderElection.Error that this process is no candidate any more. It is never thrown.
internal sealed class LeftElectionException(string election, Exception cause) : QuorumException(
    CorosyncError.FailedOperation,
    0,
    IpcStage.Event,
    $"This process has left the election '{election}', and cannot take over until it is restarted or calls "
    + $"RunWhileLeaderAsync again. The last call ended with {cause.GetType().Name}: {cause.Message}",
    cause);
