namespace Quorum.Managed.Simulation.Tests;

// The course of one seed: programs start, scenes are played, faults come in bursts, all is repaired, and the programs
// are stopped. Quiet time finds nothing, so each wait ends as soon as it can.
internal sealed partial class Plot(World world, Faults faults)
{
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(100);

    private static readonly Fault[] Brief =
    [
        Fault.Suspend, Fault.Suspend, Fault.SuspendInCall, Fault.Starve, Fault.DaemonStalls, Fault.DaemonIsSlow,
        Fault.PacketsWait, Fault.DoubledPackets, Fault.CutBetweenTwo, Fault.MachineSleeps, Fault.ServiceIsSlow,
        Fault.ServiceHangs, Fault.ServiceFails, Fault.ConnectionHangs, Fault.StrangerSpeaks, Fault.StatisticsCleared,
        Fault.HoldUp,
    ];

    private static readonly Fault[] Gaps =
    [
        Fault.DaemonStalls, Fault.DaemonStalls, Fault.DaemonStallsCutOff, Fault.MachineSleeps, Fault.MachineSleeps,
        Fault.Suspend, Fault.CutOff, Fault.ClockIsSet, Fault.ConnectionBreaks, Fault.ConnectionBreaks,
        Fault.DaemonStops, Fault.DaemonIsSlow, Fault.ServiceIsSlow, Fault.ServiceFails, Fault.Reload,
        Fault.StatisticsCleared,
    ];

    private readonly Fault[] _mix = Mix(world.Setup);
    private readonly TimeSpan _token = world.Setup.Configuration.Timing.Token;

    private Cluster Cluster => world.Cluster;

    private Timing Timing => Cluster.Nodes[0].Timing;

    public async Task RunAsync()
    {
        // The checker ends each of these waits that lasts too long.
        await Scheduler.Sleep(Chance.Seconds(0, 1));
        world.StartPrograms();
        for (int scene = 0, scenes = Chance.Of(0, 3, 4, 4, 5, 5) / world.Setup.Brevity; scene < scenes; scene++)
        {
            await UntilWellAsync();
            await Chance.Of(Scenes(isFirst: scene == 0))();
            await UntilAsync(() => Scheduler.Now > faults.RepairedAt);
        }

        (world.HasWhims, world.HasHadBursts, Scheduler.IsBusy) = (true, true, !Chance.OneIn(3));
        for (int bursts = (3 + Chance.Below(4)) / world.Setup.Brevity; bursts > 0; bursts--)
        {
            if (world.Checker.IsWell)
            {
                await DrizzleAsync();
            }

            await (world.Setup.HasLeases && world.IsWorking && Chance.OneIn(2) ? LastMomentsAsync() : BurstAsync());
            await (Chance.OneIn(2) ? UntilWellAsync() : Scheduler.Sleep(Chance.UpTo(_token * 2)));
        }

        if (world.Setup.HasSecondMonitors || world.Setup.Assurances.Contains(QuorumAssurance.Live))
        {
            await GapsAsync();
        }

        if (Chance.OneIn(4))
        {
            await UntilWellAsync();
            await BacklogAsync();
        }

        await EndAsync();
    }

    // Some kinds, each as often as chance has it. One of them always ends something, because others, such as a clock
    // that is set, only matter beside it.
    private static Fault[] Mix(Setup setup) =>
    [
        Chance.Of(Fault.CutOff, Fault.DaemonStallsCutOff, Fault.DaemonStops, Fault.Kill, Fault.Suspend),
        Chance.Of(Fault.CallIsCancelled, Fault.SuspendBeforeTask, Chance.Of(Enum.GetValues<Fault>())),
        .. setup.Reloaded == setup.Configuration.Timing ? [] : new[] { Fault.Reload, Fault.DaemonStops },
        .. setup.ChangesNodeList ? new[] { Fault.NodeAdded, Fault.NodeRemoved, Fault.NodeReplaced } : [],
        .. setup.PacemakerStart is null ? []
            : new[] { Chance.Of(Fault.ResourceMoved, Fault.PacemakerRestarts, Fault.KeyIsUnreadable) },
        .. Enumerable.Range(0, Chance.Of(2, 4, 8, 30)).Select(static _ => Chance.Of(Enum.GetValues<Fault>())),
    ];

