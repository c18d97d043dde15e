using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A service has the guarantees of its host, however it was registered and whatever monitor it has.</summary>
[NonParallelizable]
public sealed class ServiceRegistrationTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(1);

    public enum Registration
    {
        Singleton,
        Transient,
        InAWrapper,
    }

    [TearDown]
    public void ResetExitCode() => Environment.ExitCode = 0;

    [Test]
    public async Task Work_that_outlives_its_quorum_stops_a_host_that_ignores_failures(
        [Values] Registration registration, [Values] bool hasMonitorOfHost)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        using FakeQuorumMonitor fake = new();
        fake.SetQuorate();
        Work work = new();
        List<QuorateJob> jobs = [];
        using IHost host = Build(nodes, services => Add(services, registration, provider =>
        {
            jobs.Add(new QuorateJob(hasMonitorOfHost ? provider.GetRequiredService<IQuorumMonitor>() : fake, work));
            return jobs[^1];
        }));
        await host.StartAsync();
        await Wait.ForAsync(work.Started.Task);

        nodes.Cluster.Partition([1]);
        fake.SetInquorate();

        Assert.That(await Wait.ForErrorAsync(jobs[0].ExecuteTask!), Is.InstanceOf<TimeoutException>());
        Assert.That((IsStopping(host), Environment.ExitCode), Is.EqualTo((true, 1)));
    }

    [Test]
    public async Task Service_that_the_program_starts_itself_has_the_host_of_its_monitor()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        using IHost host = Build(nodes, static _ => { });
        using IHost other = Build(nodes, static _ => { });
        await host.StartAsync();
        await other.StartAsync();
        Work work = new();
        using QuorateJob job = new(host.Services.GetRequiredService<IQuorumMonitor>(), work);
        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(work.Started.Task);

        nodes.Cluster.Partition([1]);

        Assert.That(await Wait.ForErrorAsync(job.ExecuteTask!), Is.InstanceOf<TimeoutException>());
        Assert.That((IsStopping(host), IsStopping(other)), Is.EqualTo((true, false)));
    }

    [Test]
    public async Task Service_with_a_monitor_of_its_own_stops_only_the_host_that_has_started_it()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        using FakeQuorumMonitor fake = new();
        fake.SetQuorate();
        Work work = new();
        using IHost host = Build(nodes, services => services.AddHostedService(_ => new QuorateJob(fake, work)));
        using IHost other = Build(nodes, static _ => { });

        // As a test does that looks at its services.
        QuorateJob job = host.Services.GetServices<IHostedService>().OfType<QuorateJob>().Single();
        _ = other.Services.GetServices<IHostedService>();
        await host.StartAsync();
        await other.StartAsync();
        await Wait.ForAsync(work.Started.Task);

        fake.SetInquorate();

        Assert.That(await Wait.ForErrorAsync(job.ExecuteTask!), Is.InstanceOf<TimeoutException>());
        Assert.That((IsStopping(host), IsStopping(other)), Is.EqualTo((true, false)));
    }

    [Test]
    public async Task Service_with_a_monitor_of_its_own_keeps_its_host_if_the_program_starts_it_again()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        using FakeQuorumMonitor fake = new();
        fake.SetQuorate();
        using QuorateJob job = new(fake, new Work());
        job.Work.End.SetResult();
        using IHost host = Build(nodes, services => services.AddHostedService(_ => job));
        await host.StartAsync();
        await Wait.ForAsync(job.ExecuteTask!);
        await job.StopAsync(CancellationToken.None);
        job.Work = new Work();
        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(job.Work.Started.Task);

        fake.SetInquorate();

        Assert.That(await Wait.ForErrorAsync(job.ExecuteTask!), Is.InstanceOf<TimeoutException>());
        Assert.That(IsStopping(host));
    }

    // Otherwise the process would keep its term forever, and no other node could lead.
    [Test]
    public async Task Stop_of_one_hosted_leader_that_hangs_stops_the_host_after_its_shutdown_timeout()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using FakeLeaderElection election = new();
        election.Lead();
        Work work = new();
        using IHost host = Build(nodes, services => services
            .AddHostedService(_ => new LeaderJob(election, work))
            .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.Zero));
        await host.StartAsync();
        await Wait.ForAsync(work.Started.Task);
        LeaderJob job = host.Services.GetServices<IHostedService>().OfType<LeaderJob>().Single();

        await Wait.ForAsync(job.StopAsync(CancellationToken.None));

        Assert.That((IsStopping(host), Environment.ExitCode), Is.EqualTo((true, 1)));
        work.End.SetResult();
    }

    [Test]
    public async Task Stop_of_a_slow_service_that_the_program_has_started_does_not_stop_a_healthy_host(
        [Values] bool asksForHostedServices)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        FakeLogCollector logs = new();
        using IHost host = Build(nodes, services => services
            .AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(logs)))
            .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.Zero));
        await host.StartAsync();
        if (asksForHostedServices)
        {
            _ = host.Services.GetServices<IHostedService>();
        }

        Work work = new();
        using QuorateJob job = new(host.Services.GetRequiredService<IQuorumMonitor>(), work);
        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(work.Started.Task);

        Task stopping = job.StopAsync(CancellationToken.None);
        await Wait.UntilAsync(
            () => stopping.IsCompleted || logs.GetSnapshot().Any(static line => line.Id.Name == "StopWaitsForWork"),
            "the end of the grace");
        work.End.SetResult();
        await Wait.ForAsync(stopping);

        Assert.That((IsStopping(host), Environment.ExitCode), Is.EqualTo((false, 0)));
    }

    [Test]
    public async Task Planned_stop_waits_for_a_leader_that_takes_longer_than_its_grace(
        [Values] Registration registration)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using FakeLeaderElection election = new();
        election.Lead();
        Work work = new();
        FakeLogCollector logs = new();
        using IHost host = Build(nodes, services => Add(
            services.AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(logs))),
            registration,
            _ => new LeaderJob(election, work)));
        await host.StartAsync();
        await Wait.ForAsync(work.Started.Task);

        Task stopping = host.StopAsync();
        await Wait.UntilAsync(
            () => stopping.IsCompleted || logs.GetSnapshot().Any(static line => line.Id.Name == "StopWaitsForWork"),
            "the end of the grace");
        bool hasWaited = !stopping.IsCompleted;
        work.End.SetResult();
        await Wait.ForAsync(stopping);

        Assert.That((hasWaited, Environment.ExitCode), Is.EqualTo((true, 0)));
    }

    [Test]
    public async Task Transient_service_is_constructed_once()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        using FakeQuorumMonitor fake = new();
        int constructed = 0;
        using IHost host = Build(nodes, services => services
            .AddKeyedQuorumMonitor("east", settings => settings.Endpoint = nodes[2].Endpoint)
            .AddTransient<IHostedService>(_ =>
            {
                constructed++;
                return new QuorateJob(fake, new Work());
            }));
        await host.StartAsync();
        await host.StopAsync();
        Assert.That(constructed, Is.EqualTo(1));
    }

    private static bool IsStopping(IHost host) =>
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;

    private static void Add(
        IServiceCollection services, Registration registration, Func<IServiceProvider, IHostedService> create) =>
        _ = registration switch
        {
            Registration.Singleton => services.AddSingleton(create),
            Registration.Transient => services.AddTransient(create),
            _ => services.AddHostedService(provider => new Wrapper(create(provider))),
        };

    // With these settings only the cluster takes quorum away, and a busy machine does not.
    private static IHost Build(SimulatorGroup nodes, Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<HostOptions>(static options =>
        {
            options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore;
            options.ShutdownTimeout = Wait.Bound;
        });
        builder.Services.AddQuorumMonitor(settings =>
        {
            settings.Endpoint = nodes[1].Endpoint;
            settings.Assurance = QuorumAssurance.None;
            settings.MaxStaleness = TimeSpan.FromMinutes(10);
        });
        add(builder.Services);
        return builder.Build();
    }

    // Ignores its cancellation token.
    private sealed class Work
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource End { get; } = new();

        public Task RunAsync()
        {
            Started.SetResult();
            return End.Task;
        }
    }

    private sealed class QuorateJob(IQuorumMonitor monitor, Work work)
        : QuorateBackgroundService(monitor, new() { Grace = Grace })
    {
        public Work Work { get; set; } = work;

        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Work.RunAsync();
    }

    private sealed class LeaderJob(ILeaderElection election, Work work)
        : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => work.RunAsync();
    }

    private sealed class Wrapper(IHostedService inner) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => inner.StopAsync(cancellationToken);
    }
}
