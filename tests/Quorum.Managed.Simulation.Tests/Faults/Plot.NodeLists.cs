namespace Quorum.Managed.Simulation.Tests;

// Scenes in which the administrator changes the node list of a healthy cluster.
internal sealed partial class Plot
{
    private Administrator Administrator => world.Administrator;

    // The steps of docs/node-list.md. The leader's work goes on if its lease duration is long enough.
    private async Task ResizeAsync()
    {
        await CalmAsync();
        UserProcess? leader = world.Checker.Leader;
        bool isKept = !world.HasHadBursts && world.Setup.AreDurationsLongEnough;
        world.Checker.ExpectTermKept(isKept ? leader : null);
        for (int count = Chance.Of(1, 2, 3); count > 0; count--)
        {
            Node other = Chance.Of([.. Administrator.Removable.Where(node => node != leader?.Node)]);
            if (Administrator.CanAdd && Chance.OneIn(2))
            {
                Administrator.Add(new Slip(Glance), startsAfter: Chance.Seconds(0.2, 3));
            }
            else if (Administrator.CanRemove)
            {
                faults.Apply(Fault.DaemonStops, other, Glance * 5);
                await Scheduler.Sleep(Glance * 4);
                Administrator.Remove(other, new Slip(Glance), offAfter: -Chance.Seconds(0, 6));
            }
            else
            {
                Administrator.ReplaceWithSameId(other, Timing.Exclusion * Chance.Between(1.1, 1.5));
            }

            await CalmAsync();
        }

        world.Checker.ExpectTermKept(null);
    }

    // All nodes refuse a list, or one refuses a longer one. No program that runs is stopped by that.
    private async Task RefusalAsync()
    {
        await CalmAsync();
        TimeSpan time = Chance.Seconds(11, 13);
        if (Administrator.CanAdd && Cluster.Nodes.Length > 3 == Chance.OneIn(4))
        {
            Administrator.Add(new Slip(time, Refusing: NodeSet.Of(Victim().Id)), startsAfter: time + (Glance * 15));
        }
        else
        {
            Administrator.Attempt(Cluster.Configuration.All - NodeSet.Of(Chance.Of(Administrator.Removable).Id), time);
        }

        world.Checker.ExpectNoPause(null, time);
        await Scheduler.Sleep(time);
    }

    // One node refuses a new node or misses it, and is cut off. The new node becomes the leader. When that one hangs,
    // the first node returns, and all nodes of its old list are members.
    private async Task OldListAsync()
    {
        Node stale = Chance.Of(Cluster.Nodes);
        (NodeSet one, TimeSpan duration) = (NodeSet.Of(stale.Id), world.Setup.LongestDuration);
        (TimeSpan away, TimeSpan time) = (Timing.Exclusion + duration + (Glance * 100), Timing.Exclusion + duration);
        bool refuses = !Chance.OneIn(3);
        if (!refuses)
        {
            faults.Apply(Fault.CutOff, stale, away + (Glance * 5));
        }

        Node added = Administrator.Add(new Slip(away + time, Refusing: refuses ? one : default), Glance * 6);
        await Scheduler.Sleep(Glance * 5);
        if (refuses)
        {
            faults.Apply(Fault.CutOff, stale, away);
        }

        for (Moment end = Scheduler.Now + away; Scheduler.Now < end; await Scheduler.Sleep(Glance))
        {
            if (world.Checker.Leader is { } leader && leader.Node != added && leader.Node != stale)
            {
                faults.Apply(Fault.Terminate, leader.Node, default);
            }
        }

        faults.Apply(Fault.DaemonStalls, added, time);
        await Scheduler.Sleep(time);
    }

    // A node is deleted while it can still have a lease: it has only just gone, or it still runs and then hangs.
    // Another node or its program can be restarted while the others wait for that lease.
    private async Task EarlyDeletionAsync()
    {
        if (!Administrator.CanRemove)
        {
            Administrator.Add(new Slip(Glance), Glance);
            await UntilWellAsync();
        }

        Node node = world.Checker.Leader?.Node is { Id: not 1 } leads ? leads : Chance.Of(Administrator.Removable);
        TimeSpan time = Timing.Exclusion + world.Setup.LongestDuration;
        Administrator.Remove(node, new Slip(time), offAfter: time);
        await Scheduler.Sleep(Chance.Of(Glance, Chance.UpTo(Glance)));
        faults.Apply(Chance.Of(Fault.DaemonStalls, Fault.DaemonStalls, Fault.DaemonStops, Fault.CutOff), node, time);
        if (Chance.OneIn(2))
        {
            Node other = await NextAsync(Occasion.RingEntered) ?? Victim();
            faults.Apply(Chance.Of(Fault.Kill, Fault.DaemonStops), other, Glance);
        }

        await Scheduler.Sleep(time);
    }

    // One of three nodes is away, and the second one dies and is replaced. Then the third one is cut off, so that the
    // majority consists of two nodes that know nothing of the last rings.
    private async Task SuccessorAsync()
    {
        Node dies = Chance.Of(Administrator.Removable);
        Node away = Chance.Of([.. Cluster.Nodes.Where(node => node != dies)]);
        Node stays = Cluster.Nodes.First(node => node != dies && node != away);
        TimeSpan step = Timing.Exclusion + Chance.Seconds(1, 4);
        faults.Apply(Chance.Of(Fault.PowerOff, Fault.CutOff, Fault.DaemonStalls), away, (step * 2) + _token);
        await Scheduler.Sleep(step);
        faults.Apply(Fault.DaemonStops, dies, Glance);
        await Scheduler.Sleep(step);
        Administrator.ReplaceWithSameId(dies, Chance.UpTo(_token * 2));
        faults.Apply(Chance.Of(Fault.CutOff, Fault.DaemonStalls), stays, (step * 2) + world.Setup.LongestDuration);
    }

    // One of three nodes is off, so a fourth node in the list takes quorum away. The administrator takes it back.
    private async Task TooEarlyAsync()
    {
        TimeSpan outage = Chance.Seconds(1, 4);
        TimeSpan step = Timing.Exclusion + Chance.Seconds(3, 6);
        faults.Apply(Fault.PowerOff, Victim(), (step * 2) + outage);
        await Scheduler.Sleep(step);
        Administrator.AddAndTakeBack(outage);
        await Scheduler.Sleep(outage + step);
    }

    // Any change with any slip, and a few faults while the lists differ.
    private async Task AnyChangeAsync()
    {
        faults.Apply(Chance.Of(Fault.NodeAdded, Fault.NodeRemoved, Fault.NodeReplaced), Victim(), Length());
        for (int count = Chance.Of(0, 1, 2, 4); count > 0; count--)
        {
            await Scheduler.Sleep(Chance.UpTo(_token));
            faults.Apply(Chance.Of(Gaps), Victim(), Length());
        }
    }

    private Task CalmAsync() => UntilAsync(() => Scheduler.Now > faults.RepairedAt && !Administrator.IsBusy
        && Scheduler.Now - Cluster.DisturbedUntil > world.Setup.TimeToCalm && world.Checker.IsWell);
}
