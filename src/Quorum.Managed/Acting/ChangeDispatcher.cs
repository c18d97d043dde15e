namespace Quorum.Managed;

// Raises a Changed event on the thread pool, one change at a time and in order. Post may be called under a lock: it
// only queues.
internal sealed class ChangeDispatcher<T>(Action<T> raise) : IThreadPoolWorkItem
    where T : class?
{
    private readonly Queue<T> _queue = new();
    private bool _running;

    // If the handlers are more changes behind than this, the oldest are dropped. Null keeps all.
    public int? LongestQueue { get; init; }

    public bool IsRunning => Volatile.Read(ref _running);

    public void Post(T change)
    {
        lock (_queue)
        {
            if (_queue.Count == LongestQueue)
            {
                _ = _queue.Dequeue();
            }

            _queue.Enqueue(change);
            if (_running)
            {
                return;
            }

            _running = true;
        }

        UserCode.Queue(() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false));
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (true)
        {
            T? next;
            lock (_queue)
            {
                if (!_queue.TryDequeue(out next))
                {
                    _running = false;
                    return;
                }
            }

            raise(next);
        }
    }
}
