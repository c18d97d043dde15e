// A program written for commit a4975566. It must continue to compile and to run, so it is never changed.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

await using QuorumSimulator simulator = QuorumSimulator.Start();

// A service with a lease duration, as samples/Leader has it. After a restart it gets a higher fencing token.
ulong first = await LeadOnceAsync();
Check(await LeadOnceAsync() > first, "the fencing token after a restart");

// A program that also runs on older daemons sets both kinds of callbacks. Only those of the daemon's model are called.
List<string> calls = [];
using QuorumConnection connection = QuorumConnection.Connect(new QuorumConnectionOptions
{
    Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
    ConnectTimeout = TimeSpan.FromMinutes(2),
    RequestTimeout = TimeSpan.FromMinutes(2),
    FallBackToV0 = true,
    Callbacks = new QuorumCallbacks { QuorumChanged = (_, now) => calls.Add($"V1 {now.Quorate}") },
    CallbacksV0 = new QuorumCallbacksV0 { QuorumChanged = (_, now) => calls.Add($"V0 {now.Quorate}") },
});
connection.TrackStart(TrackFlags.Current);
while (calls.Count == 0)
{
    connection.Dispatch(DispatchFlags.One);
}

Check(calls is ["V1 True"], "the callbacks");
Console.WriteLine("all right");

async Task<ulong> LeadOnceAsync()
{
    TaskCompletionSource<ulong> leads = new(TaskCreationOptions.RunContinuationsAsynchronously);
    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
    builder.Services.AddLeaderElection("billing", settings =>
    {
        settings.Endpoint = simulator.Endpoint;
        settings.LeaseDuration = TimeSpan.FromSeconds(15);
    });
    builder.Services.AddSingleton(leads).AddHostedService<Service>();
    using IHost host = builder.Build();
    await host.StartAsync();
    ulong fencingToken = await leads.Task;
    await host.StopAsync();
    return fencingToken;
}

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}

internal sealed class Service(ILeaderElection election, TaskCompletionSource<ulong> leads)
    : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        leads.TrySetResult(term.FencingToken);
        return Task.Delay(Timeout.Infinite, lost);
    }
}
