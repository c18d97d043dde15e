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
    DoubledPackets,
    PacketsWait,

    // corosync and its machine.
    DaemonStops,
    DaemonDies,
    DaemonStalls,
    DaemonStallsCutOff,
    DaemonIsSlow,
    ServiceIsSlow,
    ServiceHangs,
    ServiceRefuses,
    ServiceDenies,
    ServiceFails,
    PowerOff,
    MachineSleeps,
    ClockDrifts,
    ClockIsSet,

    // Administrators.
    Reload,
    StatisticsCleared,
    VotesChanged,
    NodeRenamed,
    NodeAdded,
    NodeRemoved,
    NodeReplaced,
    StrangerSpeaks,
    ResourceMoved,
    PacemakerRestarts,
    KeyIsUnreadable,
    Deployment,

    // Programs.
    ConnectionHangs,
    ConnectionBreaks,
    Kill,
    Terminate,
    Suspend,
    SuspendInCall,
    SuspendBeforeTask,
    ThreadStalls,
    Starve,
    HoldUp,
    Resign,
    CallIsCancelled,
    StoreIsAhead,
}

// What each fault does, and its repair.
internal sealed class Faults(World world)
{
    // A clock is set by a random time, unless a scene asks for this much or more.
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public Tally Tally { get; private set; }

    // When the last repair is due.
    public Moment RepairedAt { get; private set; }

    private Cluster Cluster => world.Cluster;

    private Network Network => Cluster.Network;

    // With the nodes that are still to be added, so that they do not bridge a cut.
    private static NodeSet Any => NodeSet.UpTo(9);

    private NodeSet All => NodeSet.Of(Cluster.Nodes.Select(static node => node.Id));

    // time: how long it lasts. A fault that does not apply now, such as the stall of a daemon that is dead, is left
    // out.
    public void Apply(Fault fault, Node node, TimeSpan time)
    {
        UserProcess[] processes = [.. world.Processes.Where(process => process.Node == node)];
        UserProcess? leader = world.Checker.Leader;
        Strike strike = new(this);
        string? what = fault switch
        {
            _ when node.IsRetired => null,
            <= Fault.PacketsWait => OfNetwork(fault, node, time, strike.Defer()),
            <= Fault.ClockIsSet => OfNode(fault, node, processes, time, strike),
            Fault.PacemakerRestarts or Fault.KeyIsUnreadable => OfPacemaker(fault, time),
            >= Fault.NodeAdded and <= Fault.NodeReplaced => OfNodeList(fault, node, time),
            <= Fault.Deployment => OfAdministrator(fault, node),
            _ when processes.Length == 0 => null,
            _ => OfProcess(fault, leader?.Node == node ? leader : Chance.Of(processes), time, strike),
        };
        if (what is not null)
        {
            Note(what, strike);
        }
    }

    public void Split(NodeSet side, TimeSpan time)
    {
        Strike strike = new(this);
        Note(Split(side, time, strike.Defer()), strike);
    }

    // All processes of the node, between two steps.
    public void Pause(Node node, TimeSpan time)
    {
        Strike strike = new(this);
        Action struck = strike.Defer();
        world.Processes.FindAll(process => process.Node == node).ForEach(process => process.Pause(time, struck));
        Note($"the processes of {node} are suspended for {Story.Of(time)}", strike);
    }

    public void HoldMessages(CpgSession? session, TimeSpan time)
    {
        Strike strike = new(this);
        if (session is { HasEnded: false })
        {
            Trouble trouble = new(Symptom.Fails, null, session, strike.Defer());
            Note(Begin(trouble, session.Daemon, time, $"the {session} can send nothing"), strike);
        }
    }

    public void TroubleCmap(Node node, Symptom how, TimeSpan time)
    {
        Strike strike = new(this);
        if (node.Daemon is { } daemon)
        {
            Trouble trouble = new(how, Service.Cmap, null, strike.Defer());
            Note(Begin(trouble, daemon, time, $"the service Cmap on {node} {how}"), strike);
        }
    }

