using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>The application has registered a TimeProvider of its own.</summary>
[NonParallelizable]
public sealed class RegisteredClockTests
{
    private const int Warning = 21;

    [Test]
    public async Task Yes_expires_in_a_starved_pool_with_each_clock_that_follows_real_time([Values] bool hasOwnTimestamps)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using IHost host = Build(hasOwnTimestamps ? new FasterTimeProvider(1) : new NextYear(), simulator);
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        await host.StartAsync();
        await Wait.ForAsync(monitor.WaitForQuorumAsync());

        // Reading the monitor would end the yes too, so only the token is watched.
        CancellationToken lost = monitor.QuorumLost;
        using (new HeldRenewalThread())
        using (new BlockedPool())
        {
            Assert.That(lost.WaitHandle.WaitOne(Wait.Bound));
        }

        await host.StopAsync();
    }

    [Test]
    public async Task Clock_that_only_shifts_the_date_changes_no_monitor_and_no_election()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using IHost host = Build(new NextYear(), simulator);
        Assert.That(
            host.Services.GetRequiredService<QuorumMonitor>().Current.Since, Is.LessThanOrEqualTo(DateTimeOffset.UtcNow));
        _ = host.Services.GetRequiredService<ILeaderElection>();
        Assert.That(WarningsOf(host), Is.Empty);
    }

    [Test]
    public async Task Clock_of_a_test_drives_the_monitor_and_is_named_in_the_log()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        SuspendableTimeProvider clock = new();
        using IHost host = Build(clock, simulator);
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        monitor.Start();
        await Wait.ForAsync(monitor.WaitForQuorumAsync());
        CancellationToken lost = monitor.QuorumLost;
        using IDisposable fault = simulator.Inject(SimulatorFault.Hang());
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.That(lost.WaitHandle.WaitOne(Wait.Bound));

        _ = host.Services.GetRequiredService<ILeaderElection>();
        Assert.That(WarningsOf(host), Has.Exactly(2).Items.And.All.Contains(nameof(SuspendableTimeProvider)));
    }

    private static string[] WarningsOf(IHost host) =>
    [
        .. host.Services.GetFakeLogCollector().GetSnapshot()
            .Where(static line => line.Id.Id == Warning).Select(static line => line.Message),
    ];

    private static IHost Build(TimeProvider clock, QuorumSimulator simulator)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFakeLogging();
        builder.Services.AddSingleton(clock);
        builder.Services.AddQuorumMonitor(settings =>
        {
            settings.Endpoint = simulator.Endpoint;
            settings.ConnectTimeout = Wait.Bound;
            settings.Assurance = QuorumAssurance.None;
            settings.MaxStaleness = clock is SuspendableTimeProvider ? TimeSpan.FromSeconds(59) : TimeSpan.FromSeconds(1);
        });
        builder.Services.AddLeaderElection("registered-clock", settings => settings.Endpoint = simulator.Endpoint);
        return builder.Build();
    }

    private sealed class NextYear : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddYears(1);
    }
}
