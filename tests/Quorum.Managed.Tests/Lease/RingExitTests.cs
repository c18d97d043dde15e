namespace Quorum.Managed.Tests;

// Times are in milliseconds. A token counts as lost when it is older than 1,250.
public sealed class RingExitTests
{
    private static readonly TokenTiming Timing = LeaseScene.TimingOf(1000, 1200, 250);
    private static readonly TokenState First = new(100, 9, 8, 7, Age: 5);
    private static readonly TokenState Gathering = First with { GatherEntered = 10 };
    private static readonly TokenState Lost = Gathering with { Age = 1300 };
    private static readonly TokenState NextRing = new(110, 10, 9, 8, Age: 1300);

    [Test]
    public void Node_has_left_by_the_first_reading_that_shows_it()
    {
        Assert.That(After(First with { Received = 101 }).LeftBy, Is.Null);
        Assert.That(After(First, Gathering, NextRing).LeftBy, Is.EqualTo(At(20_000)));
    }

    [Test]
    public void Only_the_very_next_ring_follows()
    {
        TokenState later = NextRing with { CommitEntered = 10, OperationalEntered = 9 };

        Assert.That(After(NextRing).IsFollowedBy(NextRing), Is.True);
        Assert.That(After(later).IsFollowedBy(later), Is.False);
        Assert.That(After(First).IsFollowedBy(NextRing), Is.False);
    }

    [Test]
    public void Age_of_a_lost_token_counts_when_the_next_reading_has_no_new_token()
    {
        Assert.That(After(Lost).LastTokenBy, Is.Null);
        Assert.That(After(Lost, Lost).LastTokenBy, Is.EqualTo(At(10_000 - 1300)));
        Assert.That(After(Lost, Lost, Lost, Lost).LastTokenBy, Is.EqualTo(At(10_000 - 1300)));
        Assert.That(After(Lost, Lost, NextRing).LastTokenBy, Is.EqualTo(At(10_000 - 1300)));
    }

    [TestCase(1250UL)]
    [TestCase(ulong.MaxValue)]
    public void Age_that_shows_no_lost_token_does_not_count(ulong age) =>
        Assert.That(After(Gathering with { Age = age }, Gathering with { Age = age }).LastTokenBy, Is.Null);

    [Test]
    public void Age_that_was_written_before_the_last_token_does_not_count()
    {
        TokenState again = Lost with { Received = 101 };

        Assert.That(After(Lost, Lost, again).LastTokenBy, Is.Null);
        Assert.That(After(Lost, again, again, again).LastTokenBy, Is.Null);
    }

    [Test]
    public void Ring_that_was_begun_and_never_finished_voids_the_age() =>
        Assert.That(After(Lost, Lost, NextRing with { CommitEntered = 10 }).LastTokenBy, Is.Null);

    [TestCase(0UL, 10UL)]
    [TestCase(100UL, 0UL)]
    public void Cleared_statistics_void_all_that_was_read(ulong received, ulong gathers)
    {
        TokenState cleared = new(received, gathers, 0, 0);

        RingExit exit = After(Lost, Lost, cleared, cleared);

        Assert.That(exit.LeftBy, Is.Null);
        Assert.That(exit.LastTokenBy, Is.Null);
    }

    [Test]
    public void Ring_is_being_formed_from_a_gathering_until_the_next_ring()
    {
        RingForming ring = new();
        List<bool> forming = [];

        // The reading that first shows a ring can be torn, so the one after it is the base.
        TokenState torn = NextRing with { GatherEntered = 9 };
        foreach (TokenState counters in new[] { First, First, Gathering, Gathering, torn })
        {
            ring.Add(counters);
            forming.Add(ring.IsForming);
        }

        ring.Add(NextRing);
        ring.Add(NextRing);
        Assert.That(forming, Is.EqualTo(new[] { false, false, true, true, false }));
        Assert.That(ring.IsForming, Is.False);
    }

    private static Moment At(int milliseconds) => new(milliseconds * TimeSpan.TicksPerMillisecond);

    // The readings come 10 s apart.
    private static RingExit After(params TokenState[] readings)
    {
        RingExit exit = new(First);
        foreach ((int index, TokenState counters) in readings.Index())
        {
            exit.Add(counters, At((index + 1) * 10_000), Timing);
        }

        return exit;
    }
}
