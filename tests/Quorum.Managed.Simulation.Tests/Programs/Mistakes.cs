namespace Quorum.Managed.Simulation.Tests;

// A part of a program that uses the library wrongly. Each mistake must be refused with the exception that the manual
// names, and must leave the rest of the program unharmed.
internal static class Mistakes
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public static async Task MakeAsync(UserProcess process)
    {
        foreach (string? name in new[] { null, "", "a b", "é", "a.b", new string('a', 65) })
        {
            Refused<ArgumentException>(() => new LeaderElection(name!).Dispose());
        }

        string longest = new('a', LeaderElectionOptions.MaxValueLength);
        LeaderElectionOptions[] wrong =
        [
            new() { Source = (LeaderSource)3 },
            new() { Value = longest + "a" },
            new() { Connection = null! },
            new() { Connection = new() { ConnectTimeout = -Day } },
        ];
        Array.ForEach(
            wrong, static options => Refused<ArgumentException>(() => new LeaderElection("a", options).Dispose()));
        await RefusedAsync<ArgumentException>(LeaderElection.GetLeadersAsync(wrong[^1].Connection));

        // These are just within the limits.
        await new LeaderElection("Az09_-".PadRight(64, 'a'), new() { Value = longest }).DisposeAsync();
        if (process.Election is { } election)
        {
            election.Start();
            election.Start();
            await election.ResignAsync();
            Checker.Require(Runtime.Lists(election), $"the metrics of {process} lack its election");
            await RefusedAsync<ArgumentNullException>(election.RunWhileLeaderAsync(null!));
            await RefusedAsync<ArgumentException>(election.RunWhileLeaderAsync(NeverAsync, new() { Grace = -Day }));
            await RefusedAsync<ArgumentException>(election.RunWhileLeaderAsync(NeverAsync, new() { Grace = Day * 2 }));
        }

        if (process is { Monitor: { } monitor, MonitorOptions.Assurance: QuorumAssurance.Leased })
        {
            await RefusedAsync<ArgumentException>(monitor.WaitForLeaseAsync(-Day, default));
        }
    }

    public static void MakeAfterDisposal(UserProcess process)
    {
        if (process.Election is { } election)
        {
            Refused<ObjectDisposedException>(election.Start);
            Verdict.Watch(RefusedAsync<ObjectDisposedException>(election.RunWhileLeaderAsync(NeverAsync)));
        }

        if (process.Monitor is { } monitor)
        {
            Verdict.Watch(RefusedAsync<ObjectDisposedException>(monitor.WaitForQuorumAsync()));
        }
    }

    private static Task NeverAsync(Leadership term, CancellationToken lost)
    {
        Verdict.Violate($"{Scheduler.Current} runs work that was to be refused");
        return Task.CompletedTask;
    }

    private static void Refused<T>(Action mistake)
        where T : Exception
    {
        try
        {
            mistake();
        }
        catch (T)
        {
            return;
        }

        Verdict.Violate($"{Scheduler.Current} makes a mistake, and gets no {typeof(T).Name}");
    }

    // All of these fail before they have waited for anything.
    private static async Task RefusedAsync<T>(Task mistake)
        where T : Exception
    {
        Checker.Require(mistake.IsCompleted, $"{Scheduler.Current} makes a mistake, and its call goes on");
        await mistake.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Checker.Require(
            mistake.Exception?.InnerException is T,
            $"{Scheduler.Current} makes a mistake, and gets no {typeof(T).Name}");
    }
}
