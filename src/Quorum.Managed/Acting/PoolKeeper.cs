using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Keeps one free thread in the thread pool, by giving it an empty item now and then. .NET ends a thread of the pool
// after 20 s without work. If the pool then has none, and the process is at its limit of threads, the pool never runs
// anything again, even after the limit has passed. Cancelled work could not end, and nothing would end its process.
internal sealed class PoolKeeper
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private Deadline _next = Deadline.After(Interval);

    // One thread calls it, more often than the interval. It does not wait for the pool.
    public void KeepIfDue()
    {
        if (!_next.IsPast)
        {
            return;
        }

        _next = Deadline.After(Interval);
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            UserCode.Queue(static () => ThreadPool.UnsafeQueueUserWorkItem(static _ => { }, null));
        }
    }
}
