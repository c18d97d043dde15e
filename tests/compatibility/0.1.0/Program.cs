// A program written for commit 779c50c. It must go on to compile and to run, so it is never changed.
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Quorum.Managed;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Hosting;
using Quorum.Managed.OpenTelemetry;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

SimulatedCluster cluster = new(
[
    new SimulatedNode(1) { Name = "alpha", Addresses = [IPAddress.Parse("10.1.0.1")] },
    new SimulatedNode(2, votes: 2) { Name = "beta" },
    new SimulatedNode(3),
])
{
    ClusterName = "blue",
};
await using SimulatorGroup nodes = SimulatorGroup.Start(
    cluster, new QuorumSimulatorOptions { TokenTimeout = TimeSpan.FromMilliseconds(100) });
QuorumEndpoint endpoint = QuorumEndpoint.Parse(nodes[1].Endpoint);
CorosyncConnectionOptions options = new() { Endpoint = endpoint, RequestTimeout = TimeSpan.FromSeconds(10) };

// The quorum service, with callbacks that are methods.
using (QuorumConnection connection = QuorumConnection.Connect(new()
{
    Endpoint = endpoint,
    FallBackToV0 = true,
    Callbacks = new QuorumCallbacks { QuorumChanged = Callbacks.OnQuorum, NodeListChanged = Callbacks.OnNodes },
}))
{
    connection.TrackStart(TrackFlags.Current);
    while (Callbacks.Calls < 2)
    {
        connection.Dispatch(DispatchFlags.One);
    }

    Check(await connection.GetQuorateAsync(), "quorate");
}

// The services around it.
using (VoteQuorumConnection votes = VoteQuorumConnection.Connect(new VoteQuorumConnectionOptions { Endpoint = endpoint }))
{
    VoteQuorumInfo? info = votes.GetInfo(new NodeId(2));
    Check(info is { Votes: 2, TotalVotes: 4, Quorum: 3 }, "votes");
}

await using (CmapConnection map = await CmapConnection.ConnectAsync(options))
{
    Check(map.TryGet("totem.cluster_name", out CmapValue name) && name.ToString() == "blue", "map");
    int keys = 0;
    await foreach ((string key, CmapValue _) in map.ListAsync("nodelist."))
    {
        keys += key.StartsWith("nodelist.", StringComparison.Ordinal) ? 1 : 0;
    }

    Check(keys > 0 && map.GetUInt64("no.such.key") is null, "keys");
}

using (CfgConnection configuration = CfgConnection.Connect(new CfgConnectionOptions { Endpoint = endpoint }))
{
    Check(configuration.GetLocalNodeId() == new NodeId(1), "configuration");
}

await using (ClusterViewReader reader = new(options))
{
    ClusterView view = await reader.ReadAsync();
    Check(view is { ClusterName: "blue", Quorate: true, Votes.Total: 4 } && !view.Missing.Any(), "view");
    Check(view.Nodes[0] is { Name: "alpha", IsLocal: true, State: ClusterNodeState.Member }, "view of a node");
}

// The monitor.
await using (QuorumMonitor monitor = new(new()
{
    Connection = new() { Endpoint = endpoint },
    Assurance = QuorumAssurance.Live,
    IncludeVotes = true,
    IncludeNames = true,
}))
{
    monitor.Start();
    QuorumSnapshot snapshot = await monitor.WaitForQuorumAsync();
    Check(snapshot is { IsQuorate: true, RingSequence: > 0, ValidUntil: null }, "monitor");
    Check(monitor.ConfirmationAge < TimeSpan.FromMinutes(1) && monitor.LeaseRemaining is null, "ages");
    await foreach (QuorumSnapshot next in monitor.WatchAsync())
    {
        if (next is { Votes.Expected: 4, Names: { } names })
        {
            Check(names[new NodeId(2)] == "beta", "votes and names");
            break;
        }
    }
}

using (FakeQuorumMonitor fake = new())
{
    fake.SetQuorate([1, 2], lease: TimeSpan.FromMinutes(1));
    Check(fake.Current.IsQuorate && fake.LeaseRemaining > TimeSpan.Zero, "fake");
    fake.SetUnknown(QuorumUnknownReason.LeaseExpired);
    Check(fake.QuorumLost.IsCancellationRequested, "loss of a fake");
}

