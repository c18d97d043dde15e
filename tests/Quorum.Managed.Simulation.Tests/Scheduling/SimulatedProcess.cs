namespace Quorum.Managed.Simulation.Tests;

// A process as the scheduler sees it: when its threads may run.
internal class SimulatedProcess(int number, Machine machine)
{
    // Leadership.Remaining takes a lock or reads a clock eight times.
    private const int PointsOfCall = 10;

    private readonly List<Step> _threads = [];
    private Moment _pausedUntil;
    private Moment _starvedUntil;
    private Moment _heldUpUntil;
    private Moment _leaseGoesOnUntil;
    private (TimeSpan Time, bool SparesLease, Action? Then)? _wantedPause;
    private (TimeSpan Time, Action Then)? _pauseInCall;
    private (TimeSpan Time, Action Then)? _pauseBeforeTask;

    // Called when the last pause or starvation first holds up a step.
    private Action? _struck;

    public int Number => number;

    public Machine Machine => machine;

    public bool IsDead { get; protected set; }

    // Until the next interruption: Scheduler.Point.
    public int PointsLeft { get; set; } = 100;

    // How many of its steps are interrupted.
    public int Interrupted { get; set; }

    // The locks that its threads hold.
    public List<Lock> Locks { get; } = [];

    public ExpiryThread Expiry => field ??= new(this);

    // Those that are set. Each keeps the renewal thread alive.
    public HashSet<ITimer> RenewalTimers { get; } = [];

    // The files of tokens that it has opened.
    public List<System.Runtime.InteropServices.SafeHandle> Files { get; } = [];

    public ConnectQueue ConnectQueue { get; } = new();

    public LeaseGroups LeaseGroups { get; } = new();

    public LossThreads LossThreads { get; } = new();

    // The real garbage collections would give a seed another story in each run.
    public PauseWatch Pauses => field ??= new(new MonitorClock(), static () => TimeSpan.Zero);

    // Since then, or from then on, its threads run.
    public Moment AwakeSince => _pausedUntil;

    // The end of its last suspension within a step.
    public Moment StoodStillAt { get; private set; }

    // Since then its renewal thread runs.
    public Moment RenewsSince => Moment.Later(_pausedUntil, _heldUpUntil);

    // Since then its thread pool runs too.
    public Moment WellSince => Moment.Later(RenewsSince, _starvedUntil);

    public Moment StarvedSince { get; private set; }

    // Until then it can start no thread for a loss, and the library uses the pool for that.
    public Moment LacksThreadsUntil { get; set; }

    public bool HasNewThreads =>
        _threads.Exists(static thread => thread.Work is not null)
            || (LacksThreadsUntil.Ticks > 0 && Scheduler.Now < LacksThreadsUntil + TimeSpan.FromSeconds(0.1));

    public void Post(Action action, Runner runner = Runner.Pool, TimeSpan delay = default) =>
        Scheduler.Add(delay, new Step(this, action, runner));

    public void StartThread(Action run)
    {
        _threads.RemoveAll(static thread => thread.Work is null);
        _threads.Add(Scheduler.Add(Chance.Milliseconds(0.1, 1), new Step(this, run, Runner.Thread)));

        // The library starts a thread when something ends, and that is where its races are.
        PointsLeft = Math.Min(PointsLeft, Chance.Below(20));
    }

    // For a thread that spins until another one has done something.
    public void RunNewThread()
    {
        if (!HasNewThreads && Interrupted > 0 && Locks.Count > 0)
        {
            Verdict.EndEarly();
        }

        Scheduler.Run(
            _threads.Find(static thread => thread.Work is not null)
            ?? throw new InvalidOperationException("A thread spins, and no other one will end its wait."));
    }

    // Between two steps.
    public void Pause(TimeSpan time, Action? struck = null)
    {
        _struck = Scheduler.Now + time > WellSince ? struck : _struck;
        (_pausedUntil, _leaseGoesOnUntil) = (Moment.Later(_pausedUntil, Scheduler.Now + time), default);
    }

