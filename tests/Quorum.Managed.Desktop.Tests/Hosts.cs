using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorum.Managed.Hosting;

namespace Quorum.Managed.Desktop.Tests;

// A user's service: a web application on the loopback, whose log the test can read.
internal static class Hosts
{
    public static WebApplicationBuilder CreateBuilder(params string[] arguments)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.ClearProviders().AddFakeLogging();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<Work>();
        return builder;
    }

    public static async Task<int> GetStatusAsync(this WebApplication app, string path)
    {
        using HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage response = await client.GetAsync(new Uri(app.Urls.Single() + path));
        return (int)response.StatusCode;
    }

    // The host's own and the library's. A health check that fails is logged at each request, and is left out.
    public static string[] ReadWarnings(this IHost host) =>
    [
        .. host.Services.GetFakeLogCollector().GetSnapshot()
            .Where(static line => line.Level >= LogLevel.Warning)
            .Where(static line => line.Category?.Contains("HealthChecks", StringComparison.Ordinal) != true)
            .Select(static line => $"{line.Message} {line.Exception?.Message}"),
    ];
}

// Work that runs until it is cancelled.
internal sealed class Work
{
    private int _starts;
    private int _running;

    public int Starts => Volatile.Read(ref _starts);

    public int Running => Volatile.Read(ref _running);

    public async Task RunAsync(CancellationToken lost)
    {
        Interlocked.Increment(ref _running);
        Interlocked.Increment(ref _starts);
        try
        {
            await Task.Delay(Timeout.Infinite, lost);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}

internal sealed class QuorateService(IQuorumMonitor monitor, Work work) : QuorateBackgroundService(monitor)
{
    protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => work.RunAsync(quorumLost);
}

internal sealed class LeaderService(ILeaderElection election, Work work) : LeaderBackgroundService(election)
{
    protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => work.RunAsync(lost);
}
