namespace Quorum.Managed.TestPeer;

// Leased work without options, as in docs/getting-started.md. Prints a line when it starts and stops.
internal static class StrictPeer
{
    public static async Task<int> RunAsync()
    {
        await using QuorumMonitor monitor = new(new() { Assurance = QuorumAssurance.Leased });
        monitor.Start();
        try
        {
            await monitor.RunWhileQuorateAsync(WorkAsync);
            return 0;
        }
        catch (TimeoutException e) when (e.Message.Contains("pool is starved", StringComparison.Ordinal))
        {
            // No thread ran the work within its grace, which can be as short as 0.2 s. A host also ends with 1.
            await Console.Error.WriteLineAsync(e.Message);
            return 1;
        }
    }

    private static async Task WorkAsync(CancellationToken quorumLost)
    {
        Console.WriteLine("started");
        await Task.Delay(Timeout.Infinite, quorumLost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine("stopped");
    }
}
