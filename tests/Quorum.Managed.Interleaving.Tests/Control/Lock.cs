namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's. Its owner can enter it again, and an interrupt ends a wait for it.
internal sealed class Lock
{
    private object? _owner;
    private int _depth;

    public void Enter()
    {
        object me = Schedule.Me;
        Schedule.Point();
        if (_owner is not null && _owner != me)
        {
            _ = Interrupts.WaitUntil(() => _owner is null, limit: null);
        }

        _owner = me;
        _depth++;
    }

    public void Exit()
    {
        Schedule.Point();
        Expect.That(_owner == Schedule.Me, "the lock is another strand's");
        _owner = --_depth == 0 ? null : _owner;
        Schedule.PointOrHoldUp();
    }
}
