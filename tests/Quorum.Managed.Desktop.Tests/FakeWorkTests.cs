using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>The fakes with work whose time runs out.</summary>
public sealed class FakeWorkTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    [Test]
    public async Task Strict_work_is_cancelled_before_its_lease_ends_on_a_fake_clock()
    {
        FakeTimeProvider clock = new();
        using FakeQuorumMonitor monitor = new(timeProvider: clock);
        Work work = new();
        Task<bool> running = monitor.RunWhileQuorateAsync(
            work.RunAsync, new() { Strict = true, Grace = TimeSpan.FromSeconds(1), Restart = false });
        monitor.SetQuorate([1, 2, 3], TimeSpan.FromSeconds(10));
        await Wait.UntilAsync(() => work.Running == 1, "the work");

        clock.Advance(TimeSpan.FromSeconds(9.5));
        Assert.That(await Wait.ForAsync(running), Is.False);
        Assert.That(monitor.Current.IsQuorate);

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.That(monitor.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.LeaseExpired));
    }

    [Test]
    public async Task Lease_ends_on_the_systems_clock()
    {
        using FakeQuorumMonitor monitor = new();
        TaskCompletionSource expired = new();
        monitor.Changed += (_, now) => _ = now.UnknownReason == QuorumUnknownReason.LeaseExpired && expired.TrySetResult();
        monitor.SetQuorate([1, 2, 3], Short);
        await Wait.ForAsync(expired.Task);
        Assert.That(monitor.QuorumLost.IsCancellationRequested);
    }

    [Test]
    public async Task Work_that_outlives_its_grace_ends_the_call_with_a_timeout()
    {
        using FakeQuorumMonitor monitor = new();
        using CancellationTokenSource end = new();
        Work work = new();
        Task running = monitor.RunWhileQuorateAsync(_ => work.RunAsync(end.Token), new() { Grace = Short });
        monitor.SetQuorate();
        await Wait.UntilAsync(() => work.Running == 1, "the work");

        monitor.SetInquorate();
        await Wait.UntilAsync(() => running.IsCompleted, "the end of the call");
        await Assert.ThatAsync(() => running, Throws.InstanceOf<TimeoutException>());
        await end.CancelAsync();
    }

    [Test]
    public async Task Term_of_a_leader_that_is_cut_off_ends_on_the_systems_clock()
    {
        await using FakeLeaderElection election = new();
        using CancellationTokenSource stop = new();
        Work work = new();
        Task running = election.RunWhileLeaderAsync((_, lost) => work.RunAsync(lost), null, stop.Token);
        election.Lead(TimeSpan.FromSeconds(2));
        await Wait.UntilAsync(() => work.Running == 1, "the work");

        election.CutOff();
        await Wait.UntilAsync(() => work.Running == 0 && election.Current is null, "the end of the term");
        await stop.CancelAsync();

        // A busy machine can delay the work's end beyond its grace.
        await Assert.ThatAsync(
            () => running, Throws.InstanceOf<OperationCanceledException>().Or.InstanceOf<TimeoutException>());
    }
}
