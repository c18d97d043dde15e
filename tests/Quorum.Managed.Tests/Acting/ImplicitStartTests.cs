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
}
