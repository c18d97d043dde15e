using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// The rules of the wait that LeaseRingTests cannot tell apart. Times are in seconds, and a lease lasts for 10.
public sealed class RingWaitTests
{
    private static readonly NodeList Four = LeaseScene.Nodes(1, 2, 3, 4);
    private static readonly NodeList Three = LeaseScene.Nodes(1, 2, 3);
    private static readonly NodeList Fourth = LeaseScene.Nodes(4);
    private static readonly ConfiguredVotes Votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1), (4, 1), (5, 1));
    private static readonly TokenTiming Timing = LeaseScene.TimingOf(1000, 10_000, 250);
    private static readonly TokenState First = new(100, 9, 8, 7);
    private static readonly TokenState Gathering = First with { GatherEntered = 10 };
    private static readonly TokenState Next = new(110, 10, 9, 8);

    private RingWait _wait = null!;

    [SetUp]
    public void Create() => _wait = new RingWait();

    [Test]
    public void Reading_that_began_before_the_newest_notification_says_nothing_of_its_ring()
    {
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: false, Timing);
        Assert.That(_wait.WantsCounters);
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        Assert.That(_wait.WantsCounters, Is.False);
    }

    [Test]
    public void Ring_after_one_that_has_lost_its_quorum_waits_a_second_more([Values] bool isV0, [Values] bool isLost)
    {
        Tell(true, 9, Four, at: 0);
        Assert.That(End(), Is.EqualTo(At(11)));
        Tell(!isLost, 9, Four, at: 20);
        Tell(true, 13, Three, at: 30);
        Assert.That(End(), Is.EqualTo(At(isLost ? 41 : 40)));

        void Tell(bool quorate, ulong ring, NodeList members, int at) => _wait.Notified(
            isV0 ? new QuorumChangedV0(quorate, ring, members) : new QuorumChanged(quorate, RingOf(ring), members),
            At(at));
    }

    [Test]
    public void Late_quorum_notification_of_the_ring_before_begins_no_ring()
    {
        Report(13, Four, at: 0);
        Assert.That(End(), Is.EqualTo(At(11)));
        _wait.Notified(new QuorumChanged(true, RingOf(9), Three), At(5));
        Assert.That(_wait.End, Is.EqualTo(At(11)));
    }

    [Test]
    public void End_only_comes_forward()
    {
        Report(9, Four, at: 0);
        Assert.That(new[] { End(10), End(20), End(5) }, Is.EqualTo(new[] { At(11), At(11), At(6) }));
    }

    // The node has left its ring by 30. The token's age can show that the ring was broken earlier.
    [TestCase(0, 40)]
    [TestCase(1300, 39.7)]
    [TestCase(5000, 36)]
    public void Wait_counts_from_the_exit_or_a_second_after_the_last_token(int age, double end)
    {
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        _ = End();
        _wait.CountersRead(Gathering with { Age = (ulong)age }, At(30), isCurrent: true, Timing);
        _wait.CountersRead(Gathering with { Age = (ulong)age }, At(31), isCurrent: true, Timing);
        Report(13, Three, at: 35, left: Fourth);
        _wait.CountersRead(Next, At(35), isCurrent: true, Timing);
        Assert.That(End(), Is.EqualTo(At(end)));
    }

    [Test]
    public void Age_that_is_read_long_after_the_exit_lengthens_no_wait()
    {
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        _ = End();
        _wait.CountersRead(Gathering, At(20), isCurrent: true, Timing);
        _wait.CountersRead(Gathering with { Age = 1300 }, At(30), isCurrent: true, Timing);
        Report(13, Three, at: 35, left: Fourth);
        _wait.CountersRead(Next, At(35), isCurrent: true, Timing);
        Assert.That(End(), Is.EqualTo(At(30)));
    }

    [Test]
    public void Exit_that_only_the_next_rings_counters_show_counts_from_that_reading()
    {
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        _ = End();
        Report(13, LeaseScene.Nodes(1, 2, 3, 4, 5), at: 35);
        _wait.CountersRead(Next, At(36), isCurrent: true, Timing);
        Assert.That(End(), Is.EqualTo(At(11)));
    }

    [Test]
    public void Each_count_of_entries_tells_rings_apart()
    {
        TokenState[] others = [Gathering, First with { CommitEntered = 9 }, First with { OperationalEntered = 8 }];
        Assert.That(others.Where(First.IsSameRing), Is.Empty);
        Assert.That(First.IsSameRing(First with { Received = 101, Age = 5 }));
    }

    [Test]
    public void Ring_of_all_nodes_waits_no_longer_than_a_lease()
    {
        Report(9, LeaseScene.Nodes(1, 2, 3, 4, 5), at: 0);
        Assert.That(End(lease: 1), Is.EqualTo(At(2)));
    }

    // The token was lost 1.5 s before the ring was left, but the reading that shows it came late.
    [Test]
    public void Lost_token_never_makes_the_wait_longer()
    {
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: true, Timing);
        _ = End();
        _wait.CountersRead(Gathering, At(100), isCurrent: true, Timing);
        _wait.CountersRead(Gathering with { Age = 1500 }, At(102), isCurrent: true, Timing);
        _wait.CountersRead(Gathering with { Age = 1500 }, At(103), isCurrent: true, Timing);
        Report(13, Three, at: 104, left: Fourth);
        _wait.CountersRead(Next, At(104), isCurrent: true, Timing);
        Assert.That(End(), Is.EqualTo(At(110)));
    }

    [Test]
    public void Age_that_is_read_together_with_a_new_token_says_nothing()
    {
        RingExit exit = new(First);
        TokenState later = First with { Received = 101, Age = 5000 };
        exit.Add(later, At(10), Timing);
        exit.Add(later, At(11), Timing);
        Assert.That(exit.LastTokenBy, Is.Null);
    }

    [Test]
    public void Ring_without_the_majority_does_not_become_exclusive_by_another_yes([Values] bool isV0)
    {
        NodeList two = LeaseScene.Nodes(1, 2);
        Report(9, two, at: 0);
        _ = End();
        _wait.Notified(isV0 ? new QuorumChangedV0(true, 9, two) : new QuorumChanged(true, RingOf(9), two), At(20));
        Report(13, Three, at: 30);
        Assert.That(End(), Is.EqualTo(At(41)));
    }

    private static Moment At(double seconds) => new((long)Math.Round(seconds * TimeSpan.TicksPerSecond));

    private static RingId RingOf(ulong sequence) => new(new NodeId(1), sequence);

    private void Report(ulong ring, NodeList members, int at, NodeList left = default)
    {
        _wait.Notified(new NodeListChanged(RingOf(ring), members, default, left), At(at));
        _wait.Notified(new QuorumChanged(true, RingOf(ring), members), At(at));
    }

    private Moment End(int lease = 10)
    {
        _wait.Shorten(Votes, TimeSpan.FromSeconds(lease));
        return _wait.End!.Value;
    }
}