    private static async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Scheduler.Sleep(Glance);
        }
    }

    private Task UntilWellAsync() => UntilAsync(() => world.Checker.IsWell && !Administrator.IsBusy);

    // Faults that are too short to stop the work one by one, but shift every step of the library.
    private async Task DrizzleAsync()
    {
        Fault[] mix = [.. Enumerable.Range(0, Chance.Of(2, 4, 8)).Select(static _ => Chance.Of(Brief))];
        TimeSpan longest = _token * Chance.Of(0.03, 0.1, 0.2);
        for (int count = Chance.Of(16, 32, 64, 96); count > 0 && world.IsWorking; count--)
        {
            await Scheduler.Sleep(Chance.UpTo(longest / 3));
            faults.Apply(Chance.Of(mix), Victim(), Chance.UpTo(longest));
        }
    }

    // The token stops until the leases are about to end, or a little longer. More faults strike just then.
    private async Task LastMomentsAsync()
    {
        Fault stop = Chance.Of(Fault.CutOff, Fault.Split, Fault.DaemonStalls, Fault.PacketsWait, Fault.DaemonDies);
        faults.Apply(stop, Victim(), Timing.Consensus * Chance.Between(0.6, Chance.Of(1, 2)));
        Node node = await NextAsync(Occasion.LeaseNearsEnd) ?? Victim();
        for (int count = Chance.Of(2, 4, 8, 16), left = count; left > 0; left--)
        {
            faults.Apply(Chance.Of(Chance.OneIn(2) ? _mix : Brief), Chance.OneIn(2) ? node : Victim(), Length());
            await Scheduler.Sleep(Chance.UpTo(Glance * 3 / count));
        }
    }

    // One gap after the other on one node, each before the last one has been judged.
    private async Task GapsAsync()
    {
        Node node = Victim();
        for (int count = Chance.Of(3, 6, 12); count > 0; count--)
        {
            TimeSpan time = Length();
            faults.Apply(Chance.Of(Gaps), node, time);
            await Scheduler.Sleep(Chance.Of(Chance.UpTo(time), time + Chance.UpTo(Glance * 10)));
        }
    }

    private async Task BurstAsync()
    {
        Node node = Victim();
        int count = Chance.Of(1, 2, 3, 4, 8, 16, 32, 48);
        TimeSpan pace = _token * Chance.Of(0.1, 1, 3) / count;
        for (int fault = 0; fault < count; fault++)
        {
            if (Chance.OneIn(count + 1))
            {
                node = await NextAsync(Chance.Of(Enum.GetValues<Occasion>())) ?? node;
            }
            else
            {
                await Scheduler.Sleep(Chance.UpTo(pace));
                node = Chance.OneIn(2) ? node : Victim();
            }

            faults.Apply(Chance.Of(_mix), node, Length());
        }
    }

    // Null if it does not happen soon.
    private Task<Node?> NextAsync(Occasion wanted, bool atOnce = false)
    {
        TaskCompletionSource<Node?> happened = new();
        Cluster.Happened += OnHappened;
        Scheduler.After(Timing.Consensus, () => End(null));
        return happened.Task;

        void OnHappened(Occasion occasion, Node node)
        {
            if (occasion == wanted)
            {
                Scheduler.After(Chance.Milliseconds(0, atOnce ? 0 : Chance.Of(0, 1, 30)), () => End(node));
            }
        }

        void End(Node? node)
        {
            Cluster.Happened -= OnHappened;
            happened.TrySetResult(node);
        }
    }

    private Node Victim() => (Chance.OneIn(2) ? world.Checker.Leader?.Node : null) ?? Chance.Of(Cluster.Nodes);

    // Too short for corosync to notice, about as long as its timeouts, longer than they, or near the library's own
    // times.
    private TimeSpan Length() => Chance.Of(
        _token * Chance.Between(0, 0.5),
        _token * Chance.Between(0, 1.3),
        _token * Chance.Between(1, 2.4),
        Timing.Exclusion * Chance.Between(1, 1.45),
        Chance.Seconds(0, 7));

    private async Task EndAsync()
    {
        (world.HasWhims, Scheduler.IsBusy) = (false, false);
        Cluster.Network.LoseTokens(0);
        world.Processes.ForEach(static process => process.ForgetWantedPause());
        Cluster.Disturb();
        await UntilAsync(() => !Administrator.IsBusy);
        await UntilAsync(() => Scheduler.Now > faults.RepairedAt + Glance + Glance && world.Checker.IsWell);
        if (world.Setup.HasHosts || Chance.OneIn(6))
        {
            // No new ring follows these, so the library must get over them by itself.
            Fault fault = Chance.Of(Fault.StatisticsCleared, Fault.ClockIsSet, Fault.Reload, Fault.NodeRenamed);
            faults.Apply(fault, Victim(), default);

            // Safeguards must leave a healthy system alone.
            await UntilAsync(() => Scheduler.Now - Cluster.DisturbedUntil > world.Setup.TimeToCalm);
            await UntilWellAsync();
            await Scheduler.Sleep(Chance.Seconds(0, Chance.Of(1, 10)));
            world.HasWhims = true;
        }

        world.StopPrograms();
        await UntilAsync(() => world.Processes.Count == 0);
    }
}
