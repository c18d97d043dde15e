// The ordinary programs that run.py measures. They are compiled once, for the previous release.
//
//   dotnet Costs.dll monitor | steps          a worker with a monitor
//   dotnet Costs.dll leader | candidate NAME  a worker in the election NAME. A candidate expects another one to lead
//                                             With the word pacemaker after NAME, Pacemaker chooses the leader
//   dotnet Costs.dll web SOCKET               a web service behind RequireQuorum
//   dotnet Costs.dll pacemaker                stands in for Pacemaker's controller
//
// Each line on standard input is a command. When it is done, the program answers with a line of JSON.
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorum.Managed;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Hosting;

string kind = args[0];
OpenRequests requests = new();
TaskCompletionSource working = new(TaskCreationOptions.RunContinuationsAsynchronously);
using CpgConnection? controller = kind == "pacemaker" ? CpgConnection.Connect() : null;
controller?.Join("crmd\0");
using IHost host = kind == "web" ? BuildWebService() : BuildWorker();
await host.StartAsync();
new Thread(AnswerCommands) { IsBackground = true }.Start();
await host.WaitForShutdownAsync();

IHost BuildWorker()
{
    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
    builder.Services.AddSingleton(working);
    _ = kind is "leader" or "candidate"
        ? builder.Services.AddLeaderElection(args[1], ChooseSource).AddHostedService<Leader>()
        : builder.Services.AddQuorumMonitor().AddHostedService<Worker>();
    return builder.Build();
}

void ChooseSource(LeaderElectionSettings settings)
{
    if (args is [_, _, "pacemaker"])
    {
        settings.Source = LeaderSource.Pacemaker;
    }
}

IHost BuildWebService()
{
    WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders();
    builder.WebHost.UseUrls($"http://unix:{args[1]}");
    builder.Services.AddSingleton(working).AddHostedService<Worker>();

    // On a very busy machine the answer could go stale, and end the requests before they are all open.
    builder.Services.AddQuorumMonitor(options => options.MaxStaleness = TimeSpan.FromSeconds(30));
    WebApplication app = builder.Build();
    app.MapGet("/short", _ => Task.CompletedTask).RequireQuorum();
    app.MapGet("/long", context => requests.HoldAsync(context.RequestAborted)).RequireQuorum();
    return app;
}

void AnswerCommands()
{
    while (Console.ReadLine() is { } command)
    {
        RunAsync(command.Split(' ')).GetAwaiter().GetResult();
        Console.WriteLine(
            $$"""{"processor": {{Environment.CpuUsage.TotalTime.TotalMilliseconds}}, """
            + $$""" "allocated": {{GC.GetTotalAllocatedBytes(true)}}, "cancel": {{requests.Milliseconds}} }""");
    }
}

Task RunAsync(string[] command) => command switch
{
    ["start"] when kind == "candidate" =>
        UntilAsync(() => host.Services.GetRequiredService<ILeaderElection>().Leader is not null),
    ["start"] => working.Task,
    ["figures"] => Task.CompletedTask,
    ["steps", string count] => RunStepsAsync(int.Parse(count)),
    ["open", string count] => WaitForRequestsAsync(int.Parse(count)),
    ["cancelled"] => requests.AllCancelled,
    _ => throw new ArgumentException($"{command[0]} is no command."),
};

async Task RunStepsAsync(int count)
{
    IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
    for (int step = 0; step < count; step++)
    {
        await monitor.RunWhileQuorateAsync(_ => Task.CompletedTask);
    }
}

async Task WaitForRequestsAsync(int count)
{
    await UntilAsync(() => requests.Count == count);

    // The newest callback runs first.
    host.Services.GetRequiredService<IQuorumMonitor>().QuorumLost.Register(requests.StartClock);
}

static async Task UntilAsync(Func<bool> condition)
{
    while (!condition())
    {
        await Task.Delay(20);
    }
}

// Measures the time from the loss of quorum until the callback of the last open request has run.
internal sealed class OpenRequests
{
    private readonly TaskCompletionSource _allCancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Stopwatch _clock = new();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public Task AllCancelled => _allCancelled.Task;

    public double Milliseconds => _clock.Elapsed.TotalMilliseconds;

    public void StartClock() => _clock.Start();

    public async Task HoldAsync(CancellationToken aborted)
    {
        Task waiting = Task.Delay(Timeout.Infinite, aborted);
        Interlocked.Increment(ref _count);
        aborted.Register(() =>
        {
            if (Interlocked.Decrement(ref _count) == 0)
            {
                _clock.Stop();
                _allCancelled.TrySetResult();
            }
        });
        await waiting;
    }
}

internal sealed class Worker(IQuorumMonitor monitor, TaskCompletionSource working) : QuorateBackgroundService(monitor)
{
    protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
    {
        working.TrySetResult();
        return Task.Delay(Timeout.Infinite, quorumLost);
    }
}

internal sealed class Leader(ILeaderElection election, TaskCompletionSource working) : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        working.TrySetResult();
        return Task.Delay(Timeout.Infinite, lost);
    }
}
