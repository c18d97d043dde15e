using Quorum.Managed;

namespace Pages;

/// <summary>How a program acts on the leader only.</summary>
internal static class LeaderPages
{
    public static async Task LeadAsync(Func<ulong, CancellationToken, Task> writeInvoicesAsync, CancellationToken stop)
    {
        await using LeaderElection election = new("billing", new() { Source = LeaderSource.Pacemaker });
        await election.RunWhileLeaderAsync(
            async (term, lost) =>
            {
                // Hand the token to whatever you write to, and end soon when "lost" is cancelled.
                await writeInvoicesAsync(term.FencingToken, lost);
            },
            cancellationToken: stop);
    }
}
