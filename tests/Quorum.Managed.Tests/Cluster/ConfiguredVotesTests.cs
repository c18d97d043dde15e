using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>Who can be quorate alone, by the votes of corosync.conf.</summary>
public sealed class ConfiguredVotesTests
{
    [TestCase("1 2 3", "1 2", ExpectedResult = true)]
    [TestCase("1 2 3", "3", ExpectedResult = false)]
    [TestCase("1 2", "1", ExpectedResult = false, Description = "two_node says quorate on both sides")]
    [TestCase("1 2", "1 2", ExpectedResult = true)]
    [TestCase("1 2 3 4", "1 2", ExpectedResult = false)]
    [TestCase("1 2 3 4 5", "1 2", ExpectedResult = false, Description = "last_man_standing says quorate")]
    [TestCase("1 2 3", "1 2 9", ExpectedResult = true, Description = "a node that is not in the list has no vote")]
    [TestCase("1 2 3", "1 8 9", ExpectedResult = false)]
    public bool A_majority_of_the_votes_is_exclusive(string nodes, string members) =>
        Of(nodes).IsExclusive(Nodes(members));

    [Test]
    public void Exclusive_members_need_the_majority_of_votes_not_of_nodes()
    {
        ConfiguredVotes votes = new(
            new Dictionary<NodeId, ulong> { [new(1)] = 3, [new(2)] = 1, [new(3)] = 1 }, false, 0, null, false);
        Assert.That(votes.IsExclusive(Nodes("1")));
        Assert.That(votes.IsExclusive(Nodes("2 3")), Is.False);
    }

    [TestCase("1 2", ExpectedResult = true)]
    [TestCase("3 4", ExpectedResult = false)]
    [TestCase("1", ExpectedResult = false)]
    public bool Half_of_the_votes_is_exclusive_with_the_tie_breakers_node(string members) =>
        (Of("1 2 3 4") with { TieBreaker = new NodeId(1) }).IsExclusive(Nodes(members));

    // The device gives its vote to one side, and another side cannot know which.
    [TestCase("1 2", 1UL, "1", ExpectedResult = false)]
    [TestCase("1 2", 1UL, "1 2", ExpectedResult = true)]
    [TestCase("1 2 3", 2UL, "1 2", ExpectedResult = true)]
    [TestCase("1 2 3", 2UL, "1", ExpectedResult = false)]
    [TestCase("1 2 3 4", 1UL, "1 2", ExpectedResult = false)]
    [TestCase("1 2 3 4", 3UL, "1 2 3", ExpectedResult = true)]
    [TestCase("1 2 3", 2UL, "1 2 3", ExpectedResult = true)]
    public bool A_devices_votes_are_never_the_members(string nodes, ulong device, string members) =>
        (Of(nodes, device) with { TieBreaker = new NodeId(1) }).IsExclusive(Nodes(members));

    // A refused reload only deletes keys. Anything that was added comes from a reload that was accepted meanwhile.
    [Test]
    public void Remembered_votes_are_still_right_only_if_nothing_was_added_since(
        [Values("node", "votes", "device", "two_node", "tie breaker")] string what)
    {
        ConfiguredVotes without = Of("1 2");
        ConfiguredVotes with = what switch
        {
            "node" => Of("1 2 3"),
            "votes" => LeaseScene.VotesOf((1, 1), (2, 3)),
            "device" => Of("1 2", device: 1),
            "two_node" => without with { IsTwoNode = true },
            _ => without with { TieBreaker = new NodeId(1), TieBreakerKind = TieBreakerKind.Lowest },
        };

        Assert.That(with.CanShrinkTo(with), Is.True, "unchanged");
        Assert.That(with.CanShrinkTo(without), Is.True, "deleted");
        Assert.That(without.CanShrinkTo(with), Is.False, "added");
    }

    [Test]
    public void Remembered_votes_are_outdated_if_a_node_has_other_votes_than_before_and_than_the_default(
        [Values(0UL, 2UL, 4UL)] ulong now) =>
        Assert.That(LeaseScene.VotesOf((1, 1), (2, 3)).CanShrinkTo(LeaseScene.VotesOf((1, 1), (2, now))), Is.False);

    [Test]
    public void The_explanation_names_the_votes_and_what_decides_with_two_nodes()
    {
        Assert.That(Of("1 2").Explain(Nodes("1")), Does.Contain("1 of the 2 votes").And.Contain("fencing"));
        Assert.That(Of("1 2 3 4").Explain(Nodes("1 2")), Does.Contain("2 of the 4 votes").And.Not.Contain("fencing"));
    }

    // The device may have ruled out another side, which only "quorum status" can see.
    [Test]
    public void Missing_majority_beside_a_device_is_not_called_a_split_brain([Values("1 2", "1 2 3")] string nodes) =>
        Assert.That(
            QuorumStateNames.Explain(QuorumUnknownReason.NotExclusive) + Of(nodes, device: 1).Explain(Nodes("1")),
            Does.Contain("no majority").And.Not.Contain("quorate too").And.Not.Contain("or a quorum device"));

    [Test]
    public void Members_whose_ids_are_not_in_the_list_are_told_that_corosync_needs_a_restart() => Assert.That(
        Of("1 2 3").Explain(Nodes("7 8 9")),
        Does.Contain("[7 8 9]").And.Contain("restart of corosync").And.Not.Contain("operator"));

    private static ConfiguredVotes Of(string nodes, ulong device = 0) =>
        new(Nodes(nodes).ToDictionary(static id => id, static _ => 1UL), device > 0, device, null, false);

    private static NodeList Nodes(string ids) =>
        NodeList.Create([.. ids.Split(' ').Select(static id => new NodeId(uint.Parse(id, null)))]);
}
