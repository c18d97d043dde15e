using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A program waits for quorum before its host has started the monitor, as before a migration.</summary>
public sealed class EarlyWaitTests
{
    private SimulatorGroup _nodes = null!;
    private FakeLogCollector _logs = null!;

    public enum Call
    {
        WaitForQuorum,
        WaitForLease,
        RunWhileQuorate,
        Watch,
    }

    private IEnumerable<string?> Events => _logs.GetSnapshot()
        .Where(static line => line.Category == typeof(QuorumMonitor).FullName)
        .Select(static line => line.Id.Name);

    [SetUp]
    public void Start() => (_nodes, _logs) = (SimulatorGroup.Start(3), new FakeLogCollector());

    [TearDown]
    public async Task StopAsync() => await _nodes.DisposeAsync();

    [Test]
    public async Task Call_before_the_host_runs_returns_and_the_log_is_complete(
        [Values] Call call, [Values(null, "east")] string? key)
    {
        using IHost host = Build(key: key);
        IQuorumMonitor monitor = host.Services.GetRequiredKeyedService<IQuorumMonitor>(key);

        await Wait.ForAsync(CallAsync(monitor, call));
        await host.StartAsync();
        await Wait.UntilAsync(() => Events.Contains("Quorate"), "the line 'Quorate'");
        await host.StopAsync();

        Assert.That(Events.First(), Is.EqualTo("Starting"));
        Assert.That(Events, Has.One.EqualTo("Starting"));
    }

    [Test]
    public async Task Service_that_was_added_before_the_monitor_can_wait_in_its_start()
    {
        using IHost host = Build(static services => services.AddHostedService<Migration>());
        await Wait.ForAsync(host.StartAsync());
        await host.StopAsync();
    }

    [Test]
    public void Host_that_is_only_built_does_not_start_its_monitor()
    {
        using IHost host = Build(static services => services.AddHostedService<Migration>());
        _ = host.Services.GetServices<IHostedService>();
        IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
        _ = (monitor.QuorumLost, monitor.LeaseRemaining, monitor.ConfirmationAge);
        Assert.That(monitor.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotStarted));
    }

    [Test]
    public async Task Monitor_that_the_program_has_created_starts_with_a_wait_too()
    {
        await using QuorumMonitor monitor = new(new QuorumMonitorOptions
        {
            Assurance = QuorumAssurance.Leased,
            Connection = new QuorumConnectionOptions { Endpoint = QuorumEndpoint.Parse(_nodes[1].Endpoint) },
        });
        using IHost host = Build(services => services.AddSingleton(monitor));

        Task waiting = host.Services.GetRequiredService<IQuorumMonitor>().WaitForQuorumAsync();

        await Wait.ForAsync(waiting);
        await host.StartAsync();
    }

    [Test]
    public async Task Call_after_the_host_has_stopped_starts_nothing([Values] bool hostHasRun)
    {
        using IHost host = Build();
        await (hostHasRun ? host.StartAsync() : Task.CompletedTask);
        await host.StopAsync();

        Task waiting = host.Services.GetRequiredService<IQuorumMonitor>().WaitForQuorumAsync();

        Assert.That(() => Wait.ForAsync(waiting), Throws.InstanceOf<ObjectDisposedException>());
        Assert.That(Events, Has.Exactly(hostHasRun ? 1 : 0).EqualTo("Starting"));
    }

    private static Task CallAsync(IQuorumMonitor monitor, Call call) => call switch
    {
        Call.WaitForQuorum => monitor.WaitForQuorumAsync(),
        Call.WaitForLease => monitor.WaitForLeaseAsync(TimeSpan.Zero, CancellationToken.None),
        Call.RunWhileQuorate => monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask),
        _ => monitor.WatchAsync().FirstAsync(static snapshot => snapshot.IsQuorate).AsTask(),
    };

    private IHost Build(Action<IServiceCollection>? addFirst = null, string? key = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(_logs));
        addFirst?.Invoke(builder.Services);
        _ = key is null
            ? builder.Services.AddQuorumMonitor(Configure)
            : builder.Services.AddKeyedQuorumMonitor(key, Configure);
        return builder.Build();

        void Configure(QuorumMonitorSettings settings) =>
            (settings.Endpoint, settings.Assurance) = (_nodes[1].Endpoint, QuorumAssurance.Leased);
    }

    private sealed class Migration(IQuorumMonitor monitor) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => monitor.WaitForQuorumAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
