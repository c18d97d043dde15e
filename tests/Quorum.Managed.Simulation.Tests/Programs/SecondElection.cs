namespace Quorum.Managed.Simulation.Tests;

// A part of a program that takes part in another election for a while, again and again. That election shares its lease
// with the first one.
internal sealed class SecondElection(UserProcess process)
{
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using (LeaderElection election = new("reports", process.ElectionOptions))
            {
                using CancellationTokenSource over = new(Chance.Seconds(0, Chance.Of(1, 30)), TimeProvider.System);
                using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(over.Token, stop);

                // This grace fits no term.
                RunWhileLeaderOptions? tooLong = Chance.OneIn(3) ? new() { Grace = TimeSpan.FromSeconds(2) } : null;
                Moment asked = Scheduler.Now;
                Task call = election.RunWhileLeaderAsync(WorkAsync, tooLong, end.Token);
                await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (tooLong is not null)
                {
                    process.World.Checker.AskedForLongGrace(process, asked, call);
                }
                else if (call.Exception?.InnerException is { } error and not TimeoutException)
                {
                    Verdict.Violate($"the second election of {process} fails: {error}");
                }
            }

            await Job.PauseAsync(Chance.Seconds(0, 3), stop);
        }
    }

    private async Task WorkAsync(Leadership term, CancellationToken lost)
    {
        process.SecondWork = lost;
        try
        {
            while (!lost.IsCancellationRequested)
            {
                process.World.Checker.ReadSecondTerm(process, term);
                await Job.PauseAsync(TimeSpan.FromSeconds(0.3), lost);
            }
        }
        finally
        {
            process.SecondWork = default;
            process.World.Checker.SecondTermEnds(process);
        }
    }
}
