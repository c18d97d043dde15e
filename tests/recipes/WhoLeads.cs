using Quorum.Managed;
using Quorum.Managed.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<Candidate>(); // Without it, this process only observes, and never leads.
WebApplication app = builder.Build();
app.MapGet("/", (ILeaderElection election) => election.Current is { } term
    ? Results.Text($"This process leads, with token {term.FencingToken}\n")
    : Results.Text($"The leader is {election.Leader?.NodeName ?? "not known"}\n", statusCode: 503));
await app.RunAsync();

internal sealed class Candidate(ILeaderElection election) : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
        Task.Delay(Timeout.Infinite, lost);
}
