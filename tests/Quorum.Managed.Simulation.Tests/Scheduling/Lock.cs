using Quorum.Managed.Simulation.Tests;

namespace System.Threading;

// The compiler knows this type by its full name, so each lock statement of the library comes here. A lock is nearly
// always free, because the scheduler keeps a thread from running while another one stands still with a lock.
internal sealed class Lock
{
    // Scheduler.Depth of the step that has entered it last.
    private int _depth;

    // The last run in which the monitor of an election's lease has used it. A static lock outlives its seed.
    private int? _leaseRun;

    public bool IsOfLease => _leaseRun == Scheduler.Runs;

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
        _leaseRun = Scheduler.IsLeaseStep ? Scheduler.Runs : _leaseRun;
        Scheduler.Current!.Locks.Add(this);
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
