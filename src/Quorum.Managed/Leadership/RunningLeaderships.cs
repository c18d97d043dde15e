namespace Quorum.Managed;

// The terms of an election as its running work sees them, one for each call. Thread-safe.
internal sealed class RunningLeaderships
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Leadership> _leading = new();

    // The leaderships that were found to have no time left. They are kept apart, so that no later search visits them
    // again.
    private readonly LinkedList<Leadership> _stopping = new();

    // A leadership whose work still runs, although ExpireAndFindLeading has found that it has no time left; null if
    // there is none. The cancellation token of work that has finished is cancelled too, but only after that work has
    // been removed.
    public Leadership? Stopping
    {
        get
        {
            lock (_lock)
            {
                return _stopping.First?.Value;
            }
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (_lock)
            {
                return _leading.Count + _stopping.Count == 0;
            }
        }
    }

    private LinkedListNode<Leadership>? Newest
    {
        get
        {
            lock (_lock)
            {
                return _leading.Last;
            }
        }
    }

    public LinkedListNode<Leadership> Add(Leadership leadership)
    {
        lock (_lock)
        {
            return _leading.AddLast(leadership);
        }
    }

    public void Remove(LinkedListNode<Leadership> entry)
    {
        lock (_lock)
        {
            entry.List!.Remove(entry);
        }
    }

    // Returns the newest leadership that has time left; null if there is none. Ends a term whose time is over.
    public Leadership? ExpireAndFindLeading()
    {
        while (Newest is { } entry)
        {
            // Outside of the lock, because it can end the term.
            if (entry.Value.ExpireOrGetRemaining() != TimeSpan.Zero)
            {
                return entry.Value;
            }

            lock (_lock)
            {
                if (entry.List == _leading)
                {
                    _leading.Remove(entry);
                    _stopping.AddFirst(entry);
                }
            }
        }

        return null;
    }
}
