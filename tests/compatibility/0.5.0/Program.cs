// A program written for commit 6101fd34. It must go on to compile and to run, so it is never changed.
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

await using QuorumSimulator simulator = QuorumSimulator.Start();

// A host with two elections starts, and a service without a key gets the first one.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddQuorumMonitor(settings =>
{
    settings.Endpoint = simulator.Endpoint;
    settings.MaxStaleness = TimeSpan.FromSeconds(30);
    settings.IncludeNames = true;
});
builder.Services.AddLeaderElection("old", settings => settings.Endpoint = simulator.Endpoint);
builder.Services.AddLeaderElection("billing", settings => settings.Endpoint = simulator.Endpoint);
builder.Services.AddHostedService<Service>();
using IHost host = builder.Build();
await host.StartAsync();
Check(Service.Given == host.Services.GetRequiredKeyedService<ILeaderElection>("old"), "the first election");

IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
RunWhileQuorateOptions options = new();
Check(options.Grace == TimeSpan.FromSeconds(10), "the default grace");
Check(await monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, options), "work");

// The generated code names the library's converters.
JsonNode healthy = await WriteAsync(static now => now.Names is not null);
Check((string?)healthy["names"]!["2"] == "node2", "names in JSON");
simulator.Cluster.Kill(1);
JsonNode down = await WriteAsync(static now => now.Error is not null);
Check((string?)down["error"]!["message"] is { Length: > 0 }, "an error in JSON");
await host.StopAsync();
Console.WriteLine("all right");

async Task<JsonNode> WriteAsync(Func<QuorumSnapshot, bool> condition) => JsonSerializer.SerializeToNode(
    await monitor.WatchAsync().FirstAsync(condition), Generated.Default.QuorumSnapshot)!;

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}

internal sealed class Service(ILeaderElection election) : LeaderBackgroundService(Given = election)
{
    public static ILeaderElection? Given { get; private set; }

    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
        Task.Delay(Timeout.Infinite, lost);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(QuorumSnapshot))]
internal sealed partial class Generated : JsonSerializerContext;
