namespace Quorum.Managed.Simulation.Tests;

// A scene is a few faults that strike a healthy cluster in a certain order. Bursts hardly ever put them in a row, or
// hide their effect behind that of other faults. Chance still chooses the nodes and the times.
internal sealed partial class Plot
{
    // Those that fit this seed. One that fits few seeds is listed several times.
    private Func<Task>[] Scenes(bool isFirst)
    {
        Setup setup = world.Setup;
        if (setup.Raised.Count > 0)
        {
            // The other scenes expect the times of equal timeouts.
            return [OtherTimeoutsAsync];
        }

        bool elects = setup is { CanHaveLeader: true, PacemakerStart: null };
        bool hasSides = Cluster.Nodes.Length >= 3;
        bool isPlain = !setup.HasExec && setup.Configuration.Option == VoteOption.None && !Cluster.LosesMessages;
        bool hasDuration = elects && setup.LongestDuration > Timing.Exclusion;
        bool isLive = hasSides && setup.Assurances.Contains(QuorumAssurance.Live);
        return
        [
            UnseenAsync,
            .. Times(6, true, BusyAsync),
            .. Times(3, true, BreaksAsync),
            NoThreadsAsync,
            .. Times(2, true, LastLookAsync),
            .. Times(2, true, NotAdmittedAsync),
            .. Times(2, setup.HasLeases, JamAsync),
            .. Times(setup.HasHosts ? 12 : 2, !setup.HasExec, HangsAsync),
            .. Times(5, isLive, ClockAsync),
            .. Times(14, isFirst && elects && hasSides && isPlain, TakeoverAsync),
            .. Times(150, isFirst && hasSides && setup.AreDurationsLongEnough, OutlastAsync),
            .. Times(20, elects && hasSides && setup.LongestDuration > TimeSpan.Zero, NewcomerAsync),
            .. Times(40, hasSides && hasDuration && !setup.HasTwoElections, SilentNewcomerAsync),
            .. Times(20, Cluster.Nodes.Length == 3 && hasDuration, ComebackAsync),
            .. Times(30, hasSides && hasDuration, SoonBackAsync),
            .. Times(15, setup.ChangesNodeList, ResizeAsync),
            .. Times(10, setup.ChangesNodeList, RefusalAsync),
            .. Times(20, setup.ChangesNodeList, AnyChangeAsync),
            .. Times(15, setup.ChangesNodeList && Cluster.Nodes.Length == 3, SuccessorAsync),
            .. Times(isLive ? 100 : 5, setup.ChangesNodeList && Cluster.Nodes.Length == 3, TooEarlyAsync),
            .. Times(hasDuration ? 40 : 10, setup.ChangesNodeList, EarlyDeletionAsync),
            .. Times(hasDuration ? 80 : 5, setup.ChangesNodeList && Administrator.CanAdd, OldListAsync),
            .. Times(10, hasSides && setup.Configuration.Option == VoteOption.Device, OneDownAsync),
            .. Times(3, hasSides && setup.HasLeases, CopiesAsync),
            .. Times(2, hasSides && setup.HasLeases, FreshLeaseAsync),
            .. Times(10, isFirst && hasSides && isPlain && Timing.Token.TotalSeconds >= 3, BystanderAsync),
            .. Times(12, isFirst && hasSides && isPlain && setup.HasLeases, ReturnAsync),
            .. Times(8, setup.PacemakerStart == TimeSpan.Zero, MaintenanceAsync),
            .. Times(5, setup.PacemakerStart == TimeSpan.Zero, ForgeryAsync),
            .. Times(8, setup.PacemakerStart == TimeSpan.Zero, MoveAsync),
            .. Times(2, elects, StrangerAsync),
            .. Times(1, elects, UnannouncedAsync),
            .. Times(4, elects && !setup.Sources.Contains(LeaderSource.Automatic), MixedSourcesAsync),
            .. Times(4, true, WithoutCmapAsync),
            .. Times(5, setup.PacemakerStart == TimeSpan.Zero, GarbledAsync),
            .. Times(3, setup.HasSecondMonitors || (setup.HasSettleTimes && isLive), OversleptAsync),
            .. Times(5, hasSides && setup.HasLeases, ClearedAsync),
            .. Times(7, isLive, NoRecordAsync),
            .. Times(4, elects, StuckAsync),
            .. Times(3, elects && Timing.Consensus > TimeSpan.FromSeconds(4), SpeechlessAsync),
            .. Times(2, elects, ForgettingAsync),
            .. Times(3, elects, ContestAsync),
            .. Times(4, elects && hasSides, PauseAsync),
            .. Times(9, setup.HasSettleTimes && isLive, StallAsync),
            .. Times(1, Cluster.Nodes.Length == 3, RelayAsync),
            .. Times(1, Cluster.Nodes.Length == 3 && setup.PacemakerStart is null, MinorityAsync),
            .. Times(9, !setup.ChangesNodeList && Timing != setup.Reloaded, ReloadAsync),
            .. Times(9, hasSides && Timing.Consensus > Timing.Token * 2, FarewellAsync),
            .. Times(7, isLive, LateStartAsync),
            .. Times(5, isLive, OldNewsAsync),
            .. Times(3, isLive, BrokenAfterSleepAsync),
            .. Times(3, hasSides && Timing.Token > TimeSpan.FromSeconds(3), SleepersAsync),
        ];

        static IEnumerable<Func<Task>> Times(int count, bool fits, Func<Task> scene) =>
            Enumerable.Repeat(scene, fits ? count : 0);
    }

