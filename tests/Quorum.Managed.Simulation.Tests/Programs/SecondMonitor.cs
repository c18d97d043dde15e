using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// A part of a program that has another monitor for a while, again and again. No work rests on it, so it can have
// options that would not be safe in this cluster. Only the rule judges it: Checking/Monitor.
internal sealed class SecondMonitor(UserProcess process)
{
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using (QuorumMonitor monitor = new(ChooseOptions()))
            {
                monitor.Start();
                await Job.PauseAsync(Chance.Seconds(0, Chance.Of(2, 60, 600)), stop);
            }

            await Job.PauseAsync(Chance.Seconds(0, 2), stop);
        }
    }

    private QuorumMonitorOptions ChooseOptions()
    {
        // With the usual MaxStaleness it shares its beats with the program's own monitor.
        QuorumMonitorOptions options = new()
        {
            Connection = new()
            {
                SharedMemoryDirectory = process.SecondClient.Directory,
                Model = Chance.OneIn(4) ? QuorumModel.V0 : QuorumModel.V1,
            },
            MaxStaleness = TimeSpan.FromSeconds(Chance.Of(2, 2, 0.6, 5)),
        };
        return Chance.Of(
            options,
            options,
            options with { RecoverySettleTime = Chance.Seconds(0.5, 8) },
            options with { RecoverySettleTime = Chance.Seconds(0.5, 8) },
            options with { Assurance = QuorumAssurance.Leased, LeaseMargin = process.World.Setup.Longest.Consensus });
    }
}
