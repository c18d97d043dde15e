namespace Quorum.Managed.Tests;

public sealed class ElectionLeaseLengthTests : SimulatorFixture
{
    [Test]
    public async Task Election_has_the_bounded_lease_although_the_timeouts_are_long()
    {
        await using ElectionLease lease = new(At(1), Time);
        await PassUntilAsync(() => lease.Facts is not null, "the timeouts");
        Assert.That(lease.Facts?.Length, Is.EqualTo(TimeSpan.FromMilliseconds(4280)));
    }
}
