using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// What a candidate remembers of the lease durations of others. It leads for the shortest, and waits for the longest.
public sealed class DurationsOfOthersTests
{
    private static readonly TimeSpan Own = TimeSpan.FromSeconds(15);
    private static readonly NodeList Two = LeaseScene.Nodes(1, 2);
    private static readonly CpgMember Self = new(new NodeId(1), 10, CpgReason.Join);
    private static readonly CpgMember Second = new(new NodeId(2), 20, CpgReason.Join);
    private static readonly CpgMember Third = new(new NodeId(3), 30, CpgReason.Join);

    private LeaseDurations _durations = null!;

    [SetUp]
    public void Join()
    {
        _durations = new LeaseDurations(Own);
        _durations.GroupChanged(new([Self, Second, Third], [Self], []), Self);
        _durations.RingChanged(LeaseScene.All, isFirst: true);
    }

    // It may have a shorter duration, and wait only for that.
    [Test]
    public void Candidate_that_has_said_nothing_limits_the_lease_whatever_the_others_have_said(
        [Values(10, 15, 60)] int seconds, [Values] bool isSecondSilent)
    {
        _durations.Hear(isSecondSilent ? Third : Second, TimeSpan.FromSeconds(seconds));

        Assert.That(_durations.Shortest, Is.EqualTo(TimeSpan.Zero));
    }

    [Test]
    public void Candidate_that_was_cut_off_before_it_said_anything_still_limits_the_lease()
    {
        _durations.Hear(Second, Own);

        CutOffThird();

        Assert.That(_durations.Shortest, Is.EqualTo(TimeSpan.Zero));
    }

    [TestCase(60, 15, 60)]
    [TestCase(10, 10, 15)]
    public void Duration_of_a_missing_node_still_counts_after_a_restart_of_corosync(
        int seconds, int shortest, int longest)
    {
        _durations.Hear(Second, Own);
        _durations.Hear(Third, TimeSpan.FromSeconds(seconds));
        CutOffThird();

        _durations.GroupChanged(new([Self, Second], [Self], []), Self);
        _durations.RingChanged(Two, isFirst: true);

        Assert.That(_durations.Shortest, Is.EqualTo(TimeSpan.FromSeconds(shortest)));
        Assert.That(_durations.Longest, Is.EqualTo(TimeSpan.FromSeconds(longest)));
    }

    private void CutOffThird()
    {
        _durations.GroupChanged(new([Self, Second], [], [Third with { Reason = CpgReason.NodeDown }]), Self);
        _durations.RingChanged(Two, isFirst: false);
    }
}
