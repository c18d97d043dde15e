using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// The program has created a monitor or an election itself. The host has another one with that name, whose ExitDelay is
/// "never".
/// </summary>
[TestFixture(null, -1)]
[TestFixture("00:00:01", 1000)]
[TestFixture("00:00:05", 5000)]
public sealed class OwnExitDelayTests(string? own, int milliseconds)
{
    private const string NoDaemon = "abstract:quorum-without-daemon";

    [Test]
    public async Task Election_gets_the_setting_of_the_host_only_if_it_has_none([Values] bool isBound)
    {
        LeaderElectionOptions options = isBound ? Bind(new LeaderElectionOptions())
            : own is null ? new() : new() { ExitDelay = TimeSpan.FromMilliseconds(milliseconds) };
        ExitDelayTests.RealTerm term = new(new FakeTerm(token: 7, end: null));
        await using LeaderElection election =
            new("billing", options, new SuspendableTimeProvider(), (_, _, _) => term) { Observes = false };
        await AssertDelayAsync(work => election.RunWhileLeaderAsync((_, lost) => work(lost)));
    }

    [Test]
    public async Task Monitor_gets_the_setting_of_the_host_only_if_it_has_none([Values] bool isBound)
    {
        QuorumMonitorOptions options = isBound ? Bind(new QuorumMonitorOptions())
            : own is null ? new() : new() { ExitDelay = TimeSpan.FromMilliseconds(milliseconds) };
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using QuorumMonitor monitor = new(options with { Connection = PatientOptions.At(simulator.Endpoint) });
        monitor.Start();
        await AssertDelayAsync(work => monitor.RunWhileQuorateAsync(work));
    }

    private T Bind<T>(T options)
    {
        new ConfigurationBuilder().AddInMemoryCollection([new("ExitDelay", own)]).Build().Bind(options);
        return options;
    }

    private async Task AssertDelayAsync(Func<Func<CancellationToken, Task>, Task> run)
    {
        PeriodWork? work = null;
        await Wait.ForAsync(run(_ => Task.FromResult(work = PeriodWork.Current)));

        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddQuorumMonitor(static settings =>
                (settings.Endpoint, settings.ExitDelay) = (NoDaemon, Timeout.InfiniteTimeSpan))
            .AddLeaderElection("billing", static settings =>
                (settings.Endpoint, settings.ExitDelay) = (NoDaemon, Timeout.InfiniteTimeSpan));
        using IHost host = builder.Build();
        _ = host.Services.GetServices<IHostedService>();
        Assert.That(
            host.Services.GetRequiredService<ServiceHost>().ExitDelayOf(work!),
            Is.EqualTo(TimeSpan.FromMilliseconds(milliseconds)));
    }
}
