namespace Quorum.Managed.Simulation.Tests;

// The static fields of the library's ExpiryThread, for one process: Planted/seams.txt. It is also the event on which
// that thread waits.
internal sealed class ExpiryState(SimulatedProcess process)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private Step? _wait;
    private Moment? _heldUpUntil;
    private bool _isSet;

    public static ExpiryState Current => Scheduler.Current!.Expiry;

    public Lock Gate { get; } = new();

    public Array? Timers { get; set; }

    public bool IsRunning { get; set; }

    public bool IsWaiting => _wait?.Work is not null;

    public int TimerCount => Timers?.Length ?? 0;

    // Since then the thread is on time. Its wait does not count a suspension of the machine, or one of the process
    // that came after it had read the clock.
    public Moment OnTimeSince => Moment.Later(
        process.AwakeSince,
        Moment.Later(_heldUpUntil, process.Machine.WakesAt) is { Ticks: > 0 } woke ? woke + LongestWait : default);

    public void Set()
    {
        _isSet = true;
        if (_wait is { Work: Action resume })
        {
            _wait.Work = null;
            _wait = Resume(resume, TimeSpan.Zero);
        }
    }

    public async Task WaitAsync(TimeSpan limit)
    {
        TaskCompletionSource over = new();
        _heldUpUntil = Scheduler.Now - Scheduler.StepBeganAt > LongestWait / 5 ? Scheduler.Now : _heldUpUntil;
        _wait = Resume(over.SetResult, _isSet ? TimeSpan.Zero : process.Machine.TrueLength(limit));
        await over.Task;
        _isSet = false;
    }

    private Step Resume(Action resume, TimeSpan time) => Scheduler.Add(
        time + Chance.Milliseconds(0, 0.2), new Step(process, resume, Runner.Wait) { IsLeaseStep = false });
}
