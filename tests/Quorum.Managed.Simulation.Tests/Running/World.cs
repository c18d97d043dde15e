namespace Quorum.Managed.Simulation.Tests;

// The outcome of one seed. Violation is null if all promises were kept. Reached: see Planted.
internal sealed record Outcome(
    int Seed, Tally Tally, ulong Hash, string? Violation, string? Story = null, string Reached = "");

// Everything of one run: the cluster, the programs with their service manager, the store that leaders write to, and
// the checker.
internal sealed class World
{
    private static readonly TimeSpan LongestRun = TimeSpan.FromMinutes(15);

    private int _lastNumber;
    private bool _isStopping;

    private World()
    {
        Story.Tell(Setup.ToString());
        Cluster = new Cluster(Setup.Configuration, Setup.FileOf);
        Cluster.LosesMessages = Chance.OneIn(4);
        if (Setup.HasElection && Chance.OneIn(3))
        {
            Node node = Chance.Of(Cluster.Nodes);
            node.Machine.FileTrouble = Chance.OneIn(5) ? FileTrouble.Damaged : Chance.Of(Enum.GetValues<FileTrouble>());
            Story.Tell($"the file of tokens on {node}: {node.Machine.FileTrouble}");
        }

        Checker = new Checker(this);
        Pacemaker = new Pacemaker(this);
        Administrator = new Administrator(this);
        Cluster.Happened += AuditAtNewRing;
        if (Setup.PacemakerStart is { } start)
        {
            Scheduler.After(start, Pacemaker.Run);
        }
    }

    public Setup Setup { get; } = new();

    public Cluster Cluster { get; }

    public Checker Checker { get; }

    public Pacemaker Pacemaker { get; }

    public Administrator Administrator { get; }

    // Those that live.
    public List<UserProcess> Processes { get; } = [];

    // Whether work shows its habits. Otherwise it only heeds its token.
    public bool HasWhims { get; set; }

    // Whether the bursts of faults have begun. Before that, the checker has closer limits for times and costs.
    public bool HasHadBursts { get; set; }

    // Whether all work that is told to stop outlives its grace.
    public bool WorkHangs { get; set; }

    // Whether all work of leaders returns at its next step.
    public bool WorkIsDone { get; set; }

    // A process that starts on this node gets the shortest lease duration.
    public Node? ShortDurationOn { get; set; }

    // Whether any work runs that has not been told to stop.
    public bool IsWorking => Processes.Exists(static process => process.IsWorking);

    public ulong HighestStoredToken { get; private set; }

    public static void Begin(int seed)
    {
        Scheduler.Reset();
        Chance.Begin(seed);
        Machine.Drift = default;
        Story.Begin();
        Verdict.Begin();
    }

    public static Outcome Run(int seed)
    {
        Begin(seed);
        long timers = Runtime.RealTimers;
        World world = new();
        Faults faults = new(world);
        Task plot = new Plot(world, faults).RunAsync();
        Verdict.Watch(plot);
        world.Checker.Watch();
        while (!plot.IsCompleted && !Verdict.HasEnded)
        {
            try
            {
                Scheduler.RunUntil(Scheduler.Now + TimeSpan.FromSeconds(0.2));
            }
            catch (Exception e)
            {
                Scheduler.Reset();
                Verdict.Violate($"an exception is not handled: {e}");
            }

            if (Runtime.RealTimers > timers)
            {
                Verdict.Violate("the library has set a real timer: give the wait a TimeProvider");
            }

            if (Scheduler.Now - default(Moment) > LongestRun + (world.Setup.Longest.Token * 100))
            {
                Verdict.Violate("the cluster never comes to rest");
            }
        }

        Tally tally = faults.Tally with { EarlyEnds = Verdict.HasEndedEarly ? 1 : 0 };
        tally = tally with { NewLists = Math.Sign(world.Administrator.Changes) };
        return new Outcome(seed, tally, Scheduler.Hash, Verdict.Violation);
    }

    // A write with this fencing token. Returns whether the store takes it.
    public bool Store(ulong token) => token == (HighestStoredToken = Math.Max(HighestStoredToken, token));

