using Quorum.Managed.Simulation.Tests;

namespace System.Threading;

// The compiler knows this type by its full name, so each lock statement of the library comes here. A lock is nearly
// always free, because the scheduler keeps a thread from running while another one stands still with a lock.
internal sealed class Lock
{
    // Scheduler.Depth of the step that has entered it last.
    private int _depth;

    // How often that step has taken it with TryEnter.
    private int _turns;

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

    // No thread waits for a lock that is taken this way. So others run while it is held, and find it taken.
    public bool TryEnter(TimeSpan timeout = default)
    {
        Scheduler.Point();
        if (_turns > 0 && _depth != Scheduler.Depth)
        {
            return false;
        }

        (_depth, _turns) = (Scheduler.Depth, _turns + 1);
        return true;
    }

    public void Exit()
    {
        if (_turns > 0)
        {
            Scheduler.Point();
            _turns--;
            return;
        }

        List<Lock> locks = Scheduler.Current!.Locks;
        locks.RemoveAt(locks[^1] == this ? locks.Count - 1 : locks.LastIndexOf(this));
    }

    public readonly ref struct Scope(Lock entered)
    {
        public void Dispose() => entered.Exit();
    }
}