    // A process that is told to follow Pacemaker leads, although the others elect.
    public void LeadForPacemaker(Node node, TimeSpan time)
    {
        if (node.Daemon is { } daemon)
        {
            GroupMember leader = new(Pacemaker.Key, node.Id, Strangers.Noise);
            daemon.Groups.Join(leader);
            Cluster.Disturb(time + TimeSpan.FromSeconds(1.2));
            Action leave = () => daemon.Groups.Leave(leader, Protocol.CpgReason.Leave);
            Note(Until(time, leave, $"a stranger leads for Pacemaker on {node}"), new Strike(this));
        }
    }

    public void ForgeKey(Node node, TimeSpan time)
    {
        if (world.Pacemaker.TryForge(node) is { } delete)
        {
            Cluster.Disturb(time);
            Note(Until(time, delete, $"the key is forged on {node}"), new Strike(this));
        }
    }

    public void Hang(Session? session, TimeSpan time)
    {
        Strike strike = new(this);
        if (session is not null)
        {
            Note(Hang(session, time, strike.Defer()), strike);
        }
    }

    public void Break(Session session) => Note(End(session), new Strike(this));

    // service: null for all.
    public void Refuse(Node node, Service? service, Symptom how, TimeSpan time)
    {
        Strike strike = new(this);
        if (node.Daemon is { } daemon)
        {
            Trouble trouble = new(how, service, null, strike.Defer());
            daemon.Sessions.FindAll(one => trouble.Affects(one.Service, one) && !one.IsPresence).ForEach(Break);
            string what = service is null ? "corosync" : $"the service {service}";
            Note(Begin(trouble, daemon, time, $"{what} on {node} {how}"), strike);
        }
    }

    // A stranger joins the group of a lease, sends a message that is too long for its member, and leaves.
    public void Jam(CpgSession session)
    {
        (Daemon daemon, TimeSpan noticed) = (session.Daemon, world.Setup.Longest.Consensus);
        GroupMember stranger = new(session.Group!, daemon.Node.Id, Strangers.Noise);
        daemon.Groups.Join(stranger);
        daemon.Totem.Send(other => session.IsJammed |= other == daemon);
        daemon.Groups.Leave(stranger, Protocol.CpgReason.Leave);
        daemon.TroubledUntil = Moment.Later(daemon.TroubledUntil, Scheduler.Now + noticed);
        Cluster.Disturb(noticed);
        Note($"a stranger jams the {session}", new Strike(this));
    }

    private string End(Session session)
    {
        session.End();
        session.Daemon.TroubledUntil = Moment.Later(session.Daemon.TroubledUntil, Scheduler.Now);
        Cluster.Disturb();
        return $"the {session} breaks";
    }

    private string Hang(Session session, TimeSpan time, Action struck) =>
        Begin(new Trouble(Symptom.Hangs, null, session, struck), session.Daemon, time, $"the {session} hangs");

    private Tally TallyOfOne() => new(1, world.IsWorking ? 1 : 0, world.Checker.IsNearLeaseEnd ? 1 : 0, 0);

    private void Note(string what, Strike strike)
    {
        world.Checker.NoteChange();
        Story.Tell($"FAULT: {what}");
        if (!strike.IsDeferred)
        {
            strike.Count();
        }
    }

    private string Split(NodeSet side, TimeSpan time, Action struck) =>
        Until(time, Network.Cut(side, Any - side, struck), $"the nodes {side} are cut off from {All - side}");