    // One program on each node, and sometimes a second one. Two processes race for the key of Pacemaker.
    public void StartPrograms()
    {
        Node[] nodes =
            Setup.PacemakerStart is not null && Cluster.Nodes.Length <= 3 && Chance.OneIn(3)
                ? [.. Cluster.Nodes, .. Cluster.Nodes]
            : Chance.OneIn(4) ? [.. Cluster.Nodes, Chance.Of(Cluster.Nodes)]
            : Cluster.Nodes;
        Array.ForEach(nodes, node => StartLater(node, Chance.Seconds(0, 0.3)));
    }

    // One program of this node asks corosync once.
    public void Ask(Node node) => Processes.OfType<PlainProcess>().FirstOrDefault(one => one.Node == node)?.Ask();

    public void StopPrograms()
    {
        Story.Tell("all processes get SIGTERM, and are not started again");
        _isStopping = true;
        Checker.NoteChange();
        Processes.ForEach(static process => process.Terminate());
    }

    public void Ended(UserProcess process)
    {
        Processes.Remove(process);
        StartLater(process.Node, Chance.Seconds(0.01, Chance.Of(0.1, 2)));
    }

    // Returns what switches it on again.
    public Action PowerOff(Node node)
    {
        if (!node.IsOn)
        {
            return static () => { };
        }

        node.IsOn = false;
        Processes.FindAll(process => process.Node == node).ForEach(static process => process.Kill());
        node.Daemon?.Kill();
        Checker.PoweredOff(node.Machine);
        Cluster.Disturb();
        return () =>
        {
            node.IsOn = !node.IsRetired;
            node.Machine.Boot();
            node.StartDaemon();
        };
    }

    // A new machine, with its program.
    public void SwitchOn(Node node)
    {
        Story.Tell($"a new machine starts as {node}");
        Cluster.Nodes = [.. Cluster.Nodes.Append(node).OrderBy(static one => one.Id)];
        node.StartDaemon();
        Cluster.Disturb();
        StartLater(node, Chance.Seconds(0, 1));
    }

    // It never comes back.
    public void Retire(Node node)
    {
        Story.Tell($"{node} is switched off for good");
        node.IsRetired = true;
        PowerOff(node);
        foreach (Ring ring in Cluster.Rings.Where(ring => ring.Members.Has(node.Id)))
        {
            ring.Retired += NodeSet.Of(node.Id);
        }

        Cluster.Nodes = [.. Cluster.Nodes.Where(one => one != node)];
    }

    // The time between a new ring and its notification is too short for the regular audits.
    private void AuditAtNewRing(Occasion occasion, Node node)
    {
        if (occasion == Occasion.RingEntered)
        {
            Processes.FindAll(process => process.Node == node)
                .ForEach(process => process.Post(() => Checker.Audit(process), Runner.Thread));
            if (Chance.OneIn(Setup.Configuration.Option is VoteOption.Device or VoteOption.NoProvider ? 1 : 8))
            {
                Ask(node);
            }
        }
    }

    private void StartLater(Node node, TimeSpan time)
    {
        Checker.NoteChange(time);
        Scheduler.After(time, () =>
        {
            if (node.IsRetired)
            {
                return;
            }

            if (!node.IsOn || node.Machine.IsAsleep)
            {
                StartLater(node, TimeSpan.FromSeconds(0.3));
            }
            else if (!_isStopping)
            {
                UserProcess process = Setup.HasExec ? new ExecProcess(this, node, ++_lastNumber)
                    : Setup.HasHosts && !Chance.OneIn(3) ? new HostedProcess(this, node, ++_lastNumber)
                    : new PlainProcess(this, node, ++_lastNumber);
                Story.Tell($"{process} starts{(process is HostedProcess ? " in a host" : "")}"
                    + (process.MonitorOptions is { } monitor ? $", with a monitor that is {monitor.Assurance}" : "")
                    + (process.MonitorOptions?.RecoverySettleTime is null ? "" : " and has a RecoverySettleTime")
                    + (process.LeaseDuration.Ticks > 0 ? $", lease duration {Story.Of(process.LeaseDuration)}" : ""));
                Processes.Add(process);
                process.Start();
            }
        });
    }
}
