using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// The rules of the wait that LeaseRingTests cannot tell apart. Times are in seconds, and a lease lasts for 10.
public sealed class RingWaitTests
{
    private static readonly NodeList Four = LeaseScene.Nodes(1, 2, 3, 4);
    private static readonly NodeList Three = LeaseScene.Nodes(1, 2, 3);
    private static readonly NodeList Fourth = LeaseScene.Nodes(4);
    private static readonly ConfiguredVotes Votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1), (4, 1), (5, 1));
    private static readonly TotemTokenState First = new(100, 9, 8, 7);
    private static readonly TotemTokenState Gathering = First with { GatherEntered = 10 };
    private static readonly TotemTokenState Next = new(110, 10, 9, 8);

    private RingWait _wait = null!;

    [SetUp]
    public void Create() => _wait = new RingWait();

    [Test]
    public void Reading_that_began_before_the_newest_notification_says_nothing_of_its_ring()
    {
        _wait.CountersRead(First, At(0), isCurrent: true);
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: false);
        Assert.That(_wait.WantsCounters);
        _wait.CountersRead(First, At(0), isCurrent: true);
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

    // The node has left its ring by 30. Cleared statistics count one new ring, however many there were.
    [TestCase(13UL, 30)]
    [TestCase(14UL, 30, Description = "a daemon that starts adds 1 to its number")]
    [TestCase(17UL, 35)]
    public void Wait_counts_from_the_exit_only_if_no_ring_can_lie_between(ulong next, int from)
    {
        Report(9, Four, at: 0);
        _wait.CountersRead(First, At(0), isCurrent: true);
        _ = End();
        _wait.CountersRead(Gathering, At(30), isCurrent: true);
        Report(next, Three, at: 35, left: Fourth);
        _wait.CountersRead(Next, At(35), isCurrent: true);
        Assert.That(End(), Is.EqualTo(At(from + 10)));
        Assert.That(_wait.Outside, Is.EqualTo(new OutsideLeases(next, At(from))));
    }

    [Test]
    public void Leases_of_missing_nodes_count_until_all_nodes_are_members()
    {
        Report(9, Three, at: 1);
        _ = End();
        Report(13, Four, at: 20);
        _ = End();
        Assert.That(_wait.Outside?.StartedBy, Is.EqualTo(At(1)));

        Report(17, LeaseScene.Nodes(1, 2, 3, 4, 5), at: 30);
        _ = End();
        Assert.That(_wait.Outside, Is.EqualTo(new OutsideLeases(17, null)));
    }

    // It can still have a lease, although all nodes of the new list are members.
    [Test]
    public void Member_that_was_deleted_from_the_node_list_is_waited_for(
        [Values(1, 2)] int deleted, [Values(13UL, 17UL)] ulong next)
    {
        NodeList listed = LeaseScene.Nodes(1, 2, 3, 4, 5);
        NodeList gone = [.. LeaseScene.Nodes(6, 7).Take(deleted)];
        Report(9, [.. listed, .. gone], at: 0);
        _ = End();

        Report(next, listed, at: 30, left: gone);

        Assert.That(End(), Is.EqualTo(At(40)));
        Assert.That(_wait.Outside?.StartedBy, Is.EqualTo(At(30)));
    }

    [Test]
    public void Each_count_of_entries_tells_rings_apart()
    {
        TotemTokenState[] others = [Gathering, First with { CommitEntered = 9 }, First with { OperationalEntered = 8 }];
        Assert.That(others.Where(First.IsSameRing), Is.Empty);
        Assert.That(First.IsSameRing(First with { Received = 101 }));
    }

    [Test]
    public void Ring_of_all_nodes_waits_no_longer_than_a_lease()
    {
        Report(9, LeaseScene.Nodes(1, 2, 3, 4, 5), at: 0);
        Assert.That(End(lease: 1), Is.EqualTo(At(2)));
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
