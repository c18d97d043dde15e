// A program written for commit eb30e4ac. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

await using SimulatorGroup nodes = SimulatorGroup.Start(3);

// ExitDelay, in a configuration and in code.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Quorum:Endpoint"] = nodes[1].Endpoint,
    ["Quorum:MaxStaleness"] = "30 s",
    ["Quorum:ExitDelay"] = "never",
});
builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
using (IHost host = builder.Build())
{
    QuorumMonitorSettings settings = host.Services.GetRequiredService<IOptions<QuorumMonitorSettings>>().Value;
    Check(settings.ExitDelay == Timeout.InfiniteTimeSpan, "ExitDelay of a monitor");
    await host.StartAsync();
    IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
    Check(await monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask), "work");
    await host.StopAsync();
}

LeaderElectionSettings election = new();
Check(election.ExitDelay == TimeSpan.FromSeconds(1), "the default ExitDelay of an election");
election.ExitDelay = TimeSpan.Zero;

// Here Lead(TimeSpan) is a method of the class.
await using FakeLeaderElection fake = new();
Action<TimeSpan> lead = fake.Lead;
lead(TimeSpan.FromHours(3));
TimeSpan? left = null;
await fake.RunWhileLeaderAsync((term, _) => Task.FromResult(left = term.Remaining));
Check(left > TimeSpan.FromHours(2), "a term with an end");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}
