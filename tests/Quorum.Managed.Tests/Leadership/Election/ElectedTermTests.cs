using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

// How long an elected term lasts, and what its process says when the term ends.
[Category(Lane.Slow)]
public sealed class ElectedTermTests : SimulatorFixture
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    [Test]
    public async Task Long_term_outlasts_the_lease_of_a_monitor_in_the_same_process()
    {
        await using QuorumMonitor monitor = new(new() { Connection = At(1), Assurance = QuorumAssurance.Leased }, Time);
        monitor.Start();
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the lease");
        await using LeaderElection election = Create(1, Duration);
        SharedTerm term = await LeadAsync(election);

        LoseMessages();
        await TickUntilAsync(() => monitor.Current.UnknownReason == QuorumUnknownReason.LeaseExpired);
        Assert.That(term.RenewOrExpire() > Time.Now(), term.Term.EndReason);
        term.LeaveAndEndIfLast();
    }

    // The duration counts from the last renewal, which can be some seconds older than the loss.
    [Test]
    public async Task Default_term_outlasts_the_short_lease_and_ends_within_15_s()
    {
        await using LeaderElection election = Create(1, null);
        SharedTerm term = await LeadAsync(election);

        LoseMessages();
        Moment lost = Time.Now();
        await TickUntilAsync(() => term.RenewOrExpire() - Time.Now() < TimeSpan.FromSeconds(1));
        TimeSpan? length = term.RenewOrExpire() - lost;
        term.LeaveAndEndIfLast();
        Assert.That(length, Is.InRange(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(15)));
    }

    [Test]
    public async Task Default_duration_that_is_too_short_is_logged_with_the_value_to_set()
    {
        ConcurrentQueue<string> warnings = [];
        await using LeaderElection election = Create(1, null);
        election.Status.Warned += warnings.Enqueue;
        SharedTerm term = await LeadAsync(election);

        await TickUntilAsync(() => !warnings.IsEmpty);
        term.LeaveAndEndIfLast();
        Assert.That(warnings.Single(), Does.Contain("is 15 s").And.Match(@"This cluster needs 4\d s"));
    }

    [Test]
    public async Task Cluster_of_one_node_needs_no_longer_duration()
    {
        await using SimulatorGroup one =
            SimulatorGroup.Start(new SimulatedCluster(1), new() { TokenTimeout = TimeSpan.FromSeconds(10) });
        await using ElectionLease lease = new(PatientOptions.At(one[1].Endpoint), Time);
        await PassUntilAsync(() => lease.Current is not null, "the lease");
        Assert.That(lease.NeededDuration, Is.Null);
    }

    [Test]
    public async Task Long_term_ends_soon_when_corosync_says_no()
    {
        await using LeaderElection election = Create(1, Duration);
        SharedTerm term = await LeadAsync(election);
        Moment cut = Time.Now();

        Nodes.Cluster.Partition([1]);
        await TickUntilAsync(() => term.IsLost);
        term.LeaveAndEndIfLast();
        Assert.That(term.Term.EndReason, Does.Contain("not quorate"));
        Assert.That(Time.Now() - cut, Is.LessThan(Duration / 2));
    }

    [Test]
    public async Task Term_whose_messages_are_lost_names_the_option()
    {
        await using LeaderElection election = Create(1, null);
        SharedTerm term = await LeadAsync(election);

        LoseMessages();
        await TickUntilAsync(() => term.IsLost);
        term.LeaveAndEndIfLast();
        Assert.That(term.Term.EndReason, Does.Contain("not renewed in time").And.Contain("LeaseDuration"));
        Assert.That(term.Term.EndReason, Does.Contain("CPU limit"));
        Assert.That(term.Term.EndReason, Does.Match(@"This cluster needs \d+ s"));
    }

    [Test]
    public async Task Term_of_a_suspended_process_says_that_and_not_the_option([Values] bool hasDuration)
    {
        await using LeaderElection election = Create(1, hasDuration ? Duration : null);
        SharedTerm term = await LeadAsync(election);

        Time.Pause(60);
        _ = term.RenewOrExpire();
        term.LeaveAndEndIfLast();
        Assert.That(term.Term.EndReason, Does.Contain("suspended").And.Not.Contain("LeaseDuration"));
        Assert.That(term.Term.EndReason, Does.Contain("paused for about 60 s"));
    }

    [Test]
    public async Task Short_pause_does_not_hide_that_messages_are_lost()
    {
        await using LeaderElection election = Create(1, null);
        SharedTerm term = await LeadAsync(election);

        LoseMessages();
        await TickUntilAsync(() => term.RenewOrExpire() - Time.Now() < TimeSpan.FromSeconds(1));
        Time.Pause(1.2);
        _ = term.RenewOrExpire();
        term.LeaveAndEndIfLast();
        Assert.That(term.Term.EndReason, Does.Contain("messages did not get through").And.Contain("LeaseDuration"));
        Assert.That(term.Term.EndReason, Does.Contain("paused for about 1.2 s"));
    }

    // The work is told to stop one grace before the end, and a renewal can come before anybody asks why.
    [Test]
    public async Task Term_that_looks_healthy_just_after_a_pause_names_the_pause()
    {
        await using LeaderElection election = Create(1, Duration);
        SharedTerm term = await LeadAsync(election);

        Time.Pause(1.2, collecting: 1.1);
        string? reason = term.EndReason;
        term.LeaveAndEndIfLast();
        Assert.That(reason, Does.Contain("paused for about 1.2 s, and garbage collection took 1.1 s"));
    }

    [Test]
    public async Task Candidate_with_another_duration_is_logged_with_its_node_and_both_values()
    {
        ConcurrentQueue<string> warnings = [];
        await using LeaderElection election = Create(1, Duration);
        election.Status.Warned += warnings.Enqueue;
        SharedTerm term = await LeadAsync(election);

        await using CpgConnection other = await JoinAsync(2, ElectionGroups.Candidates(Name));
        await other.SendAsync(
            new ElectionMessage(ElectionMessageKind.Idle, 1, 1, 0, TimeSpan.FromSeconds(4)).ToBytes());
        await Wait.UntilAsync(() => !warnings.IsEmpty, "the warning");
        term.LeaveAndEndIfLast();
        Assert.That(warnings.Single(), Does.Contain("node 2 has 4 s").And.Contain("600 s"));
    }

    [Test]
    public async Task Election_leads_on_a_fake_clock([Values(2000, 2026, 2300)] int year)
    {
        FakeTimeProvider clock = new(new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using LeaderElection election = new(Name, new() { Connection = At(1) }, clock);
        Task<bool> run = election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask);
        await Wait.UntilAsync(
            () =>
            {
                clock.Advance(Tick);
                return run.IsCompleted;
            },
            "the work of the leader");
        Assert.That(await run, Is.True);
    }

    [Test]
    public async Task Election_says_that_corosync_is_too_old_if_it_lacks_model_v1()
    {
        using RawOldDaemon daemon = new(is2x: false);
        daemon.Say(true, 9, 1, 2, 3);
        await using ElectionLease lease = new(PatientOptions.At(daemon.Endpoint), new MonitorClock());
        await Wait.UntilAsync(() => lease.Problem?.Message.Contains("Upgrade it to 3.1.6") == true, "the reason");
    }

    private LeaderElection Create(uint node, TimeSpan? duration) =>
        new(Name, new() { Connection = At(node), LeaseDuration = duration }, Time);

    private void LoseMessages() => Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);

    private async Task<SharedTerm> LeadAsync(LeaderElection election)
    {
        Task<SharedTerm> entering = election.EnterTermAsync(null, CancellationToken.None);
        await TickUntilAsync(() => entering.IsCompleted);
        return await entering;
    }

    // The clock waits for the election's next step, so a busy machine does not look like a suspension.
    private Task TickUntilAsync(Func<bool> condition) => Wait.UntilAsync(
        () =>
        {
            Time.Advance(Time.IsArmed(Tick, Tick) ? Tick : Tick / 100);
            return condition();
        },
        "what the test waits for");
}
