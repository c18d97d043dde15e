using Quorum.Managed;

await using LeaderElection election = new("billing");

// Run this on each node. One process does the work, and another takes over if it ends or its node dies.
await election.RunWhileLeaderAsync(async (term, lost) =>
{
    while (!lost.IsCancellationRequested)
    {
        // Begin a write only if the term will outlast it.
        await term.WaitForTimeAsync(TimeSpan.FromMilliseconds(100));
        // Your store can refuse a former leader, because each term has a higher token.
        Console.WriteLine($"writing with fencing token {term.FencingToken}");
        await Task.Delay(TimeSpan.FromSeconds(1), lost);
    }
});
