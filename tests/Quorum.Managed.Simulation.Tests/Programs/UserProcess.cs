using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// A program that uses the library: a monitor, an election or both, and the work that runs under them. Its service
// manager starts it again when it has ended.
internal abstract class UserProcess : SimulatedProcess
{
    public const string ElectionName = "billing";

    public static readonly string Candidates = ElectionGroups.Candidates(ElectionName);
    public static readonly string Board = ElectionGroups.Board(ElectionName);

    private static readonly TimeSpan AuditInterval = TimeSpan.FromMilliseconds(130);

    private int _lastDescriptor;

    protected UserProcess(World world, Node node, int number)
        : base(number, node.Machine)
    {
        (World, Node) = (world, node);
        MonitorClient = new Client(this, "monitor");
        ElectionClient = new Client(this, "election") { IsElection = true };
        QuestionClient = new Client(this, "question");
        SecondClient = new Client(this, "second");
        ExitPath = new ExitPath(this);
        TokenInFile = world.Checker.TokenInFile(node.Machine);
        Setup setup = world.Setup;
        bool hasRareOptions = !setup.HasHosts && !setup.HasExec && Chance.OneIn(3);
        ReadsState = !setup.HasExec && Chance.OneIn(3);
        IsBlind = !ReadsState && Chance.OneIn(2);
        MonitorOptions = setup.Assurances.Length == 0 || (setup.HasElection && Chance.OneIn(3)) ? null : new()
        {
            Assurance = Chance.Of(setup.Assurances),
            MaxStaleness = TimeSpan.FromSeconds(Chance.Of(2, 2, 2, 1)),
            Connection = new()
            {
                SharedMemoryDirectory = MonitorClient.Directory,
                Model = hasRareOptions && Chance.OneIn(2) ? QuorumModel.V0 : QuorumModel.V1,
            },
            IncludeVotes = hasRareOptions && Chance.OneIn(2) && setup.Configuration.Option != VoteOption.NoProvider,
            IncludeNames = hasRareOptions && Chance.OneIn(2),
            UnobservedError = error => Checker.Unobserved(this, error),
        };
        if (setup.HasSettleTimes && MonitorOptions?.Assurance == QuorumAssurance.Live
            && MonitorOptions.MaxStaleness < setup.Configuration.Timing.Token * 1.6)
        {
            // A shorter one would allow an outdated yes, as would a MaxStaleness of twice the token timeout.
            TimeSpan settle = setup.Longest.Exclusion + TimeSpan.FromSeconds(1);
            MonitorOptions = MonitorOptions with { RecoverySettleTime = settle };
        }

        ElectionOptions = !setup.HasElection ? null : new()
        {
            Source = setup.Sources.Length == 0 ? LeaderSource.Automatic : Chance.Of(setup.Sources),
            Connection = new() { SharedMemoryDirectory = ElectionClient.Directory },
            LeaseDuration = world.ShortDurationOn == node ? Setup.NoDuration : Chance.Of(setup.Durations),
            Value = $"process {number}",
            UnobservedError = error => Checker.Unobserved(this, error),
        };
    }

    public World World { get; }

    public Moment StartedAt { get; } = Scheduler.Now;

    public Node Node { get; }

    public QuorumMonitorOptions? MonitorOptions { get; }

    public LeaderElectionOptions? ElectionOptions { get; }

    public TimeSpan LeaseDuration =>
        ElectionOptions is null || FollowsPacemaker ? TimeSpan.Zero : Setup.EffectOf(ElectionOptions.LeaseDuration);

    public bool AlwaysElects => ElectionOptions is { Source: LeaderSource.Election };

    public bool FollowsPacemaker => ElectionOptions is { Source: LeaderSource.Pacemaker };

    // Null before the program has made them.
    public QuorumMonitor? Monitor { get; private set; }

    public LeaderElection? Election { get; private set; }

    public Client MonitorClient { get; }

    public Client ElectionClient { get; }

    public Client QuestionClient { get; }

    public Client SecondClient { get; }

    public ExitPath ExitPath { get; }

