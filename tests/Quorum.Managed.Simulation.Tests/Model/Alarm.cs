namespace Quorum.Managed.Simulation.Tests;

// A timer of a daemon. Each token sets some of them again, so that must cost little: a step that comes too early adds
// the next one.
internal sealed class Alarm(Daemon daemon, Action ring)
{
    private Moment? _due;
    private Moment? _nextLook;
    private TimeSpan _suspended;

    public void Set(TimeSpan time)
    {
        (_due, _suspended) = (Scheduler.Now + time, daemon.Node.Machine.Suspended);
        LookAt(_due.Value);
    }

    public void Stop() => _due = null;

    private void LookAt(Moment due)
    {
        if (!(_nextLook <= due))
        {
            _nextLook = due;
            Scheduler.After(due - Scheduler.Now, () =>
            {
                if (_nextLook == due)
                {
                    _nextLook = null;
                    daemon.WhenAwake(RingIfDue);
                }
            });
        }
    }

    private void RingIfDue()
    {
        // A daemon's clock does not count a suspension of the machine.
        Moment? due = _due + (daemon.Node.Machine.Suspended - _suspended);
        if (due <= Scheduler.Now)
        {
            _due = null;
            ring();
        }
        else if (due is { } later)
        {
            LookAt(later);
        }
    }
}
