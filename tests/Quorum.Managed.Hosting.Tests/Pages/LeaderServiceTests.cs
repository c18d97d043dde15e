using Quorum.Managed.Testing;

namespace Pages;

// A whole test as a user would write it. A page shows it.
public sealed class LeaderServiceTests
{
    [Test]
    public async Task Consumer_runs_only_while_this_process_leads()
    {
        await using FakeLeaderElection election = new();
        OrderQueue queue = new();
        using OrderService service = new(election, queue);
        await service.StartAsync(CancellationToken.None);

        election.Lead(TimeSpan.FromSeconds(2));
        Assert.That(() => queue.IsConsumed, Is.True.After(60_000, 10));

        election.Follow();
        Assert.That(() => queue.IsConsumed, Is.False.After(60_000, 10));

        election.Lead(TimeSpan.FromSeconds(2));
        Assert.That(() => queue.IsConsumed, Is.True.After(60_000, 10), "it starts again in the next term");
        await service.StopAsync(CancellationToken.None);
    }
}
