// Run this on each node. One of the processes does the work.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd(); // Tells systemd when the host has started. Elsewhere it does nothing.
// With Pacemaker, add a second argument: settings => settings.Source = LeaderSource.Pacemaker
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<Invoices>();
await builder.Build().RunAsync();

internal sealed class Invoices(ILeaderElection election, ILogger<Invoices> log) : LeaderBackgroundService(election)
{
    private static readonly TimeSpan LongestStep = TimeSpan.FromMilliseconds(100);

    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            // Waits only if this process has not heard from the others for a while. The end of the term ends the wait.
            await term.WaitForTimeAsync(LongestStep);
            try
            {
                // Send the token with each write, and let the store refuse a token lower than one it has seen.
                Console.WriteLine($"A step with token {term.FencingToken}");
            }
            catch (Exception error) when (!lost.IsCancellationRequested)
            {
                // Without this, one bad record would end this process, and then each next leader that meets it.
                log.LogError(error, "A step has failed");
            }

            // Pause after an error too, or the loop would spin.
            await Task.Delay(TimeSpan.FromSeconds(1), lost);
        }
    }
}
