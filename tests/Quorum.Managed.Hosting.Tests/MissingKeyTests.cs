using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Pages;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Among several, an election without a key is refused, and a monitor without one is warned of.</summary>
public sealed class MissingKeyTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    private HostApplicationBuilder _builder = null!;

    private IServiceCollection Services => _builder.Services;

    [SetUp]
    public void Create() => _builder = Host.CreateEmptyApplicationBuilder(null);

    [Test]
    public async Task Service_without_a_key_stops_the_start_and_learns_its_election_so_far([Values] bool isHosted)
    {
        TwoJobs.AddJobs(_builder);
        _ = isHosted ? Services.AddHostedService<Job>() : Services.AddScoped<Helper>();
        await Assert.ThatAsync(
            () => RunAsync(),
            Throws.InvalidOperationException.With.Message.StartsWith(isHosted ? "Job " : "Helper ")
                .And.Message.Contains("has had 'billing'")
                .And.Message.Contains("[FromKeyedServices(\"billing\")]"));
    }

    [Test]
    public async Task Factory_is_refused_if_it_gives_no_key([Values(null, "billing")] string? key)
    {
        TwoJobs.AddJobs(_builder);
        Services.AddHostedService(services => new Job(services.GetRequiredKeyedService<ILeaderElection>(key)));
        await Assert.ThatAsync(() => RunAsync(), key is null ? Throws.InvalidOperationException : Throws.Nothing);
    }

    [Test]
    public async Task Code_that_asks_without_a_key_after_the_start_is_refused_then()
    {
        TwoJobs.AddJobs(_builder);
        await RunAsync(static services =>
            Assert.That(services.GetService<ILeaderElection>, Throws.InvalidOperationException));
    }

    [Test]
    public async Task Service_that_takes_an_election_of_the_program_by_its_class_starts()
    {
        TwoJobs.AddJobs(_builder);
        Services.AddSingleton(static _ => new LeaderElection("mine")).AddSingleton<Concrete>();
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task Two_jobs_of_the_manual_get_no_warning()
    {
        TwoJobs.AddJobs(_builder);
        Services.AddHealthChecks().AddLeader("billing");
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task One_election_and_one_monitor_need_no_key()
    {
        Services.AddLeaderElection("billing").AddLeaderElection("billing").AddHostedService<Job>();
        Services.AddQuorumMonitor().AddHostedService<Local>();
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task Program_that_chooses_the_election_without_a_key_itself_gets_no_warning()
    {
        TwoJobs.AddJobs(_builder);
        Services.AddSingleton(static services => services.GetRequiredKeyedService<ILeaderElection>("reports"));
        Services.AddHostedService<Job>();
        Assert.That(await RunAsync(static services => _ = services.GetServices<ILeaderElection>()), Is.Empty);
    }

    [Test]
    public async Task Service_without_a_key_is_named_if_no_service_takes_the_other_monitor(
        [Values] bool isTaken, [Values] bool hasFactory)
    {
        Services.AddQuorumMonitor().AddKeyedQuorumMonitor("east").AddHostedService<Deliberate>();
        _ = hasFactory
            ? Services.AddHostedService(static services => new Local(services.GetRequiredService<IQuorumMonitor>()))
            : Services.AddHostedService<Local>();
        if (isTaken)
        {
            Services.AddHostedService<Eastern>();
        }

        string[] warnings = await RunAsync();
        Assert.That(warnings, Has.Length.EqualTo(isTaken ? 0 : 1));
        Assert.That(warnings, Has.All.Match("^Local .*\"east\""));
    }

    [TestCase("Endpoint", 1)]
    [TestCase("Name", 0)]
    public async Task Second_monitor_without_a_key_is_warned_of_if_it_replaces_the_endpoint(string key, int count)
    {
        _builder.Configuration.AddInMemoryCollection([new("East:Endpoint", "/east"), new("West:" + key, "/west")]);
        Services.AddQuorumMonitor(_builder.Configuration.GetSection("East"));
        Services.AddQuorumMonitor(_builder.Configuration.GetSection("West"));
        Assert.That(await RunAsync(), Has.Length.EqualTo(count).And.All.Contains("'East' and 'West'"));
    }

    private async Task<string[]> RunAsync(Action<IServiceProvider>? use = null)
    {
        FakeLogCollector logs = new();
        _builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        Services.ConfigureAll<LeaderElectionSettings>(static settings => settings.Endpoint = Nowhere);
        Services.ConfigureAll<QuorumMonitorSettings>(static settings => settings.Endpoint = Nowhere);
        using IHost host = _builder.Build();
        await host.StartAsync();
        use?.Invoke(host.Services);
        await host.StopAsync();
        return
        [
            .. logs.GetSnapshot().Where(static line => line is { Level: LogLevel.Warning, Id.Id: 25 or 26 })
                .Select(static line => line.Message),
        ];
    }

    private sealed record Helper(ILeaderElection Election);

    private sealed record Concrete(LeaderElection Election);

    private sealed class Job(ILeaderElection election) : LeaderBackgroundService(election)
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => Task.CompletedTask;
    }

    private class Local(IQuorumMonitor monitor) : QuorateBackgroundService(monitor)
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Task.CompletedTask;
    }

    private sealed class Eastern([FromKeyedServices("east")] IQuorumMonitor monitor) : Local(monitor);

    private sealed class Deliberate([FromKeyedServices(null)] IQuorumMonitor monitor) : Local(monitor);
}
