using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Hosting;
using Quorum.Managed.OpenTelemetry;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>docs/testing.md, "Put a fake into a host".</summary>
public sealed class FakeHostTests
{
    private FakeQuorumMonitor _monitor;
    private FakeLeaderElection _election;
    private WebApplicationBuilder _builder;

    [SetUp]
    public void AddFakes()
    {
        _monitor = new();
        _election = new("billing");
        _builder = Hosts.CreateBuilder();
        _builder.Services
            .AddQuorumMonitor()
            .AddSingleton<IQuorumMonitor>(_monitor)
            .AddLeaderElection("billing")
            .AddSingleton<ILeaderElection>(_election);
    }

    [TearDown]
    public async Task DisposeFakes()
    {
        _monitor.Dispose();
        await _election.DisposeAsync();
        Environment.ExitCode = 0;
    }

    [Test]
    public async Task Background_services_follow_the_fakes_and_stop_with_the_host()
    {
        _builder.Services.AddHostedService<QuorateService>().AddHostedService<LeaderService>();
        await using WebApplication app = _builder.Build();
        Work work = app.Services.GetRequiredService<Work>();
        await app.StartAsync();
        SayYes();
        await Wait.UntilAsync(() => work.Running == 2, "both services");

        _monitor.SetInquorate();
        _election.Follow();
        await Wait.UntilAsync(() => work.Running == 0, "the end of both");

        SayYes();
        await Wait.UntilAsync(() => work.Running == 2, "both services again");
        await app.StopAsync();
        Assert.That((work.Running, Environment.ExitCode), Is.EqualTo((0, 0)));
    }

    [Test]
    public async Task Work_that_does_not_end_stops_the_host_and_spares_the_test_process()
    {
        using CancellationTokenSource end = new();
        Work work = new();
        _builder.Services.AddHostedService(_ => new DeafService(_monitor, () => work.RunAsync(end.Token)));
        await using WebApplication app = _builder.Build();
        await app.StartAsync();
        _monitor.SetQuorate();
        await Wait.UntilAsync(() => work.Running == 1, "the work");

        _monitor.SetInquorate();
        await Wait.UntilAsync(() => app.Lifetime.ApplicationStopping.IsCancellationRequested, "the host's stop");
        Assert.That(Environment.ExitCode, Is.EqualTo(1));
        await end.CancelAsync();
    }

    [TestCase("/guarded")]
    [TestCase("/quorum")]
    [TestCase("/leader")]
    public async Task Guard_and_health_checks_answer_as_the_fakes_say(string path)
    {
        _builder.Services.AddHostedService<LeaderService>();
        _builder.Services.AddHealthChecks().AddQuorum().AddLeader("billing", "leader");
        await using WebApplication app = _builder.Build();
        app.MapGet("/guarded", static () => "yes").RequireQuorum();
        app.MapHealthChecks("/quorum", new() { Predicate = static check => check.Name == "quorum" });
        app.MapHealthChecks("/leader", new() { Predicate = static check => check.Name == "leader" });
        await app.StartAsync();
        Assert.That(await app.GetStatusAsync(path), Is.EqualTo(503));

        SayYes();
        await Wait.UntilAsync(() => _election.Current is not null, "the term");
        Assert.That(await app.GetStatusAsync(path), Is.EqualTo(200));
        await app.StopAsync();
    }

    [Test]
    public async Task OpenTelemetry_gets_the_metrics()
    {
        // Only a real monitor has metrics.
        List<Metric> metrics = [];
        _builder.Services.AddKeyedQuorumMonitor("real", static settings => settings.Endpoint = "abstract:unused");
        _builder.Services.AddOpenTelemetry()
            .WithMetrics(each => each.AddQuorumInstrumentation().AddInMemoryExporter(metrics))
            .WithTracing(static each => each.AddQuorumInstrumentation());
        await using WebApplication app = _builder.Build();
        await app.StartAsync();
        app.Services.GetRequiredService<MeterProvider>().ForceFlush();
        Assert.That(metrics.Select(static metric => metric.Name), Has.Some.StartsWith("quorum."));
        await app.StopAsync();
    }

    private void SayYes()
    {
        _monitor.SetQuorate();
        _election.Lead();
    }

    private sealed class DeafService(IQuorumMonitor monitor, Func<Task> work)
        : QuorateBackgroundService(monitor, new() { Grace = TimeSpan.FromMilliseconds(100) })
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => work();
    }
}
