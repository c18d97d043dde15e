using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// A service whose node is cut off must have its whole grace before others may act. The clock stops just before that
/// moment, and then moves to it and no further.
/// </summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class EarlyStopTests
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Instant = TimeSpan.FromMilliseconds(1);

    private readonly SuspendableTimeProvider _time = new();
    private readonly TaskCompletionSource<CancellationToken> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Ends work that was never cancelled. The election would wait for that work forever, because the clock is fake.
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Test]
    public async Task Strict_service_is_cancelled_one_grace_before_the_lease_ends()
    {
        using FakeQuorumMonitor monitor = new(timeProvider: _time);
        monitor.SetQuorate(lease: Lease);
        using StrictJob job = new(monitor, WorkAsync);
        await AssertCancelledInTimeAsync(job, cutOff: static () => { });
    }

    [Test]
    public async Task Leader_service_is_cancelled_one_grace_before_the_term_ends()
    {
        await using FakeLeaderElection election = new("billing", _time);
        election.Lead(Lease);
        using LeaderJob job = new(election, WorkAsync);
        await AssertCancelledInTimeAsync(job, election.CutOff);
    }

    private Task WorkAsync(CancellationToken lost)
    {
        _ = _started.TrySetResult(lost);
        return _over.Task.WaitAsync(lost);
    }

    private async Task AssertCancelledInTimeAsync(BackgroundService job, Action cutOff)
    {
        await job.StartAsync(CancellationToken.None);
        CancellationToken lost = await Wait.ForAsync(_started.Task);
        cutOff();
        try
        {
            // Another thread cancels the work, so only the timer shows at once that this has not begun.
            _time.Jump(Lease - Grace - Instant);
            _time.Advance(TimeSpan.Zero);
            await Wait.UntilAsync(() => _time.IsArmed(Instant, Instant) || lost.IsCancellationRequested, "the timer");
            Assert.That(lost.IsCancellationRequested, Is.False, "It is cancelled too early.");

            _time.Advance(Instant);
            await Wait.UntilAsync(() => lost.IsCancellationRequested, "the cancellation");
        }
        finally
        {
            _over.SetResult();
        }

        await Wait.ForAsync(job.StopAsync(CancellationToken.None));
    }

    private sealed class StrictJob(IQuorumMonitor monitor, Func<CancellationToken, Task> work)
        : QuorateBackgroundService(monitor, new() { Strict = true, Grace = Grace })
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => work(quorumLost);
    }

    private sealed class LeaderJob(ILeaderElection election, Func<CancellationToken, Task> work)
        : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => work(lost);
    }
}
