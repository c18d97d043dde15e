namespace Quorum.Managed.Simulation.Tests;

internal enum Fault
{
    // The network.
    CutOff,
    Split,
    SendsNothing,
    ReceivesNothing,
    CutBetweenTwo,
    OneWayBetweenTwo,
    LostTokens,
    RepeatedToken,

    // corosync and its machine.
    DaemonStops,
    DaemonDies,
    DaemonStalls,
    DaemonStallsCutOff,
    DaemonIsSlow,
    PowerOff,
    MachineSleeps,
    ClockDrifts,
    ClockIsSet,

    // Administrators.
    Reload,
    StatisticsCleared,
    VotesChanged,
    ResourceMoved,
    Deployment,

    // Programs.
    Kill,
    Terminate,
    Suspend,
    SuspendInCall,
    ThreadStalls,
    Starve,
    Resign,
    StoreIsAhead,
}

// What each fault does, and its repair.
internal sealed class Faults(World world)
{
    // A clock is set by a random time, unless a scene asks for this much or more.
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    // Those that were applied. Repairs do not count.
    public int Count { get; private set; }

    // When the last repair is due.
    public Moment RepairedAt { get; private set; }

    private Cluster Cluster => world.Cluster;

    private NodeSet All => Cluster.Configuration.All;

    // time: how long it lasts. A fault that does not apply now, such as the stall of a daemon that is dead, is left
    // out.
    public void Apply(Fault fault, Node node, TimeSpan time)
    {
        UserProcess[] processes = [.. world.Processes.Where(process => process.Node == node)];
        UserProcess? leader = world.Checker.Leader?.Process;
        string? what = fault switch
        {
            <= Fault.RepeatedToken => OfNetwork(fault, node, time),
            <= Fault.ClockIsSet => OfNode(fault, node, processes, time),
            <= Fault.Deployment => OfAdministrator(fault, node),
            _ when processes.Length == 0 => null,
            _ => OfProcess(fault, leader?.Node == node ? leader : Chance.Of(processes), time),
        };
        if (what is not null)
        {
            Count++;
            world.Checker.NoteChange();
            Story.Tell($"FAULT: {what}");
        }
    }

    private string? OfNetwork(Fault fault, Node node, TimeSpan time)
    {
        NodeSet one = NodeSet.Of(node.Id);
        if (one == All)
        {
            return null;
        }

        NodeSet other = NodeSet.Of((int)Chance.Of((All - one).Ids).Value);
        NodeSet side = one + (All - other - new NodeSet(Chance.Below(1 << 10)));
        int tokens = Chance.Of(1, 1, 2, 3);
        switch (fault)
        {
            case Fault.CutOff:
                return Until(time, Cluster.Cut(one, All), $"{node} is cut off");
            case Fault.Split:
                return Until(time, Cluster.Cut(side, All - side), $"the nodes {side} are cut off from {All - side}");
            case Fault.SendsNothing:
                return Until(time, Cluster.Drop(one, All), $"all that {node} sends is lost");
            case Fault.ReceivesNothing:
                return Until(time, Cluster.Drop(All, one), $"{node} receives nothing");
            case Fault.CutBetweenTwo:
                return Until(time, Cluster.Cut(one, other), $"{node} and node {other} do not see each other");
            case Fault.OneWayBetweenTwo:
                return Until(time, Cluster.Drop(one, other), $"what {node} sends to node {other} is lost");
            case Fault.LostTokens:
                Cluster.TokensToLose = tokens;
                return $"the next {tokens} totem tokens are lost";
            default:
                Cluster.TokensToRepeat = 1;
                return "the next totem token arrives twice";
        }
    }

