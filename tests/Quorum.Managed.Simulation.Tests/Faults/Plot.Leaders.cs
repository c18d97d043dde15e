namespace Quorum.Managed.Simulation.Tests;

// Scenes in which a node is missing, and the others must neither stop without need nor act too early.
internal sealed partial class Plot
{
    // Other nodes than the leader's have trouble and recover, one after the other. The leader's work goes on.
    private async Task OutlastAsync()
    {
        await Scheduler.Sleep(Timing.Consensus + Chance.Seconds(1, 2));
        UserProcess leader = world.Checker.Leader!;
        Configuration configuration = Cluster.Configuration;
        Node[] spare =
        [
            .. Cluster.Nodes.Where(node => node != leader.Node
                && 2 * configuration.VotesOf(configuration.All - NodeSet.Of(node.Id))
                    > configuration.VotesOf(configuration.All) + (configuration.IsDeviceDown ? 1 : 0)),
        ];
        world.Checker.ExpectTermKept(leader);
        for (int count = 0; count < 2 && spare.Length > 0; count++)
        {
            Fault fault = Chance.Of(Fault.PowerOff, Fault.CutOff, Fault.CutOff, Fault.DaemonDies, Fault.DaemonStops);
            TimeSpan time = Chance.Of(Length(), world.Setup.LongEnough);
            if (Chance.OneIn(2))
            {
                faults.Apply(Fault.Starve, leader.Node, time + world.Setup.LongestDuration);
            }

            faults.Apply(fault, Chance.Of(spare), time);
            await CalmAsync();
        }

        world.Checker.ExpectTermKept(null);
    }

    // The leader is cut off or suspended. Just before or after that, another process is replaced, and can get another
    // lease duration.
    private async Task NewcomerAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        Node other = Chance.Of([.. Cluster.Nodes.Where(one => one != node)]);
        Fault replacement = Chance.Of(Fault.Kill, Fault.Terminate, Fault.DaemonStops, Fault.ConnectionBreaks);
        Scheduler.After(Chance.Seconds(0, 2), () => faults.Apply(replacement, other, Glance));
        await Scheduler.Sleep(Chance.Seconds(0, 3));
        TimeSpan time = (Timing.Exclusion + world.Setup.LongestDuration) * Chance.Between(0.5, 1.1);
        faults.Apply(Chance.Of(Fault.CutOff, Fault.CutOff, Fault.DaemonStalls, Fault.Suspend), node, time);
        await Scheduler.Sleep(time);
    }

    // A candidate with a short duration joins while all nodes are members. The leader sees it join, and is cut off
    // before the two have heard each other. The other candidates are suspended, or they would name the long duration.
    private async Task SilentNewcomerAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        Node other = Chance.Of([.. Cluster.Nodes.Where(one => one != node)]);
        TimeSpan time = Timing.Exclusion + world.Setup.LongestDuration;
        foreach (Node bystander in Cluster.Nodes.Where(one => one != node && one != other))
        {
            faults.Pause(bystander, time);
        }

        world.ShortDurationOn = other;
        faults.Apply(Fault.Kill, other, Glance);
        Moment limit = Scheduler.Now + (Glance * 30);
        while (await NextAsync(Occasion.CandidateJoins, atOnce: true) != other && Scheduler.Now < limit)
        {
            // The new process starts within 2 s.
        }

        world.ShortDurationOn = null;
        await NextAsync(Occasion.LeaderSpeaks, atOnce: true);
        faults.Apply(Chance.Of(Fault.CutOff, Fault.DaemonStalls, Fault.DaemonStalls), node, time);
        await CalmAsync();

        // Later scenes expect the durations of the seed.
        world.Checker.NoteChange();
        world.Processes.FindAll(process => process.Node == other).ForEach(static process => process.Terminate());
        await Scheduler.Sleep(Glance);
    }

    // The leader is excluded, and is heard again while it still has its long lease. About then one of the candidates
    // that wait for the end of that lease goes.
    private async Task ComebackAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        Node other = Chance.Of([.. Cluster.Nodes.Where(one => one != node)]);
        TimeSpan duration = world.Setup.LongestDuration;
        TimeSpan away = Timing.Exclusion + Chance.UpTo(duration - Timing.Exclusion);
        faults.Apply(Chance.Of(Fault.CutOff, Fault.DaemonStalls, Fault.DaemonStalls), node, away);
        await Scheduler.Sleep(away - Chance.UpTo(Timing.Consensus));
        faults.Apply(Chance.Of(Fault.CutOff, Fault.DaemonStops, Fault.DaemonStalls), other, duration);
        await Scheduler.Sleep(duration);
    }

    // The leader's node is cut off, alone or with the node that has the shortest timeouts. Nodes with shorter timeouts
    // than its own can form the next ring long before it notices anything.
    private async Task OtherTimeoutsAsync()
    {
        await Scheduler.Sleep(Chance.Seconds(0, 3));
        Node node = world.Checker.Leader?.Node ?? Victim();
        TimeSpan time = world.Setup.Longest.Exclusion * Chance.Between(0.5, 1.2);
        faults.Split(NodeSet.Of(node.Id) + (Chance.OneIn(3) ? NodeSet.Of(1) : default), time);
        await Scheduler.Sleep(time);
    }

    // The leader's node is back long before its lease duration is over.
    private async Task SoonBackAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        Fault fault = Chance.Of(Fault.DaemonDies, Fault.DaemonDies, Fault.PowerOff, Fault.DaemonStops, Fault.CutOff);
        faults.Apply(fault, node, Chance.UpTo(Timing.Token) + (fault == Fault.CutOff ? Timing.Exclusion : Glance));
        await UntilAsync(() => Scheduler.Now > faults.RepairedAt + Glance + Glance && world.Checker.IsWell);
    }

    // A node of a cluster with a quorum device stays off until the others must have their leases and their leader.
    private async Task OneDownAsync()
    {
        TimeSpan time = Timing.Exclusion + world.Setup.TimeToRecover + (Glance * 60);
        faults.Apply(Fault.DaemonDies, Victim(), time);
        await Scheduler.Sleep(time);
    }
}