    // One fault on a healthy cluster, with the times of docs/leader.md, "How long there is no leader".
    private async Task TakeoverAsync()
    {
        await Scheduler.Sleep(Chance.Seconds(0, 1.5));
        UserProcess leader = world.Checker.Leader!;
        (TimeSpan exclusion, TimeSpan duration) = (Timing.Exclusion, world.Setup.LongestDuration);
        TimeSpan lease = duration > Timing.ElectionWait ? duration : Timing.ElectionWait;
        (Fault fault, TimeSpan within) = Chance.Of(
            (Fault.Terminate, TimeSpan.FromSeconds(1.4)),
            (Fault.Kill, TimeSpan.FromSeconds(2.5)),
            (Fault.Suspend, TimeSpan.FromSeconds(Math.Max(duration.TotalSeconds, 5) + 0.9)),
            (Fault.PowerOff, Timing.Token + lease + TimeSpan.FromSeconds(1)),
            (Fault.CutOff, Timing.Token + lease + TimeSpan.FromSeconds(1)),
            (Fault.Deployment, exclusion + lease + TimeSpan.FromSeconds(3.2)),
            (Fault.Deployment, exclusion + lease + TimeSpan.FromSeconds(3.2)));
        if (fault == Fault.Deployment)
        {
            // The other processes are replaced when the leader's node dies, or while corosync forms the next ring.
            TimeSpan late = exclusion - TimeSpan.FromSeconds(3.8);
            Scheduler.After(
                late < TimeSpan.Zero || Chance.OneIn(4) ? TimeSpan.Zero : late,
                () => Array.ForEach([.. world.Processes], static process => process.Kill()));
        }

        if (fault == Fault.Suspend)
        {
            faults.Pause(leader.Node, within + Glance);
        }
        else
        {
            faults.Apply(fault == Fault.Deployment ? Fault.PowerOff : fault, leader.Node, within + Glance);
        }

        world.Checker.ExpectTakeover(leader, within, $"the fault {fault}");
        await UntilAsync(() => world.Checker.Leader is { } next && next != leader);
    }

    // A node that does not lead goes. After a clean shutdown no work pauses, and after a crash the lead stays.
    private async Task BystanderAsync()
    {
        await Scheduler.Sleep(Timing.Consensus);
        UserProcess? leader = world.Checker.Leader;
        Node node = Chance.Of([.. Cluster.Nodes.Where(node => node != leader?.Node)]);
        if (Chance.OneIn(2))
        {
            StarveSome(Timing.Consensus);
            faults.Apply(Fault.DaemonStops, node, Timing.Consensus);
            world.Checker.ExpectNoPause(node, Timing.Consensus);
            return;
        }

        // A leader whose term ends within 10 s leaves the lead to another one.
        await Scheduler.Sleep(TimeSpan.FromSeconds(leader is null ? 0 : 7));
        faults.Apply(Fault.PowerOff, node, Timing.Exclusion + (Glance * 15));
        await Scheduler.Sleep(Timing.Exclusion + (Glance * 15));
        world.Checker.ExpectSameLeader(world.Setup.PacemakerStart is null ? leader : null);
    }

