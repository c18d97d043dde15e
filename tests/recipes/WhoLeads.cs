using Microsoft.AspNetCore.Hosting.Server;
using Quorum.Managed;
using Quorum.Managed.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddLeaderElection("billing", settings => settings.LeaseDuration = TimeSpan.FromSeconds(15));
builder.Services.AddHostedService<Candidate>(); // Without it, this process only observes, and never leads.
WebApplication app = builder.Build();
app.Lifetime.ApplicationStopping.Register(() =>
{
    if (app.Lifetime.ApplicationStarted.IsCancellationRequested)
    {
        // Running requests get 5 s. Kestrel then aborts them, and the host stops its other services.
        // For slower requests, raise this limit, but keep it well below ShutdownTimeout.
        CancellationTokenSource limit = new(TimeSpan.FromSeconds(5));
        _ = app.Services.GetRequiredService<IServer>().StopAsync(limit.Token);
    }
});
app.MapGet("/", (ILeaderElection election) => election.Current is { } term
    ? Results.Text($"This process leads, with token {term.FencingToken}\n")
    : Results.Text($"The leader is {election.Leader?.NodeName ?? "not known"}\n", statusCode: 503));
await app.RunAsync();

internal sealed class Candidate(ILeaderElection election) : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
        Task.Delay(Timeout.Infinite, lost);
}
