namespace Quorum.Managed.Ipc.Interleavings.Requests;

// The runtime's, with a point before each look.
internal readonly struct CancellationToken(CancellationTokenSource? source)
{
    public static CancellationToken None => default;

    public bool IsCancellationRequested
    {
        get
        {
            Schedule.Point();
            return source is { IsCancelled: true };
        }
    }

    // For the constructor of OperationCanceledException.
    public static implicit operator System.Threading.CancellationToken(CancellationToken _) => default;

    public CancellationTokenRegistration UnsafeRegister(Action<object?> callback, object? state)
    {
        if (IsCancellationRequested)
        {
            callback(state);
            return default;
        }

        return new(source?.Callbacks.AddLast(() => callback(state)));
    }

    public void ThrowIfCancellationRequested()
    {
        if (IsCancellationRequested)
        {
            throw new OperationCanceledException();
        }
    }
}

// The runtime's. It does not wait for a callback that has begun.
internal readonly struct CancellationTokenRegistration(LinkedListNode<Action>? callback)
{
    public bool Unregister()
    {
        Schedule.Point();
        return callback?.List?.Remove(callback.Value) == true;
    }
}

// The runtime's. Its thread can be held up at the beginning of a callback.
internal sealed class CancellationTokenSource
{
    public bool IsCancelled { get; private set; }

    public LinkedList<Action> Callbacks { get; } = [];

    public CancellationToken Token => new(this);

    public void Cancel()
    {
        Schedule.Point();
        IsCancelled = true;
        while (Callbacks.Last is { } last)
        {
            Callbacks.RemoveLast();
            Schedule.Pause(Schedule.Next(3));
            last.Value();
        }
    }
}
