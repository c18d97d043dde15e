using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What a process says about a term that it has lost.</summary>
public sealed class StoppedLeaderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // It asks at once, before a message can have brought the news.
    [Test]
    public async Task Process_stops_naming_itself_as_soon_as_its_term_is_lost()
    {
        SuspendableTimeProvider time = new();
        FakeLeaderSource source = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        LeaderElectionOptions options = new() { Connection = PatientOptions.At(simulator.Endpoint) };
        await using LeaderElection election = new("billing", options, time, (_, _, _) => source);
        _ = source.Give(1, time.Now() + (2 * Second));
        SharedTerm term = await Wait.ForAsync(election.EnterTermAsync(null, CancellationToken.None));
        await Wait.UntilAsync(() => election.Leader is not null, "the notice");

        term.Forfeit();
        LeaderInfo? named = election.Leader;
        term.LeaveAndEndIfLast();

        Assert.That(named, Is.Null);
    }

    // Two jobs keep their term in turn: each enters it again after it has stopped, and waits there for a renewal.
    [Test]
    public async Task Health_check_does_not_name_a_process_that_keeps_its_term_but_has_stopped_its_work()
    {
        SuspendableTimeProvider time = new();
        FakeLeaderSource source = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        LeaderElectionOptions options = new() { Connection = PatientOptions.At(simulator.Endpoint) };
        await using LeaderElection election = new("billing", options, time, (_, _, _) => source);
        _ = source.Give(1, time.Now() + (2 * Second));
        SharedTerm term = await Wait.ForAsync(election.EnterTermAsync(null, CancellationToken.None));
        await Wait.UntilAsync(() => election.Leader is not null, "the notice");

        LeaderHealthCheck check = new(election);
        HealthCheckResult result = await check.CheckHealthAsync(new() { Registration = new("a", check, null, null) });
        term.LeaveAndEndIfLast();

        Assert.That(result.Status, Is.EqualTo(HealthStatus.Unhealthy));
        Assert.That(result.Description, Is.EqualTo("Nobody is known to lead billing."));
    }

    [Test]
    public async Task Health_check_stays_healthy_and_says_that_no_program_leads_on_the_chosen_node()
    {
        FakeLeaderSource source = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey("quorum_managed.leader.billing", Protocol.CmapValue.Of("version=1 token=7 since=1"));
        LeaderElectionOptions options = new() { Connection = PatientOptions.At(simulator.Endpoint) };
        await using LeaderElection election = new("billing", options, null, (_, _, _) => source);
        LeaderHealthCheck check = new(election);
        HealthCheckContext context = new() { Registration = new("a", check, null, null) };
        election.Start();
        await Wait.UntilAsync(() => election.Leader is not null, "the chosen node");

        HealthCheckResult idle = await check.CheckHealthAsync(context);
        _ = source.Give(7);
        SharedTerm term = await Wait.ForAsync(election.EnterTermAsync(null, CancellationToken.None));
        await Wait.UntilAsync(() => !election.IsLeaderIdle, "the program's notice");
        HealthCheckResult led = await check.CheckHealthAsync(context);
        term.LeaveAndEndIfLast();
        await Wait.UntilAsync(() => election.IsLeaderIdle, "the end of the term");

        Assert.That((idle.Status, idle.Data["programLeads"]), Is.EqualTo((HealthStatus.Healthy, (object)false)));
        Assert.That(
            idle.Description,
            Is.EqualTo("Pacemaker has chosen node1 for billing, but no program is known to lead there."));
        Assert.That(led.Description, Is.EqualTo("node1 leads billing."));
        Assert.That(led.Data, Does.Not.ContainKey("programLeads"));
    }

    // The test keeps the term, as a second job does that is slower to stop. So the first job enters it again.
    [Test]
    public async Task Loss_is_logged_once_unless_work_has_started_again([Values] bool isRenewed)
    {
        SuspendableTimeProvider time = new();
        FakeLeaderSource source = new();
        await using LeaderElection election = new("billing", null, time, (_, _, _) => source) { Observes = false };
        ConcurrentQueue<string> logged = new();
        election.Status.Idled += why => logged.Enqueue(why.Text);
        FakeTerm given = source.Give(1, time.Now() + (2 * Second));
        given.Reason = static () => "late";
        SharedTerm term = await Wait.ForAsync(election.EnterTermAsync(null, CancellationToken.None));
        RunWhileLeaderOptions once = new() { Restart = false, Grace = Second };

        election.Status.WorkStops(term);
        if (isRenewed)
        {
            await Wait.ForAsync(election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, once));
        }
        else
        {
            (await Wait.ForAsync(election.EnterTermAsync(null, CancellationToken.None))).LeaveAndEndIfLast();
        }

        election.Status.WorkStops(term);
        term.LeaveAndEndIfLast();
        election.Status.Waits("last");
        await Wait.UntilAsync(() => logged.Contains("last"), "the last line");
        Assert.That(logged.Count(static text => text is "late"), Is.EqualTo(isRenewed ? 2 : 1));
    }
}
