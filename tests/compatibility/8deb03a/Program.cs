// A program written for commit 8deb03a. It must go on to compile and to run, so it is never changed.
using Quorum.Managed;
using Quorum.Managed.Testing;

await using FakeLeaderElection fake = new();

// Here this is an extension method.
fake.Lead(TimeSpan.FromHours(1));
Check(await fake.RunWhileLeaderAsync(static (term, _) => term.WaitForTimeAsync(TimeSpan.FromSeconds(1))), "elected");
FakeLeaderElectionExtensions.Lead(fake, TimeSpan.FromHours(3));
Check(await LeftAsync() > TimeSpan.FromHours(2), "the extension class");
fake.Lead(default);
Check(await LeftAsync() is null, "a term without an end");

using FakeQuorumMonitor monitor = new();
monitor.SetQuorate();
CancellationToken kept = default;
await monitor.RunWhileQuorateAsync(lost => Task.FromResult(kept = lost));
Check(!kept.IsCancellationRequested, "the token of finished work, with quorum");
monitor.SetInquorate();
Check(kept.IsCancellationRequested, "the token of finished work, without quorum");
Console.WriteLine("all right");

async Task<TimeSpan?> LeftAsync()
{
    TimeSpan? left = null;
    await fake.RunWhileLeaderAsync((term, _) => Task.FromResult(left = term.Remaining));
    return left;
}

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}
