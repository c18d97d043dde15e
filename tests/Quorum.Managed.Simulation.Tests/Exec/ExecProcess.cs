using Quorum.Managed.Cli;

namespace Quorum.Managed.Simulation.Tests;

// quorum exec, with --leader if the seed has an election, and with --strict if its monitor is leased. Its state machine
// and its permissions are the real ones.
internal sealed class ExecProcess : UserProcess
{
    public const int LostCode = 1;

    private static readonly TimeSpan UsualGrace = TimeSpan.FromSeconds(8);

    private readonly GuardHandle _guard;
    private Step? _tick;
    private bool _isWoken;
    private bool _hasSignal;

    public ExecProcess(World world, Node node, int number)
        : base(world, node, number)
    {
        IsStrict = MonitorOptions?.Assurance == QuorumAssurance.Leased;
        TimeSpan least = world.Setup.MinLeaseRemaining;
        GivenGrace = Chance.OneIn(2) || least < TimeSpan.FromSeconds(0.5) ? null
            : TimeSpan.FromSeconds(Math.Min(least.TotalSeconds, 2) * Chance.Between(0.2, 0.6));
        TimeSpan grace = GivenGrace ?? (IsStrict ? TimeSpan.FromSeconds(1) : UsualGrace);
        Options = new ExecOptions(
            "command",
            grace,
            grace,
            Settle: Chance.OneIn(4) ? Chance.Seconds(0, 1) : TimeSpan.Zero,
            Timeout: null,
            Restart: Chance.OneIn(3),
            IsStrict,
            KillMode: null,
            (MonitorOptions ?? Setup.DefaultMonitor).MaxStaleness,
            LostCode,
            TimeoutCode: null,
            NotEndedCode: 125);
        _guard = new GuardHandle(this, Options);
    }

    public ExecOptions Options { get; }

    public bool IsStrict { get; }

    public bool Leads => ElectionOptions is not null;

    // Null for the default.
    public TimeSpan? GivenGrace { get; }

    public Client Client => Leads ? ElectionClient : MonitorClient;

    public CommandRun? Command => _guard.Command;

    // The last run that has ended, and the pause that exec must make after it.
    public (CommandRun Run, Moment At, TimeSpan Pause)? Ended { get; set; }

    // The pause that it may make, since the checker does not know to the millisecond how long a run was.
    public TimeSpan LongestPause { get; set; }

    public override bool IsWorking => Command is { ToldAt: null };

    public override bool HasStarted => Monitor is not null || Election is not null;

    public override bool LacksWork => !Leads && !IsWorking;

    public void Wake()
    {
        _isWoken = true;
        if (_tick is { Work: Action resume })
        {
            _tick.Work = null;
            _tick = null;
            Post(resume, Runner.Thread, Chance.Milliseconds(0, 0.2));
        }
    }

    public async Task WaitAsync(TimeSpan limit)
    {
        TaskCompletionSource over = new();
        TimeSpan time = _isWoken || _guard.HasMessages ? Chance.Milliseconds(0, 0.1) : Machine.TrueLength(limit);
        _tick = Scheduler.Add(time, new Step(this, (Action)over.SetResult, Runner.Thread) { IsLeaseStep = false });
        await over.Task;
        _isWoken = false;
    }

    public bool TakeSignal() => Interlocked.Exchange(ref _hasSignal, false);

    protected override async Task RunProgramAsync()
    {
        Use(
            MonitorOptions is null ? null : new QuorumMonitor(MonitorOptions),
            ElectionOptions is null ? null : new LeaderElection(ElectionName, ElectionOptions));
        Permission permission = Election is not null
            ? new LeaderPermission(Election, GivenGrace, Options.MaxStaleness)
            : new QuorumPermission(Monitor!, Options, GivenGrace);
        ExecMachine machine = new(permission, Options, new StartState(0), _guard, new StderrWriter());
        machine.Start();
        int? code = null;
        while (code is null)
        {
            await WaitAsync(ExecMachine.TickInterval);
            code = machine.Step();
        }

        Checker.ExecEnds(this, code.Value);
        base.Stop();
        if (permission is LeaderPermission leader)
        {
            leader.Withdraw();
            await Election!.DisposeAsync();
        }
        else
        {
            permission.Dispose();
        }
    }

    protected override void Stop()
    {
        base.Stop();
        _hasSignal = true;
        Wake();
    }

    protected override void OnExit() => _guard.OnExecGone();
}

// One run of exec's command, and what the checker notes of it.
internal sealed class CommandRun(ExecProcess exec, ulong token)
{
    public ExecProcess Exec => exec;

    public ulong Token => token;

    public Moment BeganAt { get; } = Scheduler.Now;

    // SIGTERM.
    public Moment? ToldAt { get; set; }

    // Whether it got SIGTERM because it had lost its permission.
    public bool IsLost { get; set; }

    // The connection to the candidates on which it was elected.
    public Session? Group { get; set; }

    // Null without --leader.
    public LeaderSource? Source { get; set; }

    public override string ToString() => $"the command of {exec}";
}
