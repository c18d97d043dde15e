// A program written for commit 44c8c3e. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

SimulatedCluster cluster = new(3) { ClusterName = "blue", Quorum = SimulatedQuorum.Parse("wait_for_all: 1") };
await using SimulatorGroup nodes = SimulatorGroup.Start(cluster, new QuorumSimulatorOptions());
QuorumEndpoint endpoint = QuorumEndpoint.Parse(nodes[1].Endpoint);

// A group.
await using (CpgConnection group = await CpgConnection.ConnectAsync(new CpgConnectionOptions { Endpoint = endpoint }))
{
    await group.JoinAsync("old");
    await group.SendAsync("hello"u8.ToArray());
    await foreach (CpgNotification notification in group.ReadNotificationsAsync())
    {
        if (notification is CpgMessage { Sender: CpgMember sender, Data: var data })
        {
            Check(sender == group.Self && data.Span.SequenceEqual("hello"u8), "message");
            break;
        }
    }

    Check((await group.GetGroupsAsync()) is [{ Name: "old", Members.Count: 1 }], "groups");
    await group.LeaveAsync();
}

// Why a node is quorate, and what may leave it.
await using (ClusterViewReader reader = new(new CorosyncConnectionOptions { Endpoint = endpoint }))
{
    QuorumExplanation explanation = (await reader.ReadAsync()).Explain();
    Check(explanation is { VotesToSpare: 1, Remedy: null, Absent.Count: 0 }, "explanation");
    Check(explanation.Without([new NodeId(2)]).StaysQuorate == true, "forecast");
}

// A service with a lease.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Clusters:East:Endpoint"] = nodes[1].Endpoint,
    ["Clusters:East:Assurance"] = "Leased",
    ["Clusters:East:ConnectTimeout"] = "00:00:10",
    ["Clusters:East:RecoverySettleTime"] = "0",
    // A key of the program's own, which the library does not know.
    ["Clusters:East:Owner"] = "billing",
});
builder.Services.AddKeyedQuorumMonitor("east", builder.Configuration.GetSection("Clusters:East"));
builder.Services.AddHealthChecks().AddQuorum(serviceKey: "east");
using (IHost host = builder.Build())
{
    await host.StartAsync();
    IQuorumMonitor monitor = host.Services.GetRequiredKeyedService<IQuorumMonitor>("east");
    QuorumSnapshot snapshot = await monitor.WaitForQuorumAsync();
    Check(snapshot is { IsExclusive: true, FencingToken: > 0, ValidUntil: not null }, "lease");
    HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
    Check(health.Entries.Count == 1, "health");
    await host.StopAsync();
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