    private string? OfNode(Fault fault, Node node, UserProcess[] processes, TimeSpan time)
    {
        Daemon? daemon = node.Daemon is { Runs: true, IsListening: true } ? node.Daemon : null;
        switch (fault)
        {
            case Fault.DaemonStops when daemon is not null:
                daemon.ShutDown();
                time += TimeSpan.FromSeconds(0.25);
                return Until(time, () => Restart(daemon), $"corosync on {node} is shut down");
            case Fault.DaemonDies when daemon is not null:
                daemon.Kill();
                return Until(time, node.StartDaemon, $"corosync on {node} is killed");
            case Fault.DaemonStalls when daemon is not null:
                daemon.Stall(time);
                return Until(time, null, $"corosync on {node} stalls");
            case Fault.DaemonStallsCutOff when daemon is not null:
                daemon.Stall(time);
                Scheduler.After(Chance.UpTo(time), () => Apply(Fault.CutOff, node, time + node.Timing.Token));
                return Until(time, null, $"corosync on {node} stalls");
            case Fault.DaemonIsSlow when daemon is not null && daemon.SlowUntil < Scheduler.Now:
                daemon.SlowUntil = Scheduler.Now + time;
                Cluster.Disturb(time + TimeSpan.FromSeconds(0.7));
                return Until(time, null, $"corosync on {node} answers slowly");
            case Fault.PowerOff when node.IsOn:
                return Until(time + TimeSpan.FromSeconds(1), world.PowerOff(node), $"{node} is off");
            case Fault.MachineSleeps when daemon is not null && processes.All(static one => one.Interrupted == 0):
                node.Machine.Sleep(time);
                daemon.Stall(time, isSuspended: true);
                Array.ForEach(processes, process => process.Pause(time));
                return Until(time, null, $"{node} is suspended");
            case Fault.ClockDrifts:
                world.Checker.AreClocksRight = false;
                node.Machine.SetRate(1 + Chance.Of(-Setup.MostDrift, Setup.MostDrift));
                return $"the clocks of {node} run {(node.Machine.Rate > 1 ? "fast" : "slow")}";
            case Fault.ClockIsSet:
                TimeSpan by = time >= Hour ? time : Chance.Seconds(-1, 1) * Chance.Of(10, 3600, 1_000_000);
                world.Checker.AreClocksRight = false;
                node.Machine.MoveWallClock(by);
                return $"the wall clock of {node} is moved by {Story.Of(by)}";
            default:
                return null;
        }

        // A daemon that was stalled meanwhile has not ended yet.
        static void Restart(Daemon daemon)
        {
            if (daemon.Node.Daemon == daemon)
            {
                daemon.Kill();
            }

            daemon.Node.StartDaemon();
        }
    }

    private string? OfAdministrator(Fault fault, Node node)
    {
        Setup setup = world.Setup;
        switch (fault)
        {
            case Fault.Reload when node.Timing != setup.Reloaded:
                foreach (Node each in Cluster.Nodes)
                {
                    each.Timing = setup.Reloaded;
                    each.Daemon?.Reload();
                }

                Cluster.Disturb();
                return $"a reload sets the token timeout to {Story.Of(setup.Reloaded.Token)}";
            case Fault.StatisticsCleared when node.Daemon is { Runs: true } daemon:
                daemon.Totem.Counters = new Counters();
                Cluster.Disturb();
                return $"the statistics of {node} are cleared";
            case Fault.VotesChanged when node.Daemon is { IsSteady: true, Votes.IsQuorate: false } daemon
                && setup.PacemakerStart is null && setup.Configuration.Option != VoteOption.Device:
                foreach (Daemon mate in daemon.RingMates.Where(static mate => mate.IsSteady))
                {
                    mate.Votes.ExpectPresentVotes();
                }

                Cluster.Disturb();
                return $"an administrator makes {daemon.Totem.Ring} quorate";
            case Fault.ResourceMoved when setup.PacemakerStart is not null:
                world.Pacemaker.Move();
                Cluster.Disturb();
                return "an administrator moves the resource";
            case Fault.Deployment:
                world.Processes.ForEach(static process => process.Terminate());
                return "all processes get SIGTERM";
            default:
                return null;
        }
    }

    private string? OfProcess(Fault fault, UserProcess process, TimeSpan time)
    {
        switch (fault)
        {
            case Fault.Kill:
                process.Kill();
                return $"{process} is killed";
            case Fault.Terminate:
                process.Terminate();
                return $"{process} gets SIGTERM";
            case Fault.Suspend:
                if (Scheduler.Depth > 0 || Chance.OneIn(3))
                {
                    process.Pause(time);
                }
                else
                {
                    process.PauseSoon(time);
                }

                return $"{process} is suspended for {Story.Of(time)}";
            case Fault.SuspendInCall:
                process.PauseInCall(time);
                return $"{process} is suspended in the next call of its work, for {Story.Of(time)}";
            case Fault.ThreadStalls when process.Election is not null:
                TimeSpan cut = time * Chance.Between(0.2, 0.55);
                process.PauseSoon(time, sparesLease: true, () => Apply(Fault.CutOff, process.Node, cut));
                return $"a thread of {process} stands still with a lock for {Story.Of(time)}";
            case Fault.Starve:
                process.Starve(time);
                return $"the thread pool of {process} is starved for {Story.Of(time)}";
            case Fault.Resign when process.Election is not null:
                process.Post(process.Resign);
                return $"{process} is to resign";
            case Fault.StoreIsAhead when process.Election is not null:
                world.Checker.AreClocksRight = false;
                world.Store(world.HighestStoredToken + Chance.Of(1UL, 5000UL, 1_000_000UL, 1UL << 50));
                return "the store has seen a higher token";
            default:
                return null;
        }
    }

    private string Until(TimeSpan time, Action? repair, string what)
    {
        Cluster.Disturb();
        RepairedAt = Moment.Later(RepairedAt, Scheduler.Now + time);
        Scheduler.After(time, () =>
        {
            Story.Tell($"over: {what}");
            repair?.Invoke();
            Cluster.Disturb();
        });
        return $"{what}, for {Story.Of(time)}";
    }
}