    private string? OfNetwork(Fault fault, Node node, TimeSpan time, Action struck)
    {
        NodeSet one = NodeSet.Of(node.Id);
        if (one == All)
        {
            return null;
        }

        NodeSet other = NodeSet.Of((int)Chance.Of((All - one).Ids).Value);
        NodeSet next = Chance.OneIn(3) ? All - one : NodeSet.Of(All.After(node.Id));
        int tokens = Chance.Of(1, 1, 2, 3);
        switch (fault)
        {
            case Fault.CutOff:
                return Until(time, Network.Cut(one, Any, struck), $"{node} is cut off");
            case Fault.Split:
                return Split(one + (All - other - new NodeSet(Chance.Below(1 << 10))), time, struck);
            case Fault.SendsNothing:
                return Until(time, Network.Break(LinkEffect.Drops, one, Any, struck), $"all that {node} sends is lost");
            case Fault.ReceivesNothing:
                return Until(time, Network.Break(LinkEffect.Drops, Any, one, struck), $"{node} receives nothing");
            case Fault.CutBetweenTwo:
                return Until(time, Network.Cut(one, other, struck), $"{node} and node {other} do not see each other");
            case Fault.OneWayBetweenTwo:
                return Break(LinkEffect.Drops, other, "is lost");
            case Fault.LostTokens:
                Network.LoseTokens(tokens, struck);
                return $"the next {tokens} totem tokens are lost";
            case Fault.DoubledPackets:
                return Break(LinkEffect.Doubles, next, "arrives twice");
            default:
                Cluster.Disturb(time);
                return Break(LinkEffect.Holds, next, "waits");
        }

        string Break(LinkEffect effect, NodeSet receivers, string how) =>
            Until(time, Network.Break(effect, one, receivers, struck), $"what {node} sends to {receivers} {how}");
    }

    private string? OfNode(Fault fault, Node node, UserProcess[] processes, TimeSpan time, Strike strike)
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
            case Fault.DaemonIsSlow when daemon is not null:
                Trouble slow = new(Symptom.IsSlow, null, null, strike.Defer());
                return Begin(slow, daemon, time, $"corosync on {node} answers slowly");
            case >= Fault.ServiceIsSlow and <= Fault.ServiceFails when daemon is not null:
                Symptom symptom = Symptom.IsSlow + (fault - Fault.ServiceIsSlow);
                Service service =
                    Chance.Of(Service.Cmap, Service.Cmap, Service.Cpg, Chance.Of(Enum.GetValues<Service>()));
                Trouble trouble = new(symptom, service, null, strike.Defer());
                if (symptom == Symptom.Refuses && Chance.OneIn(2))
                {
                    List<Session> ended = daemon.Sessions.FindAll(one => one.Service == service && !one.IsPresence);
                    foreach (Session session in ended)
                    {
                        strike.Count();
                        session.End();
                    }
                }

                return Begin(trouble, daemon, time, $"the service {service} on {node} {symptom}");
            case Fault.PowerOff when node.IsOn:
                return Until(time + TimeSpan.FromSeconds(1), world.PowerOff(node), $"{node} is off");
            case Fault.MachineSleeps when daemon is not null && processes.All(static one => one.Interrupted == 0):
                node.Machine.Sleep(time);
                daemon.Stall(time, isSuspended: true);
                Array.ForEach(processes, process => process.Pause(time));
                return Until(time, null, $"{node} is suspended");
            case Fault.ClockDrifts when processes.Length > 0 && node.Machine.Rate == 1:
                return Drift(node, time * 5);
            case Fault.ClockIsSet when node.IsOn:
                TimeSpan by = time.Duration() >= Hour ? time : Chance.Seconds(-1, 1) * Chance.Of(10, 3600, 1_000_000);
                node.Machine.MoveWallClock(by);
                Array.ForEach(processes, static process => process.MonitorClient.NoteClockSet());
                Cluster.AreTokensOfClock = false;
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

    // Nothing waits for its end, because all must work meanwhile.
    private string Drift(Node node, TimeSpan time)
    {
        (bool isFast, double drift) = (Chance.OneIn(2), world.Setup.MostDrift);
        node.Machine.SetRate(isFast ? 1 + drift : 1 - drift);
        Scheduler.After(time, () => node.Machine.SetRate(1));
        Moment forgotten = Scheduler.Now + time + world.Setup.LongestWait;
        Machine.Drift = (drift, Moment.Later(Machine.Drift.MattersUntil, forgotten));
        return $"the clocks of {node} run {(isFast ? "fast" : "slow")}, for {Story.Of(time)}";
    }

