namespace Quorum.Managed.Tests;

public sealed class RingFormingTests
{
    private static readonly TotemTokenState First = new(100, 9, 8, 7);
    private static readonly TotemTokenState Gathering = First with { GatherEntered = 10 };
    private static readonly TotemTokenState NextRing = new(110, 10, 9, 8);

    [Test]
    public void Ring_is_being_formed_from_a_gathering_until_the_next_ring()
    {
        RingForming ring = new();
        List<bool> forming = [];

        // The reading that first shows a ring can be torn, so the one after it is the base.
        TotemTokenState torn = NextRing with { GatherEntered = 9 };
        foreach (TotemTokenState counters in new[] { First, First, Gathering, Gathering, torn })
        {
            ring.Add(counters);
            forming.Add(ring.IsForming);
        }

        ring.Add(NextRing);
        ring.Add(NextRing);
        Assert.That(forming, Is.EqualTo(new[] { false, false, true, true, false }));
        Assert.That(ring.IsForming, Is.False);
    }
}
