// A program written for commit 824d4217. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

await using QuorumSimulator simulator = QuorumSimulator.Start();
TimeSpan duration = TimeSpan.FromSeconds(45);
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddCommandLine(
[
    $"Billing:Endpoint={simulator.Endpoint}", "Billing:LeaseDuration=45s", "Work:Strict=true",
    $"Own:Connection:Endpoint={simulator.Endpoint}", "Own:LeaseDuration=00:00:45",
]);

// .NET's own binder gives the same options as code does.
RunWhileQuorateOptions work = builder.Configuration.GetSection("Work").Get<RunWhileQuorateOptions>()!;
Check(work == new RunWhileQuorateOptions { Strict = true }, "a grace that stays unset");
LeaderElectionOptions bound = builder.Configuration.GetSection("Own").Get<LeaderElectionOptions>()!;
Check(bound.Connection.Endpoint.Equals(QuorumEndpoint.Parse(simulator.Endpoint)), "a bound endpoint");
Check(bound == bound with { LeaseDuration = duration }, "a bound duration");
Check(new LeaderElectionOptions().LeaseDuration is null, "the default duration");

// Elections with a long lease, from the configuration and from code.
builder.Services.AddLeaderElection("billing", builder.Configuration.GetSection("Billing"));
builder.Services.AddLeaderElection("old", settings =>
{
    settings.Endpoint = simulator.Endpoint;
    settings.LeaseDuration = duration;
});
builder.Services.AddHostedService<Service>();
using IHost host = builder.Build();
await host.StartAsync();
LeaderElectionSettings read =
    host.Services.GetRequiredService<IOptionsMonitor<LeaderElectionSettings>>().Get("billing");
Check(read.LeaseDuration == duration, "the duration in the settings");
CancellationToken lost = await Service.Leads.Task;
await host.StopAsync();
Check(lost.IsCancellationRequested, "the end of the work");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}

internal sealed class Service([FromKeyedServices("old")] ILeaderElection election) : LeaderBackgroundService(election)
{
    public static TaskCompletionSource<CancellationToken> Leads { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        Leads.TrySetResult(lost);
        return Task.Delay(Timeout.Infinite, lost);
    }
}
