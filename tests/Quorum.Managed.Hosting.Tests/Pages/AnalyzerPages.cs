using Microsoft.Extensions.Hosting;
using Quorum.Managed;

namespace Pages;

/// <summary>The form that the warning QM0004 asks for.</summary>
internal static class AnalyzerPages
{
    public static async Task StopInFinallyAsync(ILeaderElection election, Func<IHostedService> createWorker)
    {
        await election.RunWhileLeaderAsync(async (term, lost) =>
        {
            IHostedService worker = createWorker(); // A new one for each term.
            try
            {
                await worker.StartAsync(lost);
                await Task.Delay(Timeout.Infinite, lost); // Throws when the term ends.
            }
            finally
            {
                // Do not pass "lost". It is already cancelled, so the stop would not wait for a running job.
                await worker.StopAsync(CancellationToken.None);
            }
        });
    }
}
