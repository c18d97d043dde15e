using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A fake is registered once, and the host's own monitor or election then never connects.</summary>
public sealed class FakeInHostTests
{
    private QuorumSimulator _node;
    private FakeLogCollector _logs;
    private HostApplicationBuilder _builder;

    public enum Way
    {
        Instance,
        InstanceBeforeTheRealOne,
        Factory,
    }

    private IServiceCollection Services => _builder.Services;

    [SetUp]
    public void StartNode()
    {
        _node = QuorumSimulator.Start();
        _logs = new();
        _builder = Host.CreateEmptyApplicationBuilder(null);
        _builder.Logging.AddProvider(new FakeLoggerProvider(_logs));
    }

    [TearDown]
    public ValueTask StopNode() => _node.DisposeAsync();

    [Test]
    public async Task Fake_monitor_takes_the_place_of_the_real_one([Values] Way way, [Values(null, "east")] string? key)
    {
        using FakeQuorumMonitor fake = new();
        Register<IQuorumMonitor>(fake, way, key, () => AddMonitor(key));
        using IHost host = _builder.Build();
        await host.StartAsync();
        Assert.That(host.Services.GetRequiredKeyedService<IQuorumMonitor>(key), Is.SameAs(fake));
        Assert.That(_logs.GetSnapshot().Select(static line => line.Message), Has.None.Contains("quorum monitor"));

        // Code that takes the class can still start the real one.
        QuorumMonitor real = host.Services.GetRequiredKeyedService<QuorumMonitor>(key);
        real.Start();
        await Wait.UntilAsync(() => real.Current is { IsQuorate: true } or { Error: not null }, "its first attempt");
        Assert.That(real.Current.Error?.Message, Does.Contain("replaced-by-a-fake"));
        await host.StopAsync();
    }

    [Test]
    public async Task Fake_election_takes_the_place_of_the_real_one_with_and_without_the_key(
        [Values] Way way, [Values(null, "billing")] string? key)
    {
        await using FakeLeaderElection fake = new();
        Register<ILeaderElection>(fake, way, key, () => AddElection("billing"));
        Services.AddHostedService<Job>().AddHostedService<KeyedJob>().AddHealthChecks().AddLeader("billing");
        using IHost host = _builder.Build();
        await host.StartAsync();
        fake.Lead(TimeSpan.FromSeconds(2));

        Assert.That(host.Services.GetServices<IHostedService>().OfType<Job>().Select(static job => job.Given),
            Is.EqualTo([fake, fake]));
        HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.That(report.Status, Is.EqualTo(HealthStatus.Healthy));
        LeaderElection real = host.Services.GetRequiredKeyedService<LeaderElection>("billing");
        Assert.That(real.Error, Is.Null);

        real.Start();
        await Wait.UntilAsync(() => real.Error is not null, "its first attempt");
        Assert.That(real.Error!.Message, Does.Contain("replaced-by-a-fake"));
        await host.StopAsync();
    }

    [Test]
    public async Task Fake_that_the_container_creates_counts_too()
    {
        AddElection("billing").AddSingleton<ILeaderElection, FakeLeaderElection>();
        IHost host = _builder.Build();
        await using IAsyncDisposable disposal = (IAsyncDisposable)host;
        Assert.That(host.Services.GetRequiredKeyedService<ILeaderElection>("billing"), Is.TypeOf<FakeLeaderElection>());
    }

    [TestCase("fake", "reports")]
    [TestCase("reports", null)]
    public async Task Fake_among_several_elections_replaces_the_one_of_its_key_or_its_name(string name, string? key)
    {
        await using FakeLeaderElection fake = new(name);
        AddElection("billing");
        AddElection("reports").AddKeyedSingleton<ILeaderElection>(key, fake);
        using IHost host = _builder.Build();
        Assert.That(host.Services.GetRequiredKeyedService<ILeaderElection>("reports"), Is.SameAs(fake));
        Assert.That(host.Services.GetRequiredKeyedService<ILeaderElection>("billing"), Is.TypeOf<LeaderElection>());
    }

    [Test]
    public async Task Programs_own_registration_is_no_fake_and_is_created_once()
    {
        int calls = 0;
        AddMonitor(null).AddSingleton<IQuorumMonitor>(static provider => provider.GetRequiredService<QuorumMonitor>());
        AddElection("billing").AddSingleton(provider =>
        {
            calls++;
            return provider.GetRequiredKeyedService<ILeaderElection>("billing");
        });
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.That(host.Services.GetRequiredService<ILeaderElection>(), Is.TypeOf<LeaderElection>());
        Assert.That(calls, Is.EqualTo(1));
        await Wait.UntilAsync(() => host.Services.GetRequiredService<IQuorumMonitor>().Current.IsQuorate, "quorum");
        await host.StopAsync();
    }

    private IServiceCollection AddMonitor(string? key) => key is null
        ? Services.AddQuorumMonitor(settings => settings.Endpoint = _node.Endpoint)
        : Services.AddKeyedQuorumMonitor(key, settings => settings.Endpoint = _node.Endpoint);

    private IServiceCollection AddElection(string name) =>
        Services.AddLeaderElection(name, settings => settings.Endpoint = _node.Endpoint);

    private void Register<T>(T fake, Way way, string? key, Action addRealOne)
        where T : class
    {
        if (way != Way.InstanceBeforeTheRealOne)
        {
            addRealOne();
        }

        _ = (way, key) switch
        {
            (Way.Factory, null) => Services.AddSingleton(_ => fake),
            (Way.Factory, _) => Services.AddKeyedSingleton(key, (_, _) => fake),
            (_, null) => Services.AddSingleton(fake),
            _ => Services.AddKeyedSingleton(key, fake),
        };
        if (way == Way.InstanceBeforeTheRealOne)
        {
            addRealOne();
        }
    }

    private class Job(ILeaderElection election) : LeaderBackgroundService(election)
    {
        public ILeaderElection Given => Election;

        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
            Task.Delay(Timeout.Infinite, lost);
    }

    private sealed class KeyedJob([FromKeyedServices("billing")] ILeaderElection election) : Job(election);
}
