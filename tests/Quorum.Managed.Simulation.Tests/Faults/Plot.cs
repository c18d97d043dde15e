namespace Quorum.Managed.Simulation.Tests;

// The course of one seed: programs start, faults come in bursts, all is repaired, and the programs are stopped. Quiet
// time finds nothing, so each wait ends as soon as it can.
internal sealed class Plot(World world, Faults faults)
{
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(100);

    private readonly Fault[] _mix = Mix(world.Setup);
    private readonly TimeSpan _token = world.Setup.Configuration.Timing.Token;

    private Cluster Cluster => world.Cluster;

    public async Task RunAsync()
    {
        // The checker ends each of these waits that lasts too long.
        await Scheduler.Sleep(Chance.Seconds(0, 1));
        world.StartPrograms();
        if (world.Setup is { CanHaveLeader: true, PacemakerStart: null, Configuration: { Nodes: >= 3 } configuration }
            && configuration.Option == VoteOption.None && Chance.OneIn(3))
        {
            await TakeoverAsync();
        }
        else if (Cluster.Nodes.Length == 3 && Chance.OneIn(4))
        {
            await RelayAsync();
        }
        else if (!Chance.OneIn(4))
        {
            await UntilWellAsync();
        }

        (world.HasWhims, Scheduler.IsBusy) = (true, !Chance.OneIn(3));
        for (int bursts = 3 + Chance.Below(4); bursts > 0; bursts--)
        {
            await BurstAsync();
            await (Chance.OneIn(3) ? UntilWellAsync() : Scheduler.Sleep(Chance.UpTo(_token * 2)));
        }

        await EndAsync();
    }

    // Some kinds, each as often as chance has it. One of them always ends something, because others, such as a clock
    // that is set, only matter beside it.
    private static Fault[] Mix(Setup setup) =>
    [
        Chance.Of(Fault.CutOff, Fault.DaemonStallsCutOff, Fault.DaemonStops, Fault.Kill, Fault.Suspend),
        .. setup.Reloaded == setup.Configuration.Timing ? [] : new[] { Fault.Reload, Fault.DaemonStops },
        .. Enumerable.Range(0, Chance.Of(2, 4, 8, 30)).Select(static _ => Chance.Of(Enum.GetValues<Fault>())),
    ];

    private static async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Scheduler.Sleep(Glance);
        }
    }

    private Task UntilWellAsync() => UntilAsync(() => world.Checker.IsWell);

    // One fault on a healthy cluster, with the times of docs/leader.md, "How long there is no leader".
    private async Task TakeoverAsync()
    {
        await UntilWellAsync();
        await Scheduler.Sleep(Chance.Seconds(0, 1.5));
        UserProcess leader = world.Checker.Leader!.Process;
        TimeSpan exclusion = _token + Cluster.Configuration.Timing.Consensus;
        (Fault fault, TimeSpan within) = Chance.Of(
            (Fault.Terminate, TimeSpan.FromSeconds(1.4)),
            (Fault.Kill, TimeSpan.FromSeconds(2.5)),
            (Fault.Suspend, TimeSpan.FromSeconds(5.9)),
            (Fault.PowerOff, exclusion + TimeSpan.FromSeconds(1)),
            (Fault.CutOff, exclusion + TimeSpan.FromSeconds(1)),
            (Fault.Deployment, exclusion + TimeSpan.FromSeconds(3.2)));
        if (fault == Fault.Deployment)
        {
            // The leader's node dies when the other processes have just been replaced.
            world.Processes.FindAll(process => process != leader).ForEach(static process => process.Terminate());
        }

        faults.Apply(fault == Fault.Deployment ? Fault.PowerOff : fault, leader.Node, within + Glance);
        world.Checker.ExpectTakeover(leader, within, $"the fault {fault}");
        await UntilAsync(() => world.Checker.Leader is { } next && next.Process != leader);
    }

    // The majority moves from two nodes to another two and back, behind the back of one of them. Chance alone hardly
    // ever puts these five steps in a row.
    private async Task RelayAsync()
    {
        int first = Chance.Below(3);
        (Node away, Node asleep) = (Cluster.Nodes[first], Cluster.Nodes[(first + 1 + Chance.Below(2)) % 3]);
        await UntilWellAsync();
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
    private Task<Node?> NextAsync(Occasion wanted)
    {
        TaskCompletionSource<Node?> happened = new();
        Cluster.Happened += OnHappened;
        Scheduler.After(_token, () => End(null));
        return happened.Task;

        void OnHappened(Occasion occasion, Node node)
        {
            if (occasion == wanted)
            {
                Scheduler.After(Chance.Milliseconds(0, Chance.Of(0, 1, 30)), () => End(node));
            }
        }

        void End(Node? node)
        {
            Cluster.Happened -= OnHappened;
            happened.TrySetResult(node);
        }
    }

    private Node Victim() => (Chance.OneIn(2) ? world.Checker.Leader?.Process.Node : null) ?? Chance.Of(Cluster.Nodes);

    // Too short for corosync to notice, about as long as its timeouts, longer than they, or near the library's own
    // times.
    private TimeSpan Length() => Chance.Of(
        _token * Chance.Between(0, 0.5),
        _token * Chance.Between(0, 1.3),
        _token * Chance.Between(1, 2.4),
        _token * Chance.Between(2.2, 3.2),
        Chance.Seconds(0, 7));

    private async Task EndAsync()
    {
        (world.HasWhims, Scheduler.IsBusy, Cluster.TokensToLose, Cluster.TokensToRepeat) = (false, false, 0, 0);
        world.Processes.ForEach(static process => process.ForgetWantedPause());
        Cluster.Disturb();
        await UntilAsync(() => Scheduler.Now > faults.RepairedAt + Glance + Glance && world.Checker.IsWell);
        if (world.Setup.HasHosts || Chance.OneIn(6))
        {
            // Safeguards must leave a healthy system alone.
            await UntilAsync(() => Scheduler.Now - Cluster.DisturbedUntil > world.Setup.TimeToCalm);
            await Scheduler.Sleep(Chance.Seconds(0, Chance.Of(1, 10)));
            world.HasWhims = true;
        }

        world.StopPrograms();
        await UntilAsync(() => world.Processes.Count == 0);
    }
}
