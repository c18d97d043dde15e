using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A health check that fails says why, and says it once.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class FailingHealthCheckTests
{
    private readonly ServiceCollection _services = [];
    private readonly FakeLogCollector _logs = new();

    [Test]
    public async Task Each_check_logs_the_error_once_and_without_a_stack_trace()
    {
        QuorumException error = Assert.Catch<QuorumException>(static () => QuorumConnection.Connect(
            new() { Endpoint = QuorumEndpoint.Parse("abstract:quorum-without-daemon") }))!;
        await using FakeLeaderElection election = new("billing") { Error = error };
        using FakeQuorumMonitor monitor = new();
        monitor.SetUnknown(QuorumUnknownReason.Disconnected, error);
        _services.AddSingleton<IQuorumMonitor>(monitor).AddKeyedSingleton<ILeaderElection>("billing", election);
        _services.AddHealthChecks().AddQuorum().AddLeader("billing");

        await CheckAsync();

        string[] lines =
        [
            .. _logs.GetSnapshot().Where(static line => line.Level == LogLevel.Error)
                .Select(static line => $"{line.Message} {line.Exception}"),
        ];
        Assert.That(lines.Select(line => line.Split(error.Message).Length - 1), Is.EqualTo([1, 1]));
        Assert.That(lines, Has.None.Contains("\n"));
    }

    [Test]
    public async Task Check_of_an_unknown_election_names_it_and_those_that_exist()
    {
        _services.AddHealthChecks().AddLeader("Ledger", failureStatus: HealthStatus.Degraded);
        _services.AddLeaderElection("ledger");
        HealthReportEntry entry = (await CheckAsync()).Entries.Values.Single();
        Assert.That(entry.Status, Is.EqualTo(HealthStatus.Unhealthy));
        Assert.That(entry.Description, Does.Contain("AddLeaderElection(\"Ledger\")").And.Contain("'ledger'"));
    }

    [TestCase(null, "AddQuorumMonitor()")]
    [TestCase("east", "AddKeyedQuorumMonitor(\"east\")")]
    public async Task Check_without_a_monitor_names_the_missing_call(string? key, string call)
    {
        _services.AddHealthChecks().AddQuorum(serviceKey: key);
        HealthReportEntry entry = (await CheckAsync()).Entries.Values.Single();
        Assert.That(entry.Status, Is.EqualTo(HealthStatus.Unhealthy));
        Assert.That(entry.Description, Does.Contain(call));
    }

    [Test]
    public async Task Process_that_has_left_through_an_exception_says_so_until_it_is_a_candidate_again()
    {
        FakeLeaderSource source = new();
        await using LeaderElection election = new("billing", null, null, (_, _, _) => source) { Observes = false };
        _services.AddKeyedSingleton<ILeaderElection>("billing", election).AddHealthChecks().AddLeader("billing");
        FormatException bad = new("a bad record");
        _ = source.Give(1);
        Task failing = election.RunWhileLeaderAsync((_, _) => throw bad);
        await Assert.CatchAsync<FormatException>(() => Wait.ForAsync(failing));

        Assert.That(election.Error?.InnerException, Is.SameAs(bad));
        HealthReportEntry entry = (await CheckAsync()).Entries.Values.Single();
        Assert.That(entry.Description, Does.EndWith("This process has left the election after an exception."));
        Assert.That(entry.Data["error"], Does.Contain("has left the election 'billing'").And.Contain("a bad record"));

        using CancellationTokenSource stop = new();
        Task again = election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, null, stop.Token);
        Assert.That(election.Error, Is.Null);
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => again);
        Assert.That(election.Error, Is.Null);
    }

    [Test]
    public async Task Process_whose_other_work_continues_has_not_left()
    {
        FakeLeaderSource source = new();
        await using LeaderElection election = new("billing", null, null, (_, _, _) => source) { Observes = false };
        TaskCompletionSource done = new();
        Task other = election.RunWhileLeaderAsync((_, _) => done.Task);
        Task failing = election.RunWhileLeaderAsync(static (_, _) => throw new FormatException());
        _ = source.Give(1);
        await Assert.CatchAsync<FormatException>(() => Wait.ForAsync(failing));

        Assert.That(election.Error, Is.Null);
        done.SetResult();
        await Wait.ForAsync(other);
        Assert.That(election.Error, Is.Null);
    }

    private async Task<HealthReport> CheckAsync()
    {
        _services.AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(_logs)));
        await using ServiceProvider provider = _services.BuildServiceProvider();
        return await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
    }
}
