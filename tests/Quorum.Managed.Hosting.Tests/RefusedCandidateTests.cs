using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host whose candidate has the default source, and finds Pacemaker at its start.</summary>
public sealed class RefusedCandidateTests
{
    private readonly string _name = "refused-" + Guid.NewGuid().ToString("N");
    private SimulatorGroup _nodes;
    private CpgConnection _pacemaker;

    [SetUp]
    public async Task StartPacemaker()
    {
        _nodes = SimulatorGroup.Start(3);
        _pacemaker = await CpgConnection.ConnectAsync(PatientOptions.At(QuorumEndpoint.Parse(_nodes[2].Endpoint)));
        await _pacemaker.JoinAsync("crmd\0");
    }

    [TearDown]
    public async Task StopPacemaker()
    {
        await _pacemaker.DisposeAsync();
        await _nodes.DisposeAsync();
    }

    // The program's Main returns 0, and catches nothing.
    [Test]
    public async Task Host_says_why_stops_its_services_and_ends_with_64()
    {
        await using NodeProcess host = NodeProcess.Start(
            ["dotnet", typeof(HungHost).Assembly.Location, _nodes[1].Endpoint, $"{Hang.IgnoresTheToken}",
                $"{LeaderSource.Automatic}", _name]);

        Assert.That(await host.ReadLineAsync(Wait.Bound), Is.EqualTo("the state is saved"), host.Error);
        CommandResult end = await host.WaitAsync(Wait.Bound);

        Assert.That(end.ExitCode, Is.EqualTo(64), end.Error);
        Assert.That(end.Error, Does.Contain("Leader is refused, so the host stops with exit code 64. This process"));
        Assert.That(end.Error, Does.Contain("Source is not set").And.Not.Contain("   at "));
    }

    [Test]
    public async Task Host_that_ignores_failed_services_keeps_running()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLeaderElection(_name, settings => settings.Endpoint = _nodes[1].Endpoint)
            .AddHostedService<Job>()
            .Configure<HostOptions>(static options =>
                options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore);
        using IHost host = builder.Build();
        await host.StartAsync();

        Job job = host.Services.GetServices<IHostedService>().OfType<Job>().Single();
        await Assert.CatchAsync<InvalidOperationException>(() => Wait.ForAsync(job.ExecuteTask!));

        IHostApplicationLifetime lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        Assert.That(lifetime.ApplicationStopping.IsCancellationRequested, Is.False);
        await host.StopAsync();
    }

    private sealed class Job(ILeaderElection election) : LeaderBackgroundService(election)
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => Task.CompletedTask;
    }
}
