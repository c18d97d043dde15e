namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, with the steps of .NET 10. TryEnter can fail although nobody holds the lock: if the state changes
// between its look and its compare-and-swap, or while a thread that has waited for long is to go first. That thread can
// give up at the same moment.
internal sealed class Lock
{
    private State _state;
    private bool _event;
    private object? _owner;

    public void Enter() => _ = TryEnter(Timeout.InfiniteTimeSpan);

    public bool TryEnter()
    {
        Schedule.Point();
        State seen = _state;
        if (seen.IsHeld || seen.WaitersGoFirst)
        {
            return false;
        }

        Schedule.Point();
        return seen == _state && Take(seen);
    }

    public bool TryEnter(TimeSpan limit)
    {
        long? end = Stopwatch.After(limit);
        Schedule.Point();
        if (_state is { IsHeld: false, WaitersGoFirst: false })
        {
            return Take(_state);
        }

        _state = _state with { Waiters = _state.Waiters + 1 };
        while (Schedule.Until(() => _event, end))
        {
            _event = false;
            Schedule.Point();
            _state = _state with { IsWoken = false };
            if (!_state.IsHeld)
            {
                return Take(_state with { Waiters = _state.Waiters - 1, WaitersGoFirst = false });
            }

            if (end <= Schedule.Now)
            {
                break;
            }
        }

        Schedule.Point();
        int others = _state.Waiters - 1;
        _state = _state with { Waiters = others, WaitersGoFirst = others > 0 && _state.WaitersGoFirst };
        return Schedule.Current.InterruptsWaiters ? throw new ThreadInterruptedException() : false;
    }

    public void Exit()
    {
        Schedule.Point();
        Expect.That(_owner == Schedule.Me, "the lock is another strand's");
        _owner = null;
        _state = _state with { IsHeld = false };
        Schedule.Point();
        if (_state is { Waiters: > 0, IsHeld: false, IsWoken: false })
        {
            // Some waiters have waited for 100 ms, and some have not.
            _state = _state with { IsWoken = true, WaitersGoFirst = _state.WaitersGoFirst || Schedule.Next(2) == 0 };
            Schedule.Point();
            _event = true;
        }
    }

    private bool Take(State next)
    {
        _state = next with { IsHeld = true };
        _owner = Schedule.Me;
        return true;
    }

    private readonly record struct State(bool IsHeld, bool WaitersGoFirst, bool IsWoken, int Waiters);
}
