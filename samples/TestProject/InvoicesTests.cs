using NUnit.Framework;
using Quorum.Managed.Testing;

namespace Samples.TestProject;

public sealed class InvoicesTests
{
    // With this time, the fake refuses a step or a stop that is too long for an elected leader.
    // Lead() without a time stands for a leader that Pacemaker has chosen, and would accept both.
    private static readonly TimeSpan Elected = TimeSpan.FromSeconds(2);

    [Test]
    public async Task Invoices_are_written_in_each_term_and_stop_in_between()
    {
        await using FakeLeaderElection election = new();
        Invoices invoices = new(election);
        using CancellationTokenSource stop = new();
        Task running = invoices.RunAsync(stop.Token);

        election.Lead(Elected);
        Assert.That(() => running.IsCompleted || invoices.LastToken == 1, Is.True.After(30_000, 10));

        election.Follow();
        election.Lead(Elected);
        Assert.That(() => running.IsCompleted || invoices.LastToken == 2, Is.True.After(30_000, 10));

        // If the work has broken a limit, this shows the reason.
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
    }
}
