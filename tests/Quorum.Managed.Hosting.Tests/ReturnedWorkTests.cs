using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A leader's work that returns, as when it has only started a timer.</summary>
public sealed class ReturnedWorkTests
{
    [Test]
    public async Task Work_that_returns_while_its_term_goes_on_is_warned_of()
    {
        string[] warnings = await RunAsync(static (_, _) => Task.CompletedTask);
        Assert.That(warnings, Has.Length.EqualTo(1));
        Assert.That(warnings[0], Does.StartWith("Job has returned").And.Contain("asks for the lead of billing"));
    }

    [Test]
    public async Task Work_that_returns_beside_another_job_is_said_to_run_nowhere()
    {
        FakeLogger logger = new();
        await using FakeLeaderElection election = new("billing");
        using Job other = new(election, new FakeLogger(), static (_, lost) => Task.Delay(Timeout.Infinite, lost));
        using Job job = new(election, logger, static (_, _) => Task.CompletedTask);
        election.Lead();
        await other.StartAsync(CancellationToken.None);
        await Wait.UntilAsync(() => election.Current is not null, "the other job");

        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(job.ExecuteTask!);
        await other.StopAsync(CancellationToken.None);

        Assert.That(logger.LatestRecord.Message, Does.Contain("now runs nowhere").And.Not.Contain("given up"));
    }

    [Test]
    public async Task Work_that_returns_because_it_has_resigned_is_not() =>
        Assert.That(await RunAsync(static (election, lost) => election.ResignAsync(lost)), Is.Empty);

    [Test]
    public async Task Warning_says_where_to_stop_and_to_end_running_jobs() => Assert.That(
        (await RunAsync(static (_, _) => Task.CompletedTask)).Single(),
        Does.Contain("'finally'").And.Contain("'using'").And.Contain("cancel running jobs and wait for them"));

    private static async Task<string[]> RunAsync(Func<ILeaderElection, CancellationToken, Task> work)
    {
        FakeLogger logger = new();
        await using FakeLeaderElection election = new("billing");
        using Job job = new(election, logger, work);
        election.Lead();
        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(job.ExecuteTask!);
        return
        [
            .. logger.Collector.GetSnapshot().Where(static line => line.Level == LogLevel.Warning)
                .Select(static line => line.Message),
        ];
    }

    private sealed class Job(
        ILeaderElection election, ILogger logger, Func<ILeaderElection, CancellationToken, Task> work)
        : LeaderBackgroundService(election, new() { Restart = false }, logger)
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
            work(Election, lost);
    }
}
