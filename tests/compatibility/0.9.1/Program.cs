// A program written for commit 8ea7e17b. It must continue to compile and to run, so it is never changed.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

await using QuorumSimulator simulator = QuorumSimulator.Start();
using CancellationTokenSource limit = new(TimeSpan.FromMinutes(2));
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddQuorumMonitor(settings => settings.Endpoint = simulator.Endpoint);

// A background service need not be a singleton.
TaskCompletionSource<CancellationToken> works = new(TaskCreationOptions.RunContinuationsAsynchronously);
builder.Services.AddSingleton(works).AddTransient<IHostedService, Service>();
using IHost host = builder.Build();

// A migration waits for quorum before the host runs, and nobody has called Start.
QuorumSnapshot snapshot = await host.Services.GetRequiredService<IQuorumMonitor>().WaitForQuorumAsync(limit.Token);
Check(snapshot.IsQuorate, "quorum before the host runs");

await host.StartAsync(limit.Token);
CancellationToken lost = await works.Task.WaitAsync(limit.Token);
await host.StopAsync(limit.Token);
Check(lost.IsCancellationRequested, "the end of the work");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}

internal sealed class Service(IQuorumMonitor monitor, TaskCompletionSource<CancellationToken> works)
    : QuorateBackgroundService(monitor)
{
    protected override Task ExecuteWhileQuorateAsync(CancellationToken lost)
    {
        works.TrySetResult(lost);
        return Task.Delay(Timeout.Infinite, lost);
    }
}