    private string? OfAdministrator(Fault fault, Node node)
    {
        Setup setup = world.Setup;
        switch (fault)
        {
            case Fault.Reload when !setup.ChangesNodeList && Cluster.Configuration.Timing != setup.Reloaded:
                Cluster.Configuration = Cluster.Configuration with { Timing = setup.Reloaded };
                foreach (Node each in Cluster.Nodes)
                {
                    each.File = Cluster.Configuration;
                    each.Daemon?.Reload();
                }

                Cluster.Disturb();
                return $"a reload sets the token timeout to {Story.Of(setup.Reloaded.Token)}";
            case Fault.StatisticsCleared when node.Daemon is { Runs: true } daemon:
                bool all = Chance.OneIn(4);
                daemon.ClearStatistics(all);
                Array.ForEach(
                    [.. world.Processes.Where(process => process.Node == node)],
                    static process => process.MonitorClient.NoteStatisticsCleared());

                // Only a monitor that doubts its daemon may lose time by it.
                if (daemon.HasStalled || node.Machine.Suspended > TimeSpan.Zero)
                {
                    Cluster.Disturb();
                }

                return $"{(all ? "all" : "the totem")} statistics of {node} are cleared";
            case Fault.VotesChanged when node.Daemon is { IsSteady: true, Votes.IsQuorate: false } daemon
                && setup.PacemakerStart is null && setup.Configuration.Option != VoteOption.Device:
                foreach (Daemon mate in daemon.RingMates.Where(static mate => mate.IsSteady))
                {
                    mate.Votes.ExpectPresentVotes();
                }

                Cluster.Disturb();
                return $"an administrator makes {daemon.Totem.Ring} quorate";
            case Fault.NodeRenamed when !setup.HasElection
                && world.Processes.Exists(static process => process.MonitorOptions is { IncludeNames: true }):
                Cluster.FirstName += "a";
                Array.ForEach([.. Cluster.Daemons], static daemon => daemon.Rename());
                return "the first node gets another name";
            case Fault.StrangerSpeaks when node.Daemon is { IsSteady: true } daemon
                && daemon.Groups.All.Where(static one => one.Group.StartsWith("quorum_", StringComparison.Ordinal))
                    .ToArray() is [_, ..] members:
                return Strangers.Speak(daemon, Chance.Of(members).Group, setup.LongestDuration);
            case Fault.ResourceMoved when world.Pacemaker.TryMove():
                Cluster.Disturb();
                return "an administrator moves the resource";
            case Fault.Deployment when world.Processes.Exists(static process => !process.IsTerminated):
                world.Processes.ForEach(static process => process.Terminate());
                return "all processes get SIGTERM";
            default:
                return null;
        }
    }

    // time: how long the administrator takes for each step.
    private string? OfNodeList(Fault fault, Node node, TimeSpan time)
    {
        Administrator administrator = world.Administrator;
        if (!world.Setup.ChangesNodeList || administrator.IsBusy)
        {
            return null;
        }

        NodeSet some = All & new NodeSet(Chance.Below(1 << 10));
        NodeSet one = NodeSet.Of(Chance.Of(Cluster.Nodes).Id);
        NodeSet off = NodeSet.Of(Cluster.Nodes.Where(static each => !each.IsOn).Select(static each => each.Id));
        Slip slip = new(
            time * Chance.Of(1, 1, 3),
            Refusing: Chance.Of(default, default, one, some, All),
            Forgotten: Chance.Of(default, off, off, NodeSet.Of(node.Id)));
        node = node.Id == 1 ? Chance.Of(administrator.Removable) : node;
        switch (fault)
        {
            case Fault.NodeAdded when administrator.CanAdd:
                return $"{administrator.Add(slip, time * Chance.Between(-0.3, 1.3))} is added";
            case Fault.NodeRemoved when administrator.CanRemove:
                administrator.Remove(node, slip, time * Chance.Between(-1, 0.3));
                return $"{node} is removed";
            case Fault.NodeReplaced when Chance.OneIn(3):
                administrator.ReplaceWithSameId(node, time + TimeSpan.FromSeconds(1));
                return $"{node} dies, and is replaced by a machine with its id";
            default:
                administrator.Replace(node, slip, time);
                return $"{node} dies, and is replaced by a node with another id";
        }
    }

