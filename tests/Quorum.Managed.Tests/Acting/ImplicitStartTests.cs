using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ImplicitStartTests : MonitorFixture
{
    [Test]
    public async Task Call_that_waits_starts_the_monitor([Values("run", "quorum", "lease", "watch")] string call)
    {
        await using QuorumMonitor monitor =
            new(new() { Assurance = QuorumAssurance.Leased }, Time, Daemon.ConnectAsync);
        using CancellationTokenSource stop = new();

        _ = call switch
        {
            "run" => monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, null, stop.Token),
            "quorum" => monitor.WaitForQuorumAsync(stop.Token),
            "lease" => monitor.WaitForLeaseAsync(TimeSpan.Zero, stop.Token),
            _ => monitor.WatchAsync(stop.Token).FirstAsync(stop.Token).AsTask(),
        };

        Assert.That(monitor.Current.UnknownReason, Is.Not.EqualTo(QuorumUnknownReason.NotStarted));
        await stop.CancelAsync();
    }

    [Test]
    public async Task Call_that_is_already_cancelled_starts_nothing()
    {
        await Assert.ThatAsync(
            () => Wait.ForAsync(Monitor.WaitForQuorumAsync(new CancellationToken(canceled: true))),
            Throws.InstanceOf<OperationCanceledException>());

        Assert.That(Monitor.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotStarted));
    }

    [Test]
    public async Task Wait_for_a_lease_ends_when_its_monitor_is_disposed([Values] bool isDisposedFirst)
    {
        QuorumMonitor monitor = new(new() { Assurance = QuorumAssurance.Leased }, Time, Daemon.ConnectAsync);
        await (isDisposedFirst ? monitor.DisposeAsync() : default);
        Task waiting = WaitAsync();

        await monitor.DisposeAsync();
        await Wait.UntilAsync(
            () =>
            {
                Time.Advance(TimeSpan.FromMilliseconds(10));
                return waiting.IsCompleted;
            },
            "the end of the wait");
        await Assert.CatchAsync<ObjectDisposedException>(() => waiting);

        async Task WaitAsync() => await monitor.WaitForLeaseAsync(TimeSpan.Zero, CancellationToken.None);
    }
}
