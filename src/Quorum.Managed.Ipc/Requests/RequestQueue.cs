namespace Quorum.Managed.Ipc;

// The awaited requests of a channel, in the order of their calls. Thread-safe.
//
// Only the first request can have been sent. So only the thread that holds the turn may end it, and that thread checks
// its limits. The requests behind it are never searched, because a long queue would then be served more slowly than it
// grows. A cancellation token takes its own request out, and a heap knows whose time is over.
internal sealed class RequestQueue
{
    private readonly Lock _lock = new();
    private readonly LinkedList<PendingRequest> _behind = [];
    private readonly Action<object?> _onCancelled;

    // An entry stays when its request leaves, because a heap would have to search for it. Null until it is needed.
    private PriorityQueue<PendingRequest, Deadline>? _deadlines;
    private PendingRequest? _first;
    private long _lastNumber;

    public RequestQueue() => _onCancelled = request => OnCancelled((PendingRequest)request!);

    public PendingRequest? First => Volatile.Read(ref _first);

    // The Number of the request that was added last.
    public long LastNumber => Volatile.Read(ref _lastNumber);

    // Takes no lock, so it can miss what other threads are just doing.
    public int Count => _first is null ? 0 : 1 + _behind.Count;

    public void Add(PendingRequest request)
    {
        using (Uninterrupted.Enter(_lock))
        {
            request.Number = ++_lastNumber;
            if (_first is null)
            {
                Volatile.Write(ref _first, request);
            }
            else
            {
                AddBehind(request);
            }
        }
    }

    // Only for the thread that holds the turn.
    public void RemoveFirst()
    {
        using (Uninterrupted.Enter(_lock))
        {
            PendingRequest? next = _behind.First?.Value;
            if (next is not null)
            {
                RemoveBehind(next);
            }

            Volatile.Write(ref _first, next);
        }
    }

    // Removes and returns a request whose time is over, but never the first one. Returns null if there is none.
    public PendingRequest? TakeExpired()
    {
        using (Uninterrupted.Enter(_lock))
        {
            while (_deadlines is not null && _deadlines.TryPeek(out _, out Deadline earliest) && earliest.IsPast)
            {
                PendingRequest request = _deadlines.Dequeue();
                if (IsBehind(request) && request.Limits.Deadline.IsPast)
                {
                    RemoveBehind(request);
                    return request;
                }
            }

            return null;
        }
    }

    private void OnCancelled(PendingRequest request)
    {
        using (Uninterrupted.Enter(_lock))
        {
            if (!IsBehind(request) || !request.Limits.CancellationToken.IsCancellationRequested)
            {
                return;
            }

            RemoveBehind(request);
        }

        request.End(new OperationCanceledException(request.Limits.CancellationToken));
    }

    // An entry of the heap and a callback can outlast their call, and the pool then gives the object to another call.
    // So both also check the limits that the request has now.
    private bool IsBehind(PendingRequest request) => request.Place.List == _behind;

    private void AddBehind(PendingRequest request)
    {
        _deadlines ??= new(Comparer<Deadline>.Create(Deadline.Compare));
        _deadlines.Enqueue(request, request.Limits.Deadline);
        _behind.AddLast(request.Place);

        // This comes last, because a token that is already cancelled calls back at once.
        request.Registration = Uninterrupted.Run(
            (Request: request, Callback: _onCancelled),
            static added => added.Request.Limits.CancellationToken.UnsafeRegister(added.Callback, added.Request));
    }

    private void RemoveBehind(PendingRequest request)
    {
        _behind.Remove(request.Place);
        _ = Uninterrupted.Run(request, static removed => removed.Registration.Unregister());
        request.Registration = default;

        // When most entries are stale, build the heap again. On average that is less than one step for each removal.
        if (_deadlines!.Count > 2 * _behind.Count)
        {
            _deadlines.Clear();
            foreach (PendingRequest waiting in _behind)
            {
                _deadlines.Enqueue(waiting, waiting.Limits.Deadline);
            }
        }
    }
}
