using Quorum.Managed.Simulation.Tests;

namespace System.Threading;

// The compiler knows this type by its full name, so each lock statement of the library comes here. A lock is nearly
// always free, because the scheduler keeps a thread from running while another one stands still with a lock.
internal sealed class Lock
{
    // Scheduler.Depth of the step that has entered it last.
    private int _depth;

    // Whether the monitor of an election's lease has used it.
    public bool IsOfLease { get; private set; }

    public Scope EnterScope()
    {
        Enter();
        return new Scope(this);
    }

    public void Enter()
    {
        Scheduler.Point();
        if (Scheduler.Current!.Locks.Contains(this) && _depth < Scheduler.Depth)
        {
            Verdict.EndEarly();
        }

        _depth = Scheduler.Depth;
        IsOfLease |= Scheduler.IsLeaseStep;
        Scheduler.Current!.Locks.Add(this);
    }

    public bool TryEnter(TimeSpan timeout = default)
    {
        Enter();
        return true;
    }

    public void Exit()
    {
        List<Lock> locks = Scheduler.Current!.Locks;
        locks.RemoveAt(locks[^1] == this ? locks.Count - 1 : locks.LastIndexOf(this));
    }

    public readonly ref struct Scope(Lock entered)
    {
        public void Dispose() => entered.Exit();
    }
}