    // Whether one of its background services has failed.
    public bool HasFailed { get; protected set; }

    // Whether one of them has failed for lack of a Source.
    public bool IsRefused { get; protected set; }

    public List<Session> Sessions { get; } = [];

    // Its last connection for each purpose, and those that the daemon has ended and that have no successor yet.
    public Dictionary<Purpose, Session> Kept { get; } = [];

    // Since then its election has shown another error than the one that it reported last.
    public Moment? ErrorDiffersSince { get; set; }

    public Dictionary<Purpose, Session> Broken { get; } = [];

    // What the library's metrics have counted, and what they should count.
    public Counts Measured { get; } = new();

    public Counts Happened { get; } = new();

    public List<Job> Jobs { get; } = [];

    // The token of the second election's work, while that runs.
    public CancellationToken SecondWork { get; set; }

    public virtual bool IsWorking => Jobs.Exists(static job => job.Running is { ToldAt: null });

    // Whether other code than the work reads the state, as a health check does. Reading has effects, which can hide
    // that a timer of the library is missing.
    public bool ReadsState { get; }

    // Whether its work only heeds its token, and never reads the state or the time that is left.
    public bool IsBlind { get; }

    public virtual bool HasStarted => Jobs.Count > 0;

    public virtual bool LacksWork => Jobs.Exists(static job => !job.Leads && job.Running is not { ToldAt: null });

    // A monitor with its lease and its followers, and an election with its lease, its two groups and Pacemaker's key.
    // The connections of a term under Pacemaker can still be open when the next attempt makes its own.
    public int MostConnections => (MonitorOptions is null ? 0 : 6) + (ElectionOptions is null ? 0 : 10)
        + (World.Setup.HasTwoElections ? 8 : 0) + (this is PlainProcess ? 10 : 0);

    // Errors of its callbacks and handlers that UnobservedError has yet to get.
    public List<WorkException> Thrown { get; } = [];

    // How often it has heard that the file of tokens cannot be used.
    public int FileErrors { get; set; }

    // Since when requests of Questions have been open.
    public Moment? AskingSince { get; set; }

    // The same for a call of GetLeadersAsync.
    public Moment? ListingSince { get; set; }

    // When one of its monitors last connected to quorum, or joined the group of its lease.
    public Moment ConnectedAt { get; set; }

    // When the checker last found that its daemon had not settled.
    public Moment UnsettledAt { get; set; }

    // The last error of its election. The checker cannot read Error, because that has effects.
    public Exception? Error { get; private set; }

    // What a program that reads the state has last got from Error, which also has the errors of the board. An
    // ordinary reason to wait does not count.
    public Exception? ReadError { get; set; }

    // What WatchAsync has given last; null if it does not watch.
    public QuorumSnapshot? Watched { get; set; }

    // What the two events Changed have raised last.
    public QuorumSnapshot? Raised { get; set; }

    public LeaderInfo? RaisedLeader { get; private set; }

    public Moment LeaderChangedAt { get; private set; } = Scheduler.Now;

    // When the first call of DisposeAsync returned its task.
    public Moment? DisposedAt { get; protected set; }

    // The loss of quorum that lasted when that call began.
    public (Moment At, string Why)? LossBeforeDisposal { get; set; }

    // Whether SIGTERM was sent to it.
    public bool IsTerminated { get; private set; }

    // Since when it is to end.
    public Moment? StoppingSince { get; private set; }

    // When it last resigned, or reported a refused token.
    public Moment? ResignedAt { get; private set; }

    // Its next token must be higher than one that the store has named, and than those of its machine before its start.
    public ulong TokenFloor { get; private set; }

    public ulong TokenInFile { get; }

    public Client ClientAt(string directory) =>
        directory == MonitorClient.Directory ? MonitorClient
        : directory == ElectionClient.Directory ? ElectionClient
        : directory == SecondClient.Directory ? SecondClient
        : QuestionClient;

    // For code of the program that the library calls, and whose error no call can return. A host logs such errors.
    public WorkException CreateError()
    {
        WorkException error = new() { IsReported = this is HostedProcess };
        Thrown.Add(error);
        return error;
    }

