// A program written for commit ad36c5f. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

await using SimulatorGroup nodes = SimulatorGroup.Start(3);
QuorumEndpoint endpoint = QuorumEndpoint.Parse(nodes[1].Endpoint);

// An election by itself.
await using (LeaderElection election = new("old", new LeaderElectionOptions
{
    Source = LeaderSource.Election,
    Value = "here",
    Connection = new CorosyncConnectionOptions { Endpoint = endpoint },
}))
{
    election.Start();
    using CancellationTokenSource done = new();
    try
    {
        await election.RunWhileLeaderAsync(
            async (term, lost) =>
            {
                Check(term is { FencingToken: > 0, Lost.IsCancellationRequested: false }, "term");
                while (election.Leader is null)
                {
                    // It comes late, as the documentation of that commit says too.
                    await Task.Delay(10, lost);
                }

                Check(election.Leader is { IsThisNode: true, Value: "here", Source: LeaderSource.Election }, "leader");
                await done.CancelAsync();
            },
            new RunWhileLeaderOptions { Grace = TimeSpan.FromMilliseconds(500), Restart = false },
            done.Token);
    }
    catch (OperationCanceledException)
    {
        // The work has ended it.
    }

    await election.ResignAsync();
}

// In the host, with each key that the settings had, and one that the library does not know.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Billing:Source"] = "Election",
    ["Billing:Value"] = "https://node1:5001",
    ["Billing:Endpoint"] = nodes[1].Endpoint,
    ["Billing:SharedMemoryDirectory"] = "/dev/shm",
    ["Billing:ConnectTimeout"] = "00:00:10",
    ["Billing:AdditionalTrustedUids:0"] = "0",
    ["Billing:Interval"] = "5",
});
builder.Services.AddLeaderElection("billing", builder.Configuration.GetSection("Billing"));
builder.Services.AddHealthChecks().AddLeader("billing");
builder.Services.AddHostedService<Service>();
using (IHost host = builder.Build())
{
    LeaderElectionSettings settings =
        host.Services.GetRequiredService<IOptionsMonitor<LeaderElectionSettings>>().Get("billing");
    Check(settings is { Source: LeaderSource.Election, AdditionalTrustedUids: [0] }, "settings");
    await host.StartAsync();
    await Service.Working.Task;
    await host.StopAsync();
}

// A test of such a service.
await using (FakeLeaderElection fake = new())
{
    fake.Lead(tokenAbove: 7);
    await fake.RunWhileLeaderAsync(static (term, _) =>
    {
        Check(term.FencingToken > 7, "fake leader");
        return Task.CompletedTask;
    });
    fake.Follow(new LeaderInfo("fake", new NodeId(2), LeaderSource.Pacemaker));
    Check(fake.Leader is { IsThisNode: false }, "fake follower");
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

internal sealed class Service(ILeaderElection election) : LeaderBackgroundService(election)
{
    public static TaskCompletionSource Working { get; } = new();

    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        Working.TrySetResult();
        await new TaskCompletionSource().Task.WaitAsync(lost);
    }
}
