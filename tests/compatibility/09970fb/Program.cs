// A program written for commit 09970fb. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

await using SimulatorGroup nodes = SimulatorGroup.Start(3);

// Settings as on the command line.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Quorum:Endpoint"] = nodes[1].Endpoint,
    ["Quorum:MaxStaleness"] = "30s",
    ["Quorum:IncludeVotes"] = "yes",
    ["Quorum:AdditionalTrustedUids"] = "7",
});
builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
using (IHost host = builder.Build())
{
    QuorumMonitorSettings settings = host.Services.GetRequiredService<IOptions<QuorumMonitorSettings>>().Value;
    Check(settings is { MaxStaleness.TotalSeconds: 30, IncludeVotes: true, AdditionalTrustedUids: [7] }, "settings");
    await host.StartAsync();
    IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
    Check(await monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask), "work");
    await host.StopAsync();
}

Check((int)VoteQuorumFlags.DeviceHasExtraInfo == 1024, "flag");

// Work that resigns, and a term that runs out.
await using (FakeLeaderElection fake = new())
{
    RunWhileLeaderOptions once = new() { Restart = false };
    fake.Lead();
    Check(!await fake.RunWhileLeaderAsync((_, lost) => fake.ResignAsync(lost), once), "resignation");
    fake.Lead(TimeSpan.FromSeconds(2));
    bool hasFinished = await fake.RunWhileLeaderAsync(
        (_, lost) =>
        {
            fake.CutOff();
            return Task.Delay(Timeout.Infinite, lost);
        },
        once with { Grace = TimeSpan.FromSeconds(1.9) });
    Check(!hasFinished, "cut");
}

Console.WriteLine("all right");

static void Check(bool condition, string what)
{
    Console.WriteLine($"{what}: {condition}");
    if (!condition)
    {
        throw new InvalidOperationException(what);
    }
}
