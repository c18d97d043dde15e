namespace Quorum.Managed.Simulation.Tests;

// Scenes in which one service, one key or one group is wrong, and corosync's ring is not.
internal sealed partial class Plot
{
    // cmap alone hangs, or lets nobody in. Monitors connect again meanwhile, and a program asks once.
    private async Task WithoutCmapAsync()
    {
        (Node node, Symptom how) = (Victim(), Chance.Of(Symptom.Hangs, Symptom.Hangs, Symptom.Denies));
        await Scheduler.Sleep(Glance * 5);
        faults.TroubleCmap(node, how, Glance * 55);
        world.Checker.ExpectOnlyCmap(node, how, Glance * 55);
        node.Daemon?.Each<QuorumSession>(session =>
        {
            if (session.Client != session.Client.Process.QuestionClient)
            {
                faults.Break(session);
            }
        });
        for (int count = 0; count < 2; count++)
        {
            world.Ask(node);
            await Scheduler.Sleep(Glance * 25);
        }
    }

    // The lead is free, but a process with another LeaderSource has it from Pacemaker. A candidate with the default
    // source would never elect again.
    private async Task MixedSourcesAsync()
    {
        faults.LeadForPacemaker(Victim(), Glance * 40);
        await Scheduler.Sleep(Glance * 5);
        faults.Apply(Fault.Terminate, world.Checker.Leader?.Node ?? Victim(), default);
        await Scheduler.Sleep(Glance * 35);
    }

    // The resource agent is newer than the programs.
    private async Task GarbledAsync()
    {
        Node node = world.Checker.Leader?.Node ?? Victim();
        faults.Apply(Fault.KeyIsUnreadable, node, Glance * 30);
        await Scheduler.Sleep(Glance * 25);
        if (world.Pacemaker.HasGarbled(node))
        {
            world.Checker.ExpectObstacle(node);
        }
    }

    // A program is suspended while it waits to connect again.
    private async Task OversleptAsync()
    {
        Node node = Victim();
        faults.Apply(Fault.DaemonStops, node, Glance * 5);
        await Scheduler.Sleep(Glance * 2);
        faults.Pause(node, Chance.Seconds(7.5, 9));
        await Scheduler.Sleep(Glance * 90);
    }

    // A node swallows the token, and then goes. Meanwhile an administrator clears the statistics of all nodes, once or
    // twice: at any time, at a step of the next ring, or between two keys of a reading.
    private async Task ClearedAsync()
    {
        Node node = await NextAsync(Occasion.LeaseRenewed) ?? Victim();
        faults.Apply(Fault.ReceivesNothing, node, Timing.Exclusion * 1.5);
        Fault end = Chance.Of(Fault.DaemonStops, Fault.DaemonStops, Fault.DaemonDies);
        Scheduler.After(_token * Chance.Between(0.6, 1), () => faults.Apply(end, node, Timing.Exclusion));
        for (int count = Chance.Of(1, 2); count > 0; count--)
        {
            Occasion step =
                Chance.Of(Occasion.NodeGathers, Occasion.NodeCommits, Occasion.RingEntered, Occasion.StatisticIsRead);
            await (Chance.OneIn(2) ? Scheduler.Sleep(Chance.UpTo(_token / 2)) : NextAsync(step, atOnce: true));
            Array.ForEach(Cluster.Nodes, each => faults.Apply(Fault.StatisticsCleared, each, default));
        }
    }
}
