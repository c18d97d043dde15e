// A web service with a leader's work, for deployment_cases.py. The file "version" beside it says how it starts.
using Quorum.Managed;
using Quorum.Managed.Hosting;

string version = File.ReadAllText("version").Trim();
if (version == "fails-at-once")
{
    throw new InvalidOperationException("A setting is missing.");
}

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddLeaderElection(
    "billing", settings => settings.Source = version == "elects" ? LeaderSource.Election : LeaderSource.Automatic);
builder.Services.AddHostedService<Work>().AddHostedService(_ => new Check(version));
WebApplication app = builder.Build();
app.MapGet("/", () => version);
await app.RunAsync("http://*:8080");

internal sealed class Work(ILeaderElection election) : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        Events.Add("work", "begins");
        await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Events.Add("work", "ends");
    }
}

// It starts after the leader's service, and before the web server.
internal sealed class Check(string version) : IHostedLifecycleService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (version == "fails-late")
        {
            await Task.Delay(TimeSpan.FromSeconds(15), cancellationToken);
            throw new TimeoutException("The database does not answer.");
        }

        if (version == "slow")
        {
            // Longer than systemd's default limit of 90 s.
            await Task.Delay(TimeSpan.FromSeconds(100), cancellationToken);
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.Run(() => Events.Add("web", "begins"));

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.Run(() => Events.Add("web", "ends"));

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

internal static class Events
{
    private static readonly Lock Writing = new();

    public static void Add(string part, string what)
    {
        lock (Writing)
        {
            long time = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            File.AppendAllText($"/shared/{Environment.MachineName}.log", $"{time} {part} {what}\n");
        }
    }
}
