using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host's service is a candidate from the end of the host's start to the beginning of its stop.</summary>
public sealed class HostCandidateTests : HostFixture
{
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(10);

    private FakeLeaderElection _election;
    private Job _job;

    [SetUp]
    public void CreateJob()
    {
        _election = new("billing");
        _job = new(_election);
    }

    [TearDown]
    public async Task DisposeJob()
    {
        _job.Dispose();
        await _election.DisposeAsync();
    }

    [Test]
    public async Task Work_begins_only_when_the_host_has_started_and_a_slow_start_is_explained()
    {
        TaskCompletionSource check = new();
        using IHost host = BuildHost(new SlowService(check.Task));
        _election.Lead();
        Task starting = host.StartAsync();

        await Wait.UntilAsync(() => _job.Runs > 0 || Time.IsArmed(SlowStart, SlowStart), "the wait for the start");
        Assert.That(_job.Runs, Is.Zero);
        Time.Advance(SlowStart);
        await LoggedAsync(
            "Job cannot lead billing yet, because the host has not finished starting. If the start waits for the work "
            + "of this service, it never ends: call ILeaderElection.RunWhileLeaderAsync for such work instead");
        Assert.That(_job.Runs, Is.Zero);

        check.SetResult();
        await Wait.ForAsync(starting);
        await Wait.UntilAsync(() => _job.Runs == 1, "the work");
        await host.StopAsync();
    }

    [Test]
    public async Task Host_whose_start_fails_has_never_worked()
    {
        TaskCompletionSource check = new();
        using (IHost host = BuildHost(new SlowService(check.Task)))
        {
            _election.Lead();
            Task starting = host.StartAsync();
            await Wait.UntilAsync(() => _job.Runs > 0 || Time.IsArmed(SlowStart, SlowStart), "the wait for the start");
            check.SetException(new FormatException());
            await Assert.CatchAsync<FormatException>(() => Wait.ForAsync(starting));
        }

        await _job.StopAsync(CancellationToken.None);
        Assert.That((_job.Runs, _job.ExecuteTask!.Status), Is.EqualTo((0, TaskStatus.RanToCompletion)));
    }

    [Test]
    public async Task Start_that_needs_a_leader_can_call_RunWhileLeaderAsync()
    {
        _election.Lead();
        using IHost host = BuildHost(new Migration(_election));
        await Wait.ForAsync(host.StartAsync());
        await host.StopAsync();
    }

    [Test]
    public async Task Standby_leaves_the_election_when_its_host_begins_to_stop()
    {
        using IHost host = BuildHost();
        await host.StartAsync();
        await LeadAndFollowAsync();

        BeginToStop(host);

        await Wait.ForAsync(_job.ExecuteTask!);
        _election.Lead();
        Assert.That((_job.Runs, _election.Current), Is.EqualTo((1, (Leadership?)null)));
        await host.StopAsync();
    }

    // The host calls the handler that was added last first, and programs sleep there to drain their requests.
    [Test]
    public async Task Standby_that_wins_while_a_handler_of_the_stop_blocks_gives_the_term_back()
    {
        using IHost host = BuildHost();
        await host.StartAsync();
        await LeadAndFollowAsync();
        using CancellationTokenRegistration handler = LifetimeOf(host).ApplicationStopping.Register(() =>
        {
            _election.Lead();
            Wait.UntilAsync(() => _job.Runs > 1 || _job.ExecuteTask!.IsCompleted, "the term").GetAwaiter().GetResult();
        });

        BeginToStop(host);

        Assert.That((_job.Runs, _job.ExecuteTask!.Status), Is.EqualTo((1, TaskStatus.RanToCompletion)));
        await Wait.UntilAsync(() => _election.Leader is null, "the end of the term");
        await host.StopAsync();
    }

    [Test]
    public async Task Leader_works_until_its_service_is_stopped()
    {
        using IHost host = BuildHost();
        await host.StartAsync();
        _election.Lead();
        await Wait.UntilAsync(() => _job.Runs == 1, "the work");

        BeginToStop(host);
        Assert.That(_election.Current?.Lost.IsCancellationRequested, Is.False);

        await Wait.ForAsync(host.StopAsync());
        Assert.That(_election.Current, Is.Null);
    }

    [Test]
    public async Task Leader_that_loses_its_term_while_its_host_stops_leaves_the_election()
    {
        using IHost host = BuildHost();
        await host.StartAsync();
        _election.Lead();
        await Wait.UntilAsync(() => _job.Runs == 1, "the work");

        BeginToStop(host);
        _election.Follow();

        await Wait.ForAsync(_job.ExecuteTask!);
        Assert.That(_job.Runs, Is.EqualTo(1));
        await host.StopAsync();
    }

    [Test]
    public async Task Service_that_a_test_takes_from_a_host_that_never_runs_works_at_once()
    {
        using IHost host = BuildHost();
        _election.Lead();
        await host.Services.GetServices<IHostedService>().OfType<Job>().Single().StartAsync(CancellationToken.None);
        await Wait.UntilAsync(() => _job.Runs == 1, "the work");
        await _job.StopAsync(CancellationToken.None);
    }

    private static IHostApplicationLifetime LifetimeOf(IHost host) =>
        host.Services.GetRequiredService<IHostApplicationLifetime>();

    private static void BeginToStop(IHost host) => LifetimeOf(host).StopApplication();

    // Afterwards the service is known to be a standby.
    private async Task LeadAndFollowAsync()
    {
        _election.Lead();
        await Wait.UntilAsync(() => _job.Runs == 1, "the work");
        _election.Follow();
        await LoggedAsync("Job ended");
    }

    private IHost BuildHost(IHostedService? later = null) => Build(builder =>
    {
        WithHostClock(builder.Services).AddLeaderElection("billing").AddSingleton<ILeaderElection>(_election)
            .AddSingleton<IHostedService>(_job);
        if (later is not null)
        {
            builder.Services.AddSingleton(later);
        }
    });

    private sealed class Job(ILeaderElection election) : LeaderBackgroundService(election, new() { Grace = Bound })
    {
        private int _runs;

        public int Runs => Volatile.Read(ref _runs);

        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
        {
            Interlocked.Increment(ref _runs);
            return Task.Delay(Timeout.Infinite, lost);
        }
    }

    private sealed class SlowService(Task start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Migration(ILeaderElection election) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, cancellationToken: cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