    // Within one of its next steps. then: what else happens at that moment.
    // sparesLease: only a thread that holds a lock stands still, and all others but those of the election's lease.
    public void PauseSoon(TimeSpan time, bool sparesLease = false, Action? then = null) =>
        (_wantedPause, PointsLeft) = ((time, sparesLease, then), Chance.Below(Chance.Of(4, 16, 64)));

    // Within the next call that its work makes. Those calls are few among all steps, and their answers matter most.
    public void PauseInCall(TimeSpan time, Action then) => _pauseInCall = (time, then);

    public void BeginCall()
    {
        if (_pauseInCall is var (time, then))
        {
            (_wantedPause, _pauseInCall, PointsLeft) = ((time, false, then), null, 1 + Chance.Below(PointsOfCall));
        }
    }

    // When it has next given an asynchronous method to Task.Run, as the library does with work.
    public void PauseBeforeTask(TimeSpan time, Action then) => _pauseBeforeTask = (time, then);

    public void NoteNewTask()
    {
        if (_pauseBeforeTask is var (time, then) && Interrupted == 0 && Locks.Count == 0)
        {
            Story.Tell($"{this} stands still before a task");
            _pauseBeforeTask = null;
            Pause(time, then);
        }
    }

    public void ForgetWantedPause() => (_wantedPause, _pauseInCall, _pauseBeforeTask) = (null, null, null);

    public void Starve(TimeSpan time, Action struck)
    {
        _struck = Scheduler.Now + time > WellSince ? struck : _struck;
        StarvedSince = _starvedUntil < Scheduler.Now ? Scheduler.Now : StarvedSince;
        _starvedUntil = Moment.Later(_starvedUntil, Scheduler.Now + time);
    }

    // Neither the renewal thread nor the pool runs anything, so the expiry is on its own.
    public void HoldUp(TimeSpan time, Action struck)
    {
        Starve(time, struck);
        _heldUpUntil = Moment.Later(_heldUpUntil, Scheduler.Now + time);
    }

    // When a step that is due can run; null if it can now.
    public Moment? Postpone(Step step)
    {
        Moment now = Scheduler.Now;
        TimeSpan slept = machine.Suspended - step.Suspended;
        step.Suspended = machine.Suspended;
        if (step.Runner is Runner.Timer or Runner.Wait or Runner.RenewalTimer && slept > TimeSpan.Zero)
        {
            return now + slept;
        }

        // A timer that has fired only waits for a thread, so a later suspension does not make it longer.
        (step.Runner, Moment free) = step.Runner switch
        {
            Runner.Timer or Runner.Pool => (Runner.Pool, WellSince),
            Runner.RenewalTimer or Runner.Renewal => (Runner.Renewal, RenewsSince),
            _ => (Runner.Thread, AwakeSince),
        };
        if (free > now && step.Runner != Runner.Thread)
        {
            _struck?.Invoke();
        }

        // Another process can stand still for longer, and so keep an interrupted thread of this one from its unlock.
        free = Locks.Count > 0 ? Moment.Later(free, now + TimeSpan.FromMilliseconds(1)) : free;
        return free > now && !(step.IsLeaseStep && now < _leaseGoesOnUntil) ? free : null;
    }

    // For how long the present thread stands still. No other thread of this process may need a lock that it holds,
    // because that thread would have to block.
    public TimeSpan Interrupt()
    {
        if (_wantedPause is var (time, sparesLease, then) && Scheduler.Depth == 0)
        {
            if (sparesLease && (Locks.Count == 0 || Scheduler.IsLeaseStep || Locks.Exists(static one => one.IsOfLease)))
            {
                PointsLeft = Chance.Below(8);
                return TimeSpan.Zero;
            }

            Story.Tell($"{this} stands still within a step");
            Pause(time);
            StoodStillAt = _pausedUntil;
            (_wantedPause, _leaseGoesOnUntil) = (null, sparesLease ? _pausedUntil : default);
            Scheduler.After(TimeSpan.Zero, () => then?.Invoke());
            return _pausedUntil - Scheduler.Now;
        }

        PointsLeft = Chance.Below(600);
        return Locks.Count > 0 ? TimeSpan.Zero
            : Scheduler.IsBusy && Chance.OneIn(50) ? Chance.Milliseconds(0, 30)
            : Chance.Milliseconds(0, 1);
    }
}
