// A program written for commit 1e3703a8. It must continue to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Quorum.Managed;
using Quorum.Managed.Testing;

await using QuorumSimulator simulator = QuorumSimulator.Start();
await using QuorumMonitor monitor = new(new QuorumMonitorOptions
{
    Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) },
    MaxStaleness = TimeSpan.FromSeconds(30),
});
monitor.Start();

// Each key is read by itself, as the manual advises for Native AOT.
IConfiguration section = new ConfigurationBuilder().AddCommandLine(["Restart=false", "Grace=00:01:00"]).Build();
RunWhileQuorateOptions options = new() { Restart = section.GetValue("Restart", true) };
options = section.GetValue<TimeSpan?>("Grace") is { } grace ? options with { Grace = grace } : options;
Check(!options.Restart && options.Grace == TimeSpan.FromMinutes(1), "the options");

// If the cancellation token of finished work is kept, a loss of quorum wakes a thread that waits for it.
CancellationToken kept = default;
await monitor.RunWhileQuorateAsync(
    lost =>
    {
        kept = lost;
        return Task.CompletedTask;
    },
    options);
WaitHandle handle = kept.WaitHandle;
simulator.Cluster.Kill(1);
Check(handle.WaitOne(TimeSpan.FromMinutes(2)) && kept.IsCancellationRequested, "the loss after the work");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}
