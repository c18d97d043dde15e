using Quorum.Managed.Simulation.Tests;

namespace System.Threading;

// The compiler knows this type by its full name, so each lock statement of the library comes here. A lock is always
// free, because no thread of a process runs while another one stands still with a lock that it needs.
internal sealed class Lock
{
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
