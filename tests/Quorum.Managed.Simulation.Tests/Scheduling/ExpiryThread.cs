using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed;

// Takes the place of the library's own, which blocks. Each simulated process has one, with the real ExpiryTimers.
internal sealed class ExpiryThread(SimulatedProcess process)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private Step? _wait;
    private Moment? _heldUpUntil;
    private bool _isSet;

    // Only timers ask, and they all run on this thread.
    public static bool IsCurrent => true;

    public ExpiryTimers Timers => field ??= new(Start, Wake);

    public bool IsWaiting => _wait?.Work is not null;

    // Since then the thread is on time. Its wait does not count a suspension of the machine, or one of the process
    // that came after it had read the clock.
    public Moment OnTimeSince => Moment.Later(
        process.AwakeSince,
        Moment.Later(_heldUpUntil, process.Machine.WakesAt) is { Ticks: > 0 } woke ? woke + LongestWait : default);

    public static IExpiryTimer Create(TimeProvider time, Action expire) =>
        Scheduler.Current!.Expiry.Timers.Create(time, expire);

    private void Start()
    {
        Checker.Require(!IsWaiting, $"{process} starts a second expiry thread");
        process.StartThread(() => Verdict.Watch(RunAsync()));
    }

    private async Task RunAsync()
    {
        while (Timers.RunDue() is { } wait)
        {
            process.Pauses.Sleeps(wait);
            await WaitAsync(wait);
            process.Pauses.Sleeps(TimeSpan.Zero);
        }

        process.Pauses.Sleeps(null);
    }

    private void Wake()
    {
        _isSet = true;
        if (_wait is { Work: Action resume })
        {
            _wait.Work = null;
            _wait = Resume(resume, TimeSpan.Zero);
        }
    }

    private async Task WaitAsync(TimeSpan limit)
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
