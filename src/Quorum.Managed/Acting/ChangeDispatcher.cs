namespace Quorum.Managed;

// Raises a Changed event on the thread pool, one change at a time and in order. Post may be called under a lock: it
// only queues. If the handlers are more than LongestQueue changes behind, the oldest changes are dropped, except
// for the last loss among them.
internal sealed class ChangeDispatcher<T>(Action<T> raise) : IThreadPoolWorkItem
    where T : class?
{
    private const int LongestQueue = 1024;
    private readonly Queue<T> _queue = new();
    private T? _overtakenLoss;
    private bool _running;

    public Func<T, bool> IsLoss { get; init; } = static _ => false;

    public bool IsRunning => Volatile.Read(ref _running);

    public void Post(T change)
    {
        lock (_queue)
        {
            if (_queue.Count == LongestQueue)
            {
                T oldest = _queue.Dequeue();
                _overtakenLoss = IsLoss(oldest) ? oldest : _overtakenLoss;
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
                (next, _overtakenLoss) = (_overtakenLoss, null);
                if (next is null && !_queue.TryDequeue(out next))
                {
                    _running = false;
                    return;
                }
            }

            raise(next);
        }
    }
}
