using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Lets a claim wait for the thread pool, without blocking the renewal thread. Work starts on the pool, so a candidate
// whose pool is stuck would win a term that it cannot use, and keep healthy candidates from leading. While the lead is
// free, each step of such a candidate is a claim, so it sends no other message either. A restarted leader that has not
// heard from it then waits for the whole lease duration.
// Thread-safe. served: called when the pool has run.
internal sealed class PoolCheck(TimeProvider time, Action served) : IThreadPoolWorkItem
{
    // For how long claims may pass after the pool has run. The rule's next step comes within this time, so an older run
    // is left over from an earlier attempt to be elected.
    private static readonly TimeSpan Validity = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Moment? _servedAt;
    private bool _isQueued;

    // Returns whether the pool has just run. If not, asks it to.
    public bool TryPass()
    {
        lock (_lock)
        {
            if (!RenewalThread.IsCurrent || time.Now() - _servedAt < Validity)
            {
                return true;
            }

            if (!_isQueued)
            {
                _isQueued = true;
                UserCode.Queue(() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false));
            }

            return false;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_lock)
        {
            (_servedAt, _isQueued) = (time.Now(), false);
        }

        served();
    }
}
