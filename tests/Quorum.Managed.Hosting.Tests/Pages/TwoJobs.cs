using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;

namespace Pages;

/// <summary>Two jobs in one host, each with its own election.</summary>
internal static class TwoJobs
{
    public static void AddJobs(HostApplicationBuilder builder)
    {
        builder.Services.AddLeaderElection("billing").AddHostedService<BillingJob>();
        builder.Services.AddLeaderElection("reports").AddHostedService<ReportsJob>();
    }
}

internal sealed class BillingJob([FromKeyedServices("billing")] ILeaderElection election)
    : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
        Task.Delay(Timeout.Infinite, lost); // Your work goes here.
}

internal sealed class ReportsJob([FromKeyedServices("reports")] ILeaderElection election)
    : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
        Task.Delay(Timeout.Infinite, lost); // Your work goes here.
}
