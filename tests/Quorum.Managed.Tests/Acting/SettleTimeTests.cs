using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class SettleTimeTests
{
    [Test]
    public async Task Default_grace_fits_the_lease_as_it_is_after_the_settle_time()
    {
        SuspendableTimeProvider time = new();
        using FakeQuorumMonitor monitor = new(timeProvider: time);
        TimeSpan settle = TimeSpan.FromSeconds(1);
        monitor.SetQuorate(lease: TimeSpan.FromMinutes(1));
        Task<bool> run =
            monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, new() { Strict = true, SettleTime = settle });

        monitor.SetQuorate(lease: 3 * settle);
        time.Advance(settle);

        Assert.That(await Wait.ForAsync(run));
    }
}
