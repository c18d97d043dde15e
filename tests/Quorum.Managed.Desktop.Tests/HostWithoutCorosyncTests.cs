using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Hosting;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>A developer starts the real service, with the settings of a node.</summary>
public sealed class HostWithoutCorosyncTests : OffLinuxFixture
{
    [TestCase("Live", "Automatic")]
    [TestCase("Leased", "Election")]
    [TestCase("Leased", "Pacemaker")]
    public async Task Host_starts_and_warns_once_for_each_and_stops_cleanly(string assurance, string source)
    {
        WebApplicationBuilder builder = Hosts.CreateBuilder(
            $"--Quorum:Assurance={assurance}", "--Quorum:Endpoint=unix:/run/x.sock", $"--Billing:Source={source}");
        builder.Services
            .AddQuorumMonitor(builder.Configuration.GetSection("Quorum"))
            .AddLeaderElection("billing", builder.Configuration.GetSection("Billing"))
            .AddHostedService<QuorateService>()
            .AddHostedService<LeaderService>()
            .AddHealthChecks().AddQuorum().AddLeader("billing");
        await using WebApplication app = builder.Build();
        app.MapGet("/", static () => "yes").RequireQuorum();
        app.MapHealthChecks("/health");

        await app.StartAsync();
        await Wait.UntilAsync(() => app.ReadWarnings().Length >= 2, "two warnings");
        await WaitForMoreAttemptsAsync();
        Assert.That(await app.GetStatusAsync("/"), Is.EqualTo(503));
        Assert.That(await app.GetStatusAsync("/health"), Is.EqualTo(503));
        Assert.That(app.Lifetime.ApplicationStopping.IsCancellationRequested, Is.False);
        await Wait.ForAsync(app.StopAsync());

        Assert.That(app.ReadWarnings(), Has.Length.EqualTo(2).And.One.Contains("billing"));
        Assert.That(app.ReadWarnings(), Is.All.Matches(NamesTheWayOut));
        Assert.That((app.Services.GetRequiredService<Work>().Starts, Environment.ExitCode), Is.EqualTo((0, 0)));
    }

    // Each attempt to connect has an exception of its own, and could cause another warning.
    private static async Task WaitForMoreAttemptsAsync()
    {
        ConcurrentDictionary<Exception, bool> errors = [];
        AppDomain.CurrentDomain.FirstChanceException += Count;
        try
        {
            await Wait.UntilAsync(() => errors.Count >= 6, "more attempts to connect");
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Count;
        }

        void Count(object? sender, FirstChanceExceptionEventArgs thrown) =>
            _ = thrown.Exception is IpcException && errors.TryAdd(thrown.Exception, true);
    }
}