    private string? OfPacemaker(Fault fault, TimeSpan time) => fault switch
    {
        Fault.PacemakerRestarts when world.Pacemaker.TryStop(time) is { } start =>
            Until(time, start, "Pacemaker is stopped"),
        Fault.KeyIsUnreadable when world.Pacemaker.TryGarble(time) => Until(time, null, "the key is unreadable"),
        _ => null,
    };

    private string? OfProcess(Fault fault, UserProcess process, TimeSpan time, Strike strike)
    {
        List<Session> open = process.Sessions.FindAll(static session => !session.HasEnded);
        switch (fault)
        {
            case Fault.ConnectionHangs when open.Count > 0:
                return Hang(Chance.Of(open), time, strike.Defer());
            case Fault.ConnectionBreaks when open.Count > 0 && Chance.Of(open) is { IsPresence: false } session:
                return End(session);
            case Fault.Kill:
                process.Kill();
                return $"{process} is killed";
            case Fault.Terminate when !process.IsTerminated:
                process.Terminate();
                return $"{process} gets SIGTERM";
            case Fault.Suspend:
                if (Scheduler.Depth > 0 || Chance.OneIn(3))
                {
                    process.Pause(time, strike.Defer());
                }
                else
                {
                    process.PauseSoon(time, then: strike.Defer());
                }

                return $"{process} is suspended for {Story.Of(time)}";
            case Fault.SuspendInCall:
                process.PauseInCall(time, strike.Defer());
                return $"{process} is suspended in the next call of its work, for {Story.Of(time)}";
            case Fault.SuspendBeforeTask:
                process.PauseBeforeTask(time, strike.Defer());
                return $"{process} is suspended before its next task, for {Story.Of(time)}";
            case Fault.ThreadStalls when process.Election is not null:
                TimeSpan cut = time * Chance.Between(0.2, 0.55);
                Action then = strike.Defer() + (() => Apply(Fault.CutOff, process.Node, cut));
                process.PauseSoon(time, sparesLease: true, then);
                return $"a thread of {process} stands still with a lock for {Story.Of(time)}";
            case Fault.Starve:
                process.Starve(time, strike.Defer());
                return $"the thread pool of {process} is starved for {Story.Of(time)}";
            case Fault.HoldUp:
                process.HoldUp(time, strike.Defer());
                return $"the renewal thread and the pool of {process} are held up for {Story.Of(time)}";
            case Fault.Resign when world.Checker.Leader == process && process is not ExecProcess:
                process.Post(process.Resign);
                return $"{process} is to resign";
            case Fault.CallIsCancelled when process is PlainProcess plain && plain.TryCancelCall():
                return $"{process} is to cancel a call";
            case Fault.StoreIsAhead when process is not ExecProcess && world.Checker.Leader is not null:
                Cluster.AreTokensOfClock = false;
                world.Store(world.HighestStoredToken + Chance.Of(1UL, 5000UL, 1_000_000UL, 1UL << 50));
                return "the store has seen a higher token";
            default:
                return null;
        }
    }

    private string Begin(Trouble trouble, Daemon daemon, TimeSpan time, string what)
    {
        // The last slow answer comes 0.7 s later.
        TimeSpan lasts = trouble.Symptom == Symptom.IsSlow ? time + TimeSpan.FromSeconds(0.7) : time;
        daemon.Troubles.Add(trouble);
        daemon.Node.Falter(lasts);
        daemon.TroubledUntil = Moment.Later(daemon.TroubledUntil, Scheduler.Now + lasts);
        Cluster.Disturb(lasts);
        return Until(time, Repair, what);

        void Repair()
        {
            daemon.Troubles.Remove(trouble);
            daemon.Each<Session>(static session => session.Serve());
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

    // Counts one fault, at most once.
    private sealed class Strike(Faults faults)
    {
        private readonly Tally _one = faults.TallyOfOne();
        private bool _isCounted;

        public bool IsDeferred { get; private set; }

        // For a fault that may change nothing. It counts when the returned action is called.
        public Action Defer()
        {
            IsDeferred = true;
            return Count;
        }

        public void Count()
        {
            if (!_isCounted)
            {
                _isCounted = true;
                faults.Tally += IsDeferred ? faults.TallyOfOne() : _one;
            }
        }
    }
}
