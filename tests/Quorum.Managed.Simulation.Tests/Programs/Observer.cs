namespace Quorum.Managed.Simulation.Tests;

// A part of a program that asks now and then who leads in all elections, as quorum leaders does.
internal sealed class Observer(UserProcess process)
{
    public async Task RunAsync(CancellationToken stop)
    {
        CorosyncConnectionOptions options = new() { SharedMemoryDirectory = process.QuestionClient.Directory };
        Checker checker = process.World.Checker;
        while (!stop.IsCancellationRequested)
        {
            await Job.PauseAsync(Chance.Seconds(0, 5), stop);
            Moment asked = Scheduler.Now;
            process.ListingSince = asked;
            try
            {
                checker.Listed(process, asked, await LeaderElection.GetLeadersAsync(options, stop));
            }
            catch (Exception e) when (e is QuorumException or OperationCanceledException)
            {
                checker.QuestionFailed(process, asked, e);
            }

            process.ListingSince = null;
        }
    }
}
