using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Work that must have ended before another node may act.</summary>
public sealed class StrictRunTests : MonitorFixture
{
    // The monitor asks once in each step.
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1.5);
    private TimeSpan _sinceProof;

    [Test]
    public void A_monitor_without_leases_refuses_it() =>
        Assert.That(
            () => Monitor.RunWhileQuorateAsync(_ => Task.CompletedTask, new() { Strict = true, Grace = Grace }),
            Throws.ArgumentException.With.Message.Contains("leased"));

    [Test]
    public async Task A_grace_that_does_not_fit_the_lease_is_refused_with_the_numbers_and_both_ways_out()
    {
        await using QuorumMonitor monitor = await StartAsync();
        Assert.That(
            async () => await monitor
                .RunWhileQuorateAsync(_ => Task.CompletedTask, new() { Grace = TimeSpan.FromSeconds(10) })
                .WaitAsync(Bound),
            Throws.InvalidOperationException.With.Message.Contains("10.0 s").And.Message.Contains("1.9 s")
                .And.Message.Contains("Use a shorter grace").And.Message.Contains("Strict = false"));
    }

    [Test]
    public async Task An_infinite_grace_is_refused_at_the_call()
    {
        await using QuorumMonitor monitor = StartMonitor(Step);
        RunWhileQuorateOptions options = new() { Grace = Timeout.InfiniteTimeSpan };
        Assert.That(
            void () => _ = monitor.RunWhileQuorateAsync(_ => Task.CompletedTask, options),
            Throws.ArgumentException.With.Message.Contains("finite").And.Message.Contains("Strict = false"));
    }

    [Test]
    public async Task Work_that_is_not_strict_may_have_a_grace_longer_than_the_lease()
    {
        await using QuorumMonitor monitor = await StartAsync();
        RunWhileQuorateOptions options = new() { Strict = false, Grace = TimeSpan.FromSeconds(10) };
        Assert.That(await monitor.RunWhileQuorateAsync(_ => Task.CompletedTask, options).WaitAsync(Bound));
    }

    [Test]
    public async Task Work_without_options_is_told_to_stop_while_the_lease_still_runs()
    {
        await using QuorumMonitor monitor = await StartAsync();
        TaskCompletionSource<CancellationToken> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenSource end = new();
        Task<bool> run = monitor.RunWhileQuorateAsync(
            lost =>
            {
                started.SetResult(lost);
                return Task.Delay(Timeout.Infinite, lost);
            },
            cancellationToken: end.Token);
        CancellationToken lost = await started.Task.WaitAsync(Bound);
        while (monitor.LeaseRemaining > TimeSpan.FromSeconds(0.9))
        {
            await PassStepAsync(proofs: false);
        }

        await Wait.UntilAsync(() => lost.IsCancellationRequested, "the cancellation");
        Assert.That(monitor.Current.IsQuorate);
        await end.CancelAsync();
        await Assert.ThatAsync(() => run.WaitAsync(Bound), Throws.InstanceOf<OperationCanceledException>());
    }

    [Test]
    public async Task Work_without_a_grace_of_its_own_runs_although_the_lease_is_shorter_than_10_s()
    {
        await using QuorumMonitor monitor = await StartAsync();
        Assert.That(
            await monitor.RunWhileQuorateAsync(_ => Task.CompletedTask, new() { Strict = true }).WaitAsync(Bound));
    }

    [Test]
    public async Task The_work_is_told_to_stop_when_the_grace_still_fits_into_the_lease()
    {
        await using QuorumMonitor monitor = await StartAsync();
        TaskCompletionSource started = new();
        TaskCompletionSource<TimeSpan?> stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> run = monitor.RunWhileQuorateAsync(
            async stop =>
            {
                await using CancellationTokenRegistration registration =
                    stop.Register(() => stopped.TrySetResult(monitor.LeaseRemaining));
                started.SetResult();
                await stopped.Task;
            },
            new() { Grace = Grace, Restart = false });
        await started.Task.WaitAsync(Bound);

        // While the lease is renewed, the work goes on.
        for (int i = 0; i < 300; i++)
        {
            await PassStepAsync(proofs: true);
        }

        Assert.That(stopped.Task.IsCompleted, Is.False);
        while (monitor.LeaseRemaining is { } left && left > Grace)
        {
            await PassStepAsync(proofs: false);
        }

        TimeSpan? remaining = await stopped.Task.WaitAsync(Bound);
        Assert.That(remaining, Is.InRange(Grace - Step, Grace));
        Assert.That(await run.WaitAsync(Bound), Is.False);
    }

    // corosync hangs or another node dies: the lease is not renewed. The work ends before it is told to stop.
    [Test]
    public async Task Work_that_ends_while_the_lease_is_late_runs_once([Values] bool fails)
    {
        await using QuorumMonitor monitor = await StartAsync();
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource end = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int starts = 0;
        Task<bool> run = monitor.RunWhileQuorateAsync(
            async _ =>
            {
                starts++;
                started.TrySetResult();
                await end.Task;
                if (fails)
                {
                    throw new IOException("the disk is full");
                }
            },
            new() { Strict = true, Grace = TimeSpan.FromSeconds(1) });
        await started.Task.WaitAsync(Bound);
        while (monitor.LeaseRemaining > TimeSpan.FromSeconds(1.2))
        {
            await PassStepAsync(proofs: false);
        }

        end.SetResult();
        if (fails)
        {
            Assert.That(async () => await run.WaitAsync(Bound), Throws.InstanceOf<IOException>());
        }
        else
        {
            Assert.That(await run.WaitAsync(Bound));
        }

        Assert.That(starts, Is.EqualTo(1));
    }

    [Test]
    public async Task Step_waits_until_the_lease_has_time_for_it()
    {
        await using QuorumMonitor monitor = await StartAsync();
        TimeSpan step = TimeSpan.FromSeconds(1.8);
        await monitor.WaitForLeaseAsync(step, CancellationToken.None).WaitAsync(Bound);
        while (monitor.LeaseRemaining > step)
        {
            await PassStepAsync(proofs: false);
        }

        Task late = monitor.WaitForLeaseAsync(step, monitor.QuorumLost);
        Assert.That(late.IsCompleted, Is.False);
        for (int i = 0; !late.IsCompleted; i++)
        {
            Assert.That(i, Is.LessThan(3000), "The lease is renewed, and the step still waits.");
            await PassStepAsync(proofs: true);
        }

        await late;
        Assert.That(monitor.LeaseRemaining, Is.GreaterThan(step));
    }

    [Test]
    public async Task Step_that_waits_for_the_lease_ends_with_quorum()
    {
        await using QuorumMonitor monitor = await StartAsync();
        TimeSpan step = TimeSpan.FromSeconds(1.8);
        while (monitor.LeaseRemaining > step)
        {
            await PassStepAsync(proofs: false);
        }

        Task late = monitor.WaitForLeaseAsync(step, monitor.QuorumLost);
        while (monitor.Current.IsQuorate)
        {
            await PassStepAsync(proofs: false);
        }

        Assert.That(async () => await late.WaitAsync(Bound), Throws.InstanceOf<OperationCanceledException>());
    }

    [Test]
    public async Task Step_that_never_fits_the_lease_is_refused()
    {
        await using QuorumMonitor monitor = await StartAsync();
        Assert.That(
            () => monitor.WaitForLeaseAsync(TimeSpan.FromSeconds(3), CancellationToken.None),
            Throws.InvalidOperationException.With.Message.Contains("A step of 3.0 s"));
        Assert.That(
            () => Monitor.WaitForLeaseAsync(TimeSpan.Zero, CancellationToken.None),
            Throws.InvalidOperationException.With.Message.Contains("Leased"));
    }

    [Test]
    public async Task First_proof_after_a_reload_has_shortened_the_timeouts_gives_the_shorter_lease()
    {
        await using QuorumMonitor monitor = await StartAsync();
        Daemon.Timing = LeaseScene.TimingOf(2920, 3504, 695);
        Moment start = Prove();
        await PassStepAsync(proofs: false);
        await PassStepAsync(proofs: false);
        Assert.That(monitor.Current.LeasedUntil - start, Is.EqualTo(TimeSpan.FromMilliseconds(3404)));
    }

    [Test]
    public async Task Proof_renews_no_lease_while_the_timeouts_cannot_be_read()
    {
        await using QuorumMonitor monitor = await StartAsync();
        Daemon.TimingError = new TimeoutException();
        await PassStepAsync(proofs: false);
        await PassStepAsync(proofs: false);
        long end = monitor.Current.LeaseEnd!.Value;
        while (monitor.Current.LeaseEnd is { } next)
        {
            Assert.That(next, Is.EqualTo(end));
            await PassStepAsync(proofs: true);
        }
    }

    [Test]
    public async Task Proof_renews_the_lease_before_the_next_question_is_due()
    {
        await using QuorumMonitor monitor = await StartAsync();
        await PassStepAsync(proofs: false);
        await PassStepAsync(proofs: false);
        ProofResult before = Daemon.Proof;
        _ = Prove();
        before.Replaced.Set();
        await Wait.UntilAsync(
            () => monitor.LeaseRemaining == TimeSpan.FromMilliseconds(LeaseScene.Lease), "the renewed lease");
    }

    // Until it knows the timeouts, the monitor asks every 5 s.
    [Test]
    public async Task A_first_notification_that_comes_late_ends_the_long_pause()
    {
        await using QuorumMonitor monitor = StartMonitor(probeInterval: null);
        TimeSpan pause = TimeSpan.FromSeconds(5);
        await Wait.UntilAsync(() => Time.IsArmed(pause, pause), "the long pause");
        Daemon.Say(true, Ring, All);
        await Wait.UntilAsync(() => Time.IsArmed(TimeSpan.Zero, TimeSpan.FromSeconds(0.2)), "the short pause");
    }

    private QuorumMonitor StartMonitor(TimeSpan? probeInterval)
    {
        Daemon.Timing = LeaseScene.TimingOf(3650, 4380, 869);
        Daemon.Token = new TotemTokenState(1000, 3, 3, 3);
        QuorumMonitor monitor = new(
            new()
            {
                Assurance = QuorumAssurance.Leased,
                MaxStaleness = TimeSpan.FromSeconds(20),
                ProbeInterval = probeInterval,
            },
            Time,
            Daemon.ConnectAsync);
        monitor.Start();
        return monitor;
    }

    private async Task<QuorumMonitor> StartAsync()
    {
        Daemon.Say(true, Ring, All);
        QuorumMonitor monitor = StartMonitor(Step);
        for (int i = 0; !monitor.Current.IsQuorate; i++)
        {
            Assert.That(i, Is.LessThan(3000), $"The monitor says: {monitor.Current}");
            await PassStepAsync(proofs: true);
        }

        return monitor;
    }

    private Moment Prove()
    {
        _sinceProof = TimeSpan.Zero;
        Daemon.Proof = new ProofResult(new RingProof(Ring, Time.Now()), null);
        return Time.Now();
    }

    private async Task PassStepAsync(bool proofs)
    {
        _sinceProof += Step;
        if (proofs && _sinceProof >= TimeSpan.FromMilliseconds(LeaseScene.MessageInterval))
        {
            _ = Prove();
        }

        // A step that waits for the lease has a shorter timer, which must not pass for the monitor's.
        await StepAsync(Step, shortest: Step);
    }
}