    // The corosync of Pacemaker's leader is restarted in maintenance mode, while the work is slow to end.
    private async Task MaintenanceAsync()
    {
        world.WorkHangs = world.Pacemaker.IsInMaintenance = true;
        faults.Apply(Fault.DaemonStops, world.Checker.Leader?.Node ?? Victim(), Chance.UpTo(Glance));
        await Scheduler.Sleep(Glance * 25);
        world.WorkHangs = world.Pacemaker.IsInMaintenance = false;
    }

    // Pacemaker stops the resource. Before the leader has read that, or just then, its thread pool is starved.
    private async Task MoveAsync()
    {
        StarveSome(Glance * 30);
        faults.Apply(Fault.ResourceMoved, Victim(), default);
        faults.Apply(Fault.Starve, await NextAsync(Occasion.KeyIsMissed, atOnce: true) ?? Victim(), Glance * 30);
        await Scheduler.Sleep(Glance * 30);
    }

    // Pacemaker's key appears on a second node, while the first one leads. All may have lost cmap before.
    private async Task ForgeryAsync()
    {
        if (Chance.OneIn(2))
        {
            world.Processes.SelectMany(static process => process.Sessions).OfType<CmapSession>()
                .Where(static session => !session.HasEnded).ToList().ForEach(faults.Break);
        }

        await Scheduler.Sleep(Glance * 60);
        await UntilWellAsync();
        if (world.Checker.Leader is { } leader && Cluster.Nodes.Length > 1)
        {
            Node named = Chance.Of([.. Cluster.Nodes.Where(node => node != leader.Node)]);
            faults.ForgeKey(named, Glance * 12);
            await Scheduler.Sleep(Glance * 10);
            world.Checker.ExpectNamed(named);
            world.Checker.ExpectObstacle(named);
        }
    }

    // The leader resigns, and the next one cannot announce itself for longer than a request may take.
    private async Task UnannouncedAsync()
    {

        foreach (Daemon daemon in Cluster.Daemons)
        {
            daemon.Each<CpgSession>(session =>
            {
                if (session.Group == UserProcess.Board)
                {
                    faults.HoldMessages(session, Glance * 80);
                }
            });
        }

        faults.Apply(Fault.Resign, world.Checker.Leader?.Node ?? Victim(), default);
        await Scheduler.Sleep(Glance * 80);
    }

    // A service refuses its clients until their pauses are long. Later their connections break, one after the other.
    private async Task BreaksAsync()
    {
        UserProcess? follower = world.Processes.Find(static one => one.Kept.ContainsKey(Purpose.Votes));
        Node node = follower?.Node ?? world.Checker.Leader?.Node ?? Victim();
        if (!Chance.OneIn(3))
        {
            faults.Refuse(node, follower is null ? Service.Cpg : Service.VoteQuorum, Symptom.Refuses, Glance * 30);
            await Scheduler.Sleep(Glance * 30);
            await UntilWellAsync();
            await Scheduler.Sleep(Timing.Consensus);
        }

        foreach (Session session in node.Daemon?.Sessions.FindAll(static one => one.Purpose is not null) ?? [])
        {
            if (!session.HasEnded)
            {
                faults.Break(session);
                await Scheduler.Sleep(Glance * (session.Purpose < Purpose.Board ? 8 : 28));
            }
        }
    }

    // An administrator takes the programs' uid out of corosync.conf for a while.
    private async Task NotAdmittedAsync()
    {
        Node node = Victim();
        faults.Refuse(node, Chance.Of<Service?>(null, null, Service.Cmap, Service.Cpg), Symptom.Denies, Glance * 40);
        if (Chance.OneIn(2))
        {
            faults.Apply(Fault.Kill, node, default);
        }

        await Scheduler.Sleep(Glance * 40);
    }