    // Whether its threads have run and its daemon has answered at once, in a seed whose bursts have not begun.
    public bool IsUndisturbedSince(Moment time) =>
        !World.HasHadBursts && WellSince < time
        && Node.Daemon is { IsSteady: true } daemon && daemon.ServesSince < time && daemon.TroubledUntil < time;

    public int TakeDescriptor() => ++_lastDescriptor;

    public void Start() => Post(() =>
    {
        Verdict.Watch(RunAsync());
        Audit();
    });

    // A program that reads the state does so at this time too.
    public void LookAt(Moment time) => Post(() => World.Checker.Audit(this), Runner.Thread, time - Scheduler.Now);

    // SIGTERM.
    public void Terminate()
    {
        IsTerminated = true;
        Post(Stop);
    }

    // SIGKILL. Its work may just have begun a write.
    public void Kill()
    {
        if (AwakeSince < Scheduler.Now && !IsDead)
        {
            Action lastLook = () =>
            {
                Scheduler.IsAtomic = true;
                Jobs.ForEach(static job => job.Look());
            };
            Scheduler.Run(new Step(this, lastLook, Runner.Thread));
        }

        Exit();
    }

    public void Exit(int code)
    {
        Checker.Exits(this, code);
        Exit();
    }

    public void Resign()
    {
        ResignedAt = Scheduler.Now;
        World.Checker.Resigns(this);
        if (Election is not null)
        {
            Verdict.Watch(ResignAsync(Election));
        }
    }

    public void ReportRefusal(Leadership term, ulong highest)
    {
        Story.Tell($"the store refuses the token of {this}");
        ResignedAt = Scheduler.Now;
        World.Checker.Resigns(this);
        Jobs.ForEach(static job => job.Running?.RefusedAt ??= job.Leads ? Scheduler.Now : null);
        term.TokenRefused(highest);
        TokenFloor = Math.Max(TokenFloor, highest);
    }

    public override string ToString() => $"process {Number} on {Node}";

    // Main.
    protected abstract Task RunProgramAsync();

    protected virtual void Stop() => StoppingSince ??= Scheduler.Now;

    protected virtual void OnExit()
    {
    }

    protected void Use(QuorumMonitor? monitor, LeaderElection? election)
    {
        (Monitor, Election) = (monitor, election);
        if (this is PlainProcess && Chance.OneIn(16))
        {
            // They come first, and must not keep the other handlers from running.
            monitor?.Changed += (_, _) => throw CreateError();
            election?.Changed += (_, _) => throw CreateError();
        }

        monitor?.Changed += (_, snapshot) => World.Checker.Raised(this, snapshot);
        election?.Changed += (_, leader) =>
        {
            Checker.LeaderRaised(this, leader);
            (RaisedLeader, LeaderChangedAt) = (leader, Scheduler.Now);
        };
        election?.Status.FailureChanged += error =>
        {
            Checker.RunsUserCode();
            Checker.ErrorChanged(this, error);
            (Error, ErrorDiffersSince) = (error, null);
        };
    }

    private async Task ResignAsync(LeaderElection election)
    {
        Stint?[] running = [.. Jobs.Where(static job => job.Leads).Select(static job => job.Running)];
        bool isByWork = PeriodWork.Current is not null;
        Task resigning = election.ResignAsync();
        Checker.Require(!isByWork || resigning.IsCompleted, $"the work of {this} resigns, and waits for its own end");
        await resigning;
        Checker.Resigned(this, isByWork, running);
    }

    private async Task RunAsync()
    {
        await RunProgramAsync();
        ExitPath.MainReturns();
    }

    private void Exit()
    {
        if (!IsDead)
        {
            Story.Tell($"{this} has ended");
            IsDead = true;
            Sessions.ForEach(static session => session.Abandon());
            OnExit();
            World.Ended(this);
        }
    }

    // On a thread of its own, so that it also sees what happens while the pool is starved.
    private void Audit()
    {
        World.Checker.Audit(this);
        Post(Audit, Runner.Thread, AuditInterval);
    }
}