// A web service, with each key that the settings had.
WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Quorum:Endpoint"] = nodes[1].Endpoint,
    ["Quorum:Name"] = "host",
    ["Quorum:SharedMemoryDirectory"] = "/dev/shm",
    ["Quorum:ConnectTimeout"] = "00:00:10",
    ["Quorum:MaxStaleness"] = "00:00:05",
    ["Quorum:MaxMessageSize"] = "131072",
    ["Quorum:ReconnectDelay"] = "00:00:00.1",
    ["Quorum:ReconnectMaxDelay"] = "00:00:01",
    ["Quorum:ProbeInterval"] = "00:00:00.2",
    ["Quorum:InquorateHealth"] = "Degraded",
    ["Quorum:Assurance"] = "Live",
    ["Quorum:LeaseMargin"] = "00:00:00.1",
    ["Quorum:Model"] = "V1",
    ["Quorum:FallBackToV0"] = "true",
    ["Quorum:AssumeModelV1"] = "false",
    ["Quorum:IncludeVotes"] = "true",
    ["Quorum:IncludeNames"] = "true",
    ["Quorum:AdditionalTrustedUids:0"] = "0",
});
builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
builder.Services.AddRoutingCore();
builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
builder.Services.AddKeyedQuorumMonitor("other", settings => settings.Endpoint = nodes[2].Endpoint);
builder.Services.AddHealthChecks().AddQuorum().AddQuorum("other", serviceKey: "other");
builder.Services.AddHostedService<Service>();
builder.Services.AddOpenTelemetry()
    .WithMetrics(static metrics => metrics.AddQuorumInstrumentation())
    .WithTracing(static tracing => tracing.AddQuorumInstrumentation());
await using WebApplication app = builder.Build();
QuorumMonitorSettings settings = app.Services.GetRequiredService<IOptions<QuorumMonitorSettings>>().Value;
Check(
    settings is
    {
        MaxMessageSize: 131072, Assurance: QuorumAssurance.Live, Model: QuorumModel.V1, FallBackToV0: true,
        AssumeModelV1: false, IncludeVotes: true, IncludeNames: true, AdditionalTrustedUids: [0],
        RecoverySettleTime: null,
    }
        && settings.LeaseMargin == TimeSpan.FromSeconds(0.1),
    "settings");
app.MapGet("/", static () => "may act").RequireQuorum(new RequireQuorumOptions { CancelOnLoss = true });
await app.StartAsync();
await Service.Working.Task;
using (HttpClient client = new())
{
    Check(await client.GetStringAsync(new Uri(app.Urls.Single())) == "may act", "endpoint");
}

await app.Services.GetRequiredKeyedService<IQuorumMonitor>("other").WaitForQuorumAsync();
HealthReport health = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
Check(health.Status == HealthStatus.Healthy && health.Entries.Count == 2, "health");
await app.StopAsync();
Console.WriteLine("all right");

static void Check(bool condition, string what)
{
    Console.WriteLine($"{what}: {condition}");
    if (!condition)
    {
        throw new InvalidOperationException(what);
    }
}

internal static class Callbacks
{
    public static int Calls { get; private set; }

    public static void OnQuorum(QuorumConnection connection, QuorumChangedEvent notification) =>
        Calls += notification.Quorate && notification.Members.Length == 3 ? 1 : 0;

    public static void OnNodes(QuorumConnection connection, NodeListChangedEvent notification) =>
        Calls += notification.RingId.Sequence > 0 ? 1 : 0;
}

internal sealed class Service(IQuorumMonitor monitor, ILogger<Service> logger)
    : QuorateBackgroundService(monitor, new RunWhileQuorateOptions { Strict = false }, logger)
{
    public static TaskCompletionSource Working { get; } = new();

    protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
    {
        if (Monitor.Current.IsQuorate)
        {
            Working.TrySetResult();
        }

        await new TaskCompletionSource().Task.WaitAsync(quorumLost);
    }
}
