using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The judge of <see cref="LeasedTests"/> allows the one exception of docs/lease.md, and no other.</summary>
public sealed class YesSpanTests
{
    // Node 1 has the older ring, and node 2 the newer one. Both say yes at the same time.
    [TestCase("1 2 3", "1 2 3", false, ExpectedResult = false, TestName = "Nodes_that_name_each_other_may_overlap")]
    [TestCase("1 3", "1 2 3", true, ExpectedResult = false, TestName = "Joined_node_may_overlap_while_it_changes")]
    [TestCase("1 3", "1 2 3", false, ExpectedResult = true, TestName = "Joined_node_must_say_that_it_changes")]
    [TestCase("1 2 3", "2 3", true, ExpectedResult = true, TestName = "Excluded_node_must_not_overlap")]
    [TestCase("1 3", "2 3", true, ExpectedResult = true, TestName = "Two_sides_must_not_overlap")]
    public bool Conflicts(string older, string newer, bool isChanging)
    {
        YesSpan one = new(0, 3000, new RingId(new NodeId(1), 4), List(older)) { SteadyTo = isChanging ? 500 : 3000 };
        YesSpan two = new(1000, 4000, new RingId(new NodeId(1), 8), List(newer));
        Assert.That(two.Conflict(2, one, 1), Is.EqualTo(one.Conflict(1, two, 2)));
        return one.Conflict(1, two, 2) > TimeSpan.Zero;
    }

    [TestCase(4, ExpectedResult = false)]
    [TestCase(6, ExpectedResult = true)]
    public bool Joined_node_must_not_show_its_old_members_for_long(int seconds)
    {
        long joined = 60 * Stopwatch.Frequency;
        long end = joined + (seconds * Stopwatch.Frequency);
        YesSpan one = new(0, end, new RingId(new NodeId(1), 4), List("1 3")) { SteadyTo = 0 };
        YesSpan two = new(joined, 2 * end, new RingId(new NodeId(1), 8), List("1 2 3"));
        return one.Conflict(1, two, 2) > TimeSpan.Zero;
    }

    private static NodeList List(string ids) => [.. ids.Split(' ').Select(static id => new NodeId((uint)(id[0] - '0')))];
}