    private async Task JamAsync()
    {
        if (Victim().Daemon?.Sessions.Find(static one => one is CpgSession { IsOfLease: true, Group: not null })
            is CpgSession session)
        {
            faults.Jam(session);
            await Scheduler.Sleep(Timing.Consensus);
        }
    }

    // Work outlives its grace, for each of the reasons for which it can be told to stop.
    private async Task HangsAsync()
    {
        await Scheduler.Sleep(Chance.Of(TimeSpan.Zero, world.Setup.TimeToCalm));
        world.WorkHangs = true;
        Node node = world.Checker.Leader?.Node ?? Victim();
        if (Chance.OneIn(2))
        {
            faults.Apply(Fault.Starve, node, Chance.Seconds(3, 7));
        }

        Fault fault = Chance.Of(
            Fault.Resign, Fault.Terminate, Fault.Terminate, Fault.StoreIsAhead, Fault.StoreIsAhead, Fault.DaemonStops);
        faults.Apply(fault, node, _token);
        await Scheduler.Sleep(Glance * 12);
        world.WorkHangs = false;
    }

    // A daemon stalls until it is excluded. Its clock is set during the stall, or when it has just written its record.
    private async Task ClockAsync()
    {
        Node node = Victim();
        TimeSpan stall = Timing.Exclusion * Chance.Between(1.1, 1.3);
        faults.Apply(Fault.DaemonStalls, node, stall);
        faults.Apply(Fault.CutOff, node, stall + Timing.Exclusion);
        await Scheduler.Sleep(Chance.Of(stall / 2, stall + (Glance * Chance.Between(0.1, 1))));
        faults.Apply(Fault.ClockIsSet, node, TimeSpan.FromHours(Chance.Of(-1, 1)));
    }

    // Other programs send to the groups of a healthy election.
    private async Task StrangerAsync()
    {
        for (int count = 0; count < 12; count++)
        {
            faults.Apply(Fault.StrangerSpeaks, Victim(), default);
            await Scheduler.Sleep(Chance.UpTo(Glance * 3));
        }
    }

    // A node dies, and comes back later.
    private async Task ReturnAsync()
    {
        await Scheduler.Sleep(Timing.Consensus);
        TimeSpan away = Timing.Exclusion + Chance.Seconds(0.5, 2);
        faults.Apply(Fault.PowerOff, Chance.Of(Cluster.Nodes), away);
        world.Checker.ExpectNoWait(away + (Glance * 30));
        await Scheduler.Sleep(away + (Glance * 30));
    }

    // A daemon stalls until it is excluded, and its record of that cannot be read, or only slowly.
    private async Task NoRecordAsync()
    {
        Node node = Victim();
        TimeSpan stall = Timing.Exclusion * Chance.Between(1.1, 1.3);
        faults.Apply(Fault.DaemonStalls, node, stall);
        faults.Apply(Fault.CutOff, node, stall + Timing.Exclusion);
        await Scheduler.Sleep(stall + TimeSpan.FromTicks(1));
        Fault fault = Chance.Of(Fault.ServiceIsSlow, Fault.ServiceHangs, Fault.ServiceRefuses, Fault.ServiceFails);
        faults.Apply(fault, node, Timing.Exclusion * Chance.Between(0.2, 1.2));
    }

    // The majority moves from two nodes to another two and back, behind the back of one of them.
    private async Task RelayAsync()
    {
        int first = Chance.Below(3);
        (Node away, Node asleep) = (Cluster.Nodes[first], Cluster.Nodes[(first + 1 + Chance.Below(2)) % 3]);
        TimeSpan gone = _token * Chance.Between(0.3, 1.5);
        faults.Apply(Fault.DaemonStops, away, gone);
        await Scheduler.Sleep(gone);
        (TimeSpan stall, TimeSpan awake) = (_token * Chance.Between(1.5, 3), _token * Chance.Between(0, 1.1));
        faults.Apply(Fault.DaemonStalls, asleep, stall);
        faults.Apply(Fault.CutOff, asleep, stall + awake);
        await Scheduler.Sleep(stall + awake - Chance.UpTo(_token / 2));
        faults.Apply(Chance.Of(Fault.DaemonStops, Fault.DaemonStops, Fault.CutOff), away, _token * 2);
        await Scheduler.Sleep(_token);
    }

