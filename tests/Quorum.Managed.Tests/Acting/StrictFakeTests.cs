using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>A fake that was given a lease is as strict as a leased monitor.</summary>
public sealed class StrictFakeTests
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(4);

    private SuspendableTimeProvider _time = null!;
    private FakeQuorumMonitor _monitor = null!;

    [SetUp]
    public void CreateMonitor() => _monitor = new(timeProvider: _time = new());

    [TearDown]
    public void DisposeMonitor() => _monitor.Dispose();

    [Test]
    public async Task Work_is_cancelled_before_the_lease_ends()
    {
        _monitor.SetQuorate(lease: Lease);
        Task<bool> run = await StartWorkAsync(new() { Restart = false });

        _time.Advance(Lease / 2);

        Assert.That(await Wait.ForAsync(run), Is.False);
        Assert.That(_monitor.Current.IsQuorate);
    }

    [Test]
    public async Task Work_that_may_outlast_the_lease_starts_however_little_of_it_is_left()
    {
        _monitor.SetQuorate(lease: Lease);
        _time.Advance(Lease * 0.9);
        Assert.That(await Wait.ForAsync(RunAsync(new() { Strict = false, Grace = 2 * Lease })));
    }

    [Test]
    public async Task Work_without_a_lease_may_have_any_grace()
    {
        _monitor.SetQuorate();
        Assert.That(await Wait.ForAsync(RunAsync(new() { Grace = Timeout.InfiniteTimeSpan })));
    }

    [Test]
    public async Task Grace_that_does_not_fit_the_lease_is_refused()
    {
        Task<bool> run = RunAsync(new() { Grace = Lease });
        _monitor.SetQuorate(lease: Lease);
        await Assert.ThatAsync(
            () => Wait.ForAsync(run), Throws.InvalidOperationException.With.Message.Contains("Strict = false"));
    }

    [Test]
    public async Task Infinite_grace_is_refused_when_the_lease_comes()
    {
        Task<bool> run = RunAsync(new() { Grace = Timeout.InfiniteTimeSpan });
        _monitor.SetQuorate(lease: Lease);
        await Assert.ThatAsync(
            () => Wait.ForAsync(run), Throws.ArgumentException.With.Message.Contains("Strict = false"));
    }

    [Test]
    public async Task Step_that_does_not_fit_the_lease_is_refused()
    {
        _monitor.SetQuorate(lease: Lease);
        await Assert.ThatAsync(
            () => Wait.ForAsync(((IQuorumMonitor)_monitor).WaitForLeaseAsync(Lease, CancellationToken.None)),
            Throws.InvalidOperationException);
    }

    private Task<bool> RunAsync(RunWhileQuorateOptions options) =>
        _monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, options);

    private async Task<Task<bool>> StartWorkAsync(RunWhileQuorateOptions options)
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> run = _monitor.RunWhileQuorateAsync(
            lost =>
            {
                started.SetResult();
                return Task.Delay(Timeout.Infinite, lost);
            },
            options);
        await Wait.ForAsync(started.Task);
        return run;
    }
}
