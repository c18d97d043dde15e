namespace Quorum.Managed.Simulation.Tests;

// Programs whose own work fills their thread pool.
internal sealed partial class Plot
{
    // On a healthy cluster, for longer than any yes, lease or term lasts without a renewal. The leader may die.
    private async Task BusyAsync()
    {
        await Scheduler.Sleep(Chance.Seconds(0, 3));
        TimeSpan time = Timing.Consensus + world.Setup.LongestDuration + Chance.Seconds(5, 8);
        faults.Apply(Fault.Starve, Victim(), time);
        StarveSome(time);
        if (world.Checker.Leader is { } leader && Chance.OneIn(3))
        {
            Scheduler.After(time / 2, () => faults.Apply(Fault.Kill, leader.Node, default));
        }

        await Scheduler.Sleep(time);
    }

    private void StarveSome(TimeSpan time)
    {
        foreach (Node node in Cluster.Nodes.Where(static _ => Chance.OneIn(2)))
        {
            faults.Apply(Fault.Starve, node, time);
        }
    }
}
