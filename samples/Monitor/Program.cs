using Quorum.Managed;

await using QuorumMonitor monitor = new();
monitor.Changed += (_, now) => Console.WriteLine(now);

// The work is cancelled when quorum is lost or unknown, and started again when quorum is back.
await monitor.RunWhileQuorateAsync(async token =>
{
    for (int step = 1; ; step++)
    {
        Console.WriteLine($"step {step}: this node may act");
        await Task.Delay(TimeSpan.FromSeconds(1), token);
    }
});