    // An administrator makes a lone node quorate. Then one node of the majority leaves the other behind, and joins it.
    private async Task MinorityAsync()
    {
        int first = Chance.Below(3);
        (Node lone, Node behind) = (Cluster.Nodes[first], Cluster.Nodes[(first + 1) % 3]);
        (TimeSpan alone, TimeSpan quorate) = (Timing.Exclusion + (Glance * 5), Timing.Consensus + (Glance * 15));
        faults.Apply(Fault.CutOff, lone, alone + quorate + (Glance * 4));
        await Scheduler.Sleep(alone);
        faults.Apply(Fault.VotesChanged, lone, default);
        await Scheduler.Sleep(quorate);
        faults.Apply(Fault.DaemonStops, behind, _token);
    }

    // A node loses its daemon or its network while its program cannot react.
    private async Task UnseenAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        TimeSpan time = Chance.Seconds(0.3, 3);
        faults.Apply(Chance.Of(Fault.Starve, Fault.HoldUp, Fault.Suspend), node, time);
        await Scheduler.Sleep(Chance.UpTo(time / 2));
        faults.Apply(Chance.Of(Fault.DaemonDies, Fault.DaemonStops, Fault.CutOff), node, Length());
        await Scheduler.Sleep(time);
    }

    // The programs of a node have reached their limit of threads when their daemon is shut down.
    private async Task NoThreadsAsync()
    {
        Node node = Victim();
        world.Processes.ForEach(process => process.LacksThreadsUntil = Scheduler.Now + (Glance * 5));
        faults.Apply(Fault.DaemonStops, node, Glance);
        await Scheduler.Sleep(Glance * 7);
    }

    // A program is suspended when its work is about to begin again, until its yes or its term is over.
    private async Task LastLookAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        faults.Apply(Fault.SuspendBeforeTask, node, Chance.Seconds(2.2, 3) + Timing.Consensus);
        faults.Apply(Fault.DaemonStalls, node, TimeSpan.FromSeconds(2.3));
        await Scheduler.Sleep((Timing.Exclusion * 2) + (Glance * 60));
        world.Processes.ForEach(static process => process.ForgetWantedPause());
    }

    // The leader stands still for longer than its term, and goes on before the others give it up.
    private async Task StuckAsync()
    {
        TimeSpan time = Chance.Seconds(2.5, 4);
        Fault fault = Timing.Exclusion < time ? Fault.ThreadStalls : Fault.SuspendInCall;
        faults.Apply(fault, world.Checker.Leader?.Node ?? Victim(), time);
        await Scheduler.Sleep(time + (Glance * 3));
    }

    // The leader is suspended before its message has come back, and then its messages wait. It keeps its lease.
    private async Task SpeechlessAsync()
    {
        Node node = await NextAsync(Occasion.LeaderSpeaks, atOnce: true) ?? Victim();
        TimeSpan time = Chance.Seconds(0.3, 0.9);
        faults.Pause(node, time);
        faults.Hang(world.Checker.Leader?.ElectionClient.Candidate, Chance.Seconds(4, 7));
        await Scheduler.Sleep(time);
    }

    // The leader is killed. While the next one waits for the end of its term, strangers speak or nothing can be sent.
    private async Task ContestAsync()
    {
        faults.Apply(Fault.Kill, world.Checker.Leader?.Node ?? Victim(), default);
        if (Chance.OneIn(2))
        {
            TimeSpan time = Chance.Seconds(1, 2.5);
            world.Processes.ForEach(process => faults.HoldMessages(process.ElectionClient.Candidate, time));
            await Scheduler.Sleep(time);
        }

        for (int count = 0; count < 5; count++)
        {
            await Scheduler.Sleep(Chance.UpTo(Glance * 5));
            faults.Apply(Fault.StrangerSpeaks, Victim(), default);
        }
    }

    // The token stops for so long that the leader's work is told to stop, and often not so long that its lease ends.
    // Or the leader resigns, or its work is done.
    private async Task PauseAsync()
    {
        await Scheduler.Sleep(Glance * Chance.Of(0, 110, 110));
        if (Chance.OneIn(4))
        {
            world.WorkIsDone = true;
            await Scheduler.Sleep(Glance * 10);
            world.WorkIsDone = false;
            return;
        }

        Node leads = world.Checker.Leader?.Node ?? Victim();
        Node other = Chance.Of([.. Cluster.Nodes.Where(node => node != leads)]);
        (Fault fault, Node node) =
            Chance.Of((Fault.DaemonStalls, other), (Fault.DaemonStalls, other), (Fault.Resign, leads));
        faults.Apply(fault, node, _token * Chance.Between(0.5, 0.95));
        await Scheduler.Sleep(_token + (Glance * 15));
    }

    // One gap, and then a program that starts after it.
    private async Task StallAsync()
    {
        (Node node, TimeSpan time) = (Victim(), Chance.Seconds(1.2, 3));
        faults.Apply(Chance.Of(Fault.DaemonStalls, Fault.MachineSleeps, Fault.Suspend), node, time);
        await Scheduler.Sleep(time + Chance.UpTo(Timing.Exclusion));
        faults.Apply(Chance.Of(Fault.Kill, Fault.ConnectionBreaks, Fault.DaemonStops), node, Glance);
    }

    // All processes that know the highest token are replaced.
    private async Task ForgettingAsync()
    {
        faults.Apply(Fault.StoreIsAhead, Victim(), default);
        await Scheduler.Sleep(Glance * 3);
        await UntilWellAsync();
        faults.Apply(Fault.Deployment, Victim(), default);
    }

    // A node goes just after the timeouts have changed. Another one may be unable to read them.
    private async Task ReloadAsync()
    {
        if (Chance.OneIn(2))
        {
            faults.TroubleCmap(Victim(), Symptom.Fails, _token);
        }

        faults.Apply(Fault.Reload, Victim(), default);
        await Scheduler.Sleep(Chance.Of(TimeSpan.Zero, Chance.UpTo(_token)));
        faults.Apply(Chance.Of(Fault.CutOff, Fault.DaemonStops), Victim(), world.Setup.Longest.Consensus * 1.3);
    }

    // A node swallows the token and is shut down, so that the next ring is there before consensus has passed.
    private async Task FarewellAsync()
    {
        Node node = Victim();
        faults.Apply(Fault.ReceivesNothing, node, Timing.Consensus);
        await Scheduler.Sleep(Timing.Consensus * Chance.Between(0.4, 0.8));
        faults.Apply(Fault.DaemonStops, node, Timing.Consensus);
    }

    // A program starts on a node that was excluded during a stall, and has bad luck before it knows of the stall.
    private async Task LateStartAsync()
    {
        Node node = Victim();
        TimeSpan stall = Timing.Exclusion * Chance.Between(1.1, 1.3);
        faults.Apply(Fault.DaemonStalls, node, stall);
        faults.Apply(Fault.CutOff, node, stall + Timing.Exclusion);
        await Scheduler.Sleep(stall);
        faults.Apply(Fault.Kill, node, default);
        await NextAsync(Occasion.MonitorConnects);
        await Scheduler.Sleep(Chance.UpTo(Glance));
        faults.Pause(node, Chance.Seconds(0.5, 1.5));
        faults.Apply(Fault.ClockIsSet, node, TimeSpan.FromHours(1));
    }

    // A machine sleeps until it is excluded. Its monitors notice that, and then lose their connections.
    private async Task BrokenAfterSleepAsync()
    {
        Node node = Victim();
        TimeSpan sleep = Timing.Exclusion * Chance.Between(1.1, 1.3);
        faults.Apply(Fault.MachineSleeps, node, sleep);
        faults.Apply(Fault.CutOff, node, sleep + Timing.Exclusion);
        await Scheduler.Sleep(sleep + (Glance * 7));
        for (int count = 0; count < 3; count++)
        {
            faults.Apply(Fault.ConnectionBreaks, node, default);
        }
    }

    // A program sleeps through a new ring. Then its machine and the one before it in the ring sleep until they are
    // excluded. So it wakes up to the news of a ring that is over, and to tokens of that ring.
    private async Task OldNewsAsync()
    {
        int count = Cluster.Nodes.Length;
        Node[] nodes = [.. Enumerable.Range(Chance.Below(count), count).Select(index => Cluster.Nodes[index % count])];
        (TimeSpan news, TimeSpan sleep) = (Chance.Seconds(1.2, 2), Timing.Exclusion * Chance.Between(1.1, 1.3));
        faults.Pause(nodes[1], news + Glance);
        faults.Apply(Fault.DaemonStops, nodes[2], default);
        await Scheduler.Sleep(news);
        Array.ForEach(nodes[..2], node => faults.Apply(Fault.MachineSleeps, node, sleep));
        await Scheduler.Sleep(sleep - Glance);
        Array.ForEach(nodes[2..], node => faults.Apply(Fault.CutOff, node, _token));
    }

    // The node that holds the token sleeps together with the next one. When they wake up, that one first reports
    // the age of a token from before, and then gets a fresh one.
    private async Task SleepersAsync()
    {
        TimeSpan sleep = Chance.Seconds(1, 3);
        await Scheduler.Sleep(Cluster.Nodes[1].Daemon?.UntilNextAge * 0.95 ?? TimeSpan.Zero);
        faults.Apply(Fault.CutOff, Cluster.Nodes[2], sleep + _token);
        faults.Apply(Fault.MachineSleeps, Cluster[1], sleep);
        faults.Apply(Fault.MachineSleeps, Cluster.Nodes[1], sleep);
    }

    // A daemon wakes up while its lease still runs. It is cut off, and finds the copies of a token in its sockets.
    private async Task BacklogAsync()
    {
        Node node = Victim();
        TimeSpan stall = _token * Chance.Between(0.7, 0.95);
        faults.Apply(Fault.DaemonStalls, node, stall);
        await Scheduler.Sleep(stall * 0.99);
        faults.Apply(Fault.CutOff, node, _token / 2);
    }

    // Two neighbours are cut off while the first one stalls, or while its packets wait. So the second one gets a real
    // token late, and then copies of it. Another node may be shut down, so that the others form their ring early.
    private async Task CopiesAsync()
    {
        Node first = Chance.OneIn(2) ? Cluster[1] : Chance.Of(Cluster.Nodes);
        NodeSet side = NodeSet.Of(first.Id) + NodeSet.Of(Cluster.Configuration.All.After(first.Id));
        TimeSpan late = _token * Chance.Between(0.3, 0.7);
        if (Chance.OneIn(2))
        {
            faults.Apply(Fault.DoubledPackets, first, _token * 2);
        }

        faults.Apply(Chance.Of(Fault.DaemonStalls, Fault.DaemonStalls, Fault.PacketsWait), first, late);
        await Scheduler.Sleep(Timing.Retransmit);

        // Programs of other users send to their groups.
        Array.ForEach(Cluster.Nodes, static node => node.Daemon?.Totem.Send(static _ => { }));
        await Scheduler.Sleep(Chance.Milliseconds(1, 10));
        faults.Split(side, Timing.Exclusion * Chance.Between(0.7, 1.2));
        if (Chance.OneIn(2))
        {
            faults.Apply(Fault.DaemonStops, Chance.Of([.. Cluster.Nodes.Where(node => !side.Has(node.Id))]), _token);
        }
    }

    // A node is shut down just after its lease was renewed, while its program cannot react. So its lease lasts almost
    // as long as the others wait. They may be slow to read their daemons.
    private async Task FreshLeaseAsync()
    {
        Node node = await NextAsync(Occasion.LeaseRenewed) ?? Victim();
        faults.Apply(Chance.Of(Fault.HoldUp, Fault.Suspend), node, Timing.Consensus * Chance.Between(0.5, 1.1));
        faults.Apply(Fault.DaemonStops, node, Timing.Consensus * 1.2);
        foreach (Node other in Cluster.Nodes.Where(other => other != node && Chance.OneIn(2)))
        {
            Fault fault = Chance.Of(Fault.DaemonIsSlow, Fault.ServiceHangs, Fault.ServiceFails);
            faults.Apply(fault, other, Chance.Seconds(0.5, 2));
        }
    }
}
