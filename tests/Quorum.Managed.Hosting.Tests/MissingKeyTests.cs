using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Pages;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host with several elections or monitors warns of code that takes one without a key.</summary>
public sealed class MissingKeyTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    private HostApplicationBuilder _builder = null!;

    private IServiceCollection Services => _builder.Services;

    [SetUp]
    public void Create() => _builder = Host.CreateEmptyApplicationBuilder(null);

    [Test]
    public async Task Each_service_without_a_key_gets_the_first_election_and_is_named_with_the_correction()
    {
        Services.AddHostedService<Job>();
        TwoJobs.AddJobs(_builder);
        Services.AddScoped<Helper>();

        string[] warnings = await RunAsync(static services => Assert.That(
            services.GetService<ILeaderElection>(), Is.SameAs(services.GetKeyedService<LeaderElection>("billing"))));

        Assert.That(warnings.Select(static line => line.Split(' ')[0]), Is.EqualTo(["Job", "Helper"]));
        Assert.That(warnings, Has.None.Contains("'billing'"), "another container can give another election");
        Assert.That(warnings[0], Does.Contain("[FromKeyedServices(\"reports\")] ILeaderElection election"));
    }

    [Test]
    public async Task Service_of_a_factory_is_named_if_the_factory_gives_no_key([Values(null, "billing")] string? key)
    {
        TwoJobs.AddJobs(_builder);
        Services.AddHostedService(services => new Job(services.GetRequiredKeyedService<ILeaderElection>(key)));
        Assert.That(await RunAsync(), key is null ? Has.One.Items.And.All.StartsWith("Job ") : Is.Empty);
    }

    [Test]
    public async Task Code_that_asks_without_a_key_after_the_start_is_warned_of_then()
    {
        TwoJobs.AddJobs(_builder);
        Assert.That(await RunAsync(static services => services.GetService<ILeaderElection>()), Has.One.Items);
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
        Assert.That(await RunAsync(), Is.Empty);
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
            .. logs.GetSnapshot().Where(static line => line is { Level: LogLevel.Warning, Id.Id: 24 or 25 or 26 })
                .Select(static line => line.Message),
        ];
    }

    private sealed record Helper(ILeaderElection Election);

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
