using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// Whether another side can be quorate too, and the settings that allow it. ExplanationClusterTests shows each of these
// on real corosync.
public sealed partial class QuorumExplanationTests
{
    private const string Warning = "quorate too";
    private const VoteQuorumFlags WaitForAll = VoteQuorumFlags.WaitForAll;
    private const VoteQuorumFlags TwoNode = VoteQuorumFlags.TwoNode | WaitForAll;
    private const VoteQuorumFlags Breaker = VoteQuorumFlags.AutoTieBreaker;
    private const VoteQuorumFlags LastMan = VoteQuorumFlags.LastManStanding;
    private const VoteQuorumFlags Device = VoteQuorumFlags.DeviceRegistered | VoteQuorumFlags.DeviceAlive;

    [TestCase("1 | 1 1", TwoNode, ExpectedResult = true)]
    [TestCase("1 1 | 1", TwoNode, ExpectedResult = true)]
    [TestCase("1 1 1 1 | 1", TwoNode, ExpectedResult = true)]
    [TestCase("1 1 | 0", TwoNode, ExpectedResult = false)]
    [TestCase("2 | 1", TwoNode, ExpectedResult = true)]
    [TestCase("1 | 0", TwoNode, ExpectedResult = false)]
    [TestCase("1 1 1 | 1 1", LastMan | WaitForAll, ExpectedResult = true)]
    [TestCase("1 1 1 1 | 1", LastMan | WaitForAll, ExpectedResult = false)]
    [TestCase("1 1 1 | 1", LastMan | Breaker | WaitForAll, ExpectedResult = true)]
    [TestCase("1 | 1", LastMan | Breaker, ExpectedResult = false)]
    [TestCase("1 1 | 1", Breaker | WaitForAll, ExpectedResult = true)]
    [TestCase("1 1 1 1 | 1", Breaker | WaitForAll, ExpectedResult = false)]
    [TestCase("1 1 1 | 1", Breaker, ExpectedResult = false)]
    [TestCase("200 200 | 200", VoteQuorumFlags.None, ExpectedResult = true)]
    public bool Quorate_side_is_told_if_another_can_be_quorate(string votes, VoteQuorumFlags flags) =>
        IsWarned(View(votes, flags, quorate: true));

    // The absent half can have been quorate with one of the members, and then had a tie breaker of its own.
    [TestCase("3 4", "lowest", Breaker, ExpectedResult = false)]
    [TestCase("2 3", "lowest", Breaker, ExpectedResult = true)]
    [TestCase("1 2", "highest", Breaker, ExpectedResult = false)]
    [TestCase("1 3", "highest", Breaker, ExpectedResult = true)]
    [TestCase("2 3", "1", Breaker, ExpectedResult = false)]
    [TestCase("2 3", "1 4", Breaker, ExpectedResult = false)]
    [TestCase("2 3", "1 3", Breaker | WaitForAll, ExpectedResult = true)]
    public bool Half_is_told_if_the_other_can_have_a_tie_breaker(string absent, string breaker, VoteQuorumFlags flags)
    {
        ClusterView view = WithBreaker(View("1 1 | 1 1", flags, quorate: true), breaker);
        ClusterNode[] nodes =
        [
            .. view.Nodes.Select(node => node with
            {
                State = Nodes(absent).Contains(node.Id) ? ClusterNodeState.Absent : ClusterNodeState.Member,
            }),
        ];
        return IsWarned(view with { Nodes = nodes });
    }

    [TestCase(Breaker, ExpectedResult = true)]
    [TestCase(Breaker | WaitForAll, ExpectedResult = false)]
    public bool Pair_with_two_tie_breakers_is_safe_only_if_it_waits_for_all(VoteQuorumFlags flags) =>
        IsWarned(WithBreaker(View("1 | 1", flags, quorate: true), "1 2"));

    [Test]
    public void Forced_side_is_told_beside_a_device_too()
    {
        Assert.That(IsWarned(View("1 1 | 1 1", Device, expected: 3, device: 1)));
        Assert.That(IsWarned(View("1 1 | 1 1", Device | VoteQuorumFlags.DeviceCastsVote, device: 1)), Is.False);
    }

    [TestCase("1 1 | 1", 1UL, ExpectedResult = true)]
    [TestCase("1 1 1 | 1 1", 3UL, ExpectedResult = true)]
    [TestCase("1 1 1 1 | 1", 3UL, ExpectedResult = false)]
    [TestCase("1 1 | 1", 2UL, ExpectedResult = false)]
    public bool Majority_is_told_if_expected_votes_is_low_enough_for_the_others(string votes, ulong expected) =>
        IsWarned(WithExpected(View(votes), expected));

    [TestCase("1 1 1", TwoNode, "'two_node: 1' and 3 nodes: the line is left over. After a cut")]
    [TestCase("1 | 1 1 1", TwoNode, "Delete the line on all nodes, and run 'corosync-cfgtool -R' on one node")]
    [TestCase("1 1 1", Breaker | WaitForAll, "auto_tie_breaker and an odd number of votes")]
    [TestCase("1 1 1 1", LastMan, "last_man_standing and without wait_for_all")]
    [TestCase("200 200 200", VoteQuorumFlags.None, "cannot count 600 votes")]
    [TestCase("1 1", TwoNode, null)]
    [TestCase("1", TwoNode, null)]
    [TestCase("1 1 1 1", Breaker, null)]
    [TestCase("1 1 1", LastMan, null)]
    [TestCase("1 1 1 1 1", LastMan | WaitForAll, null)]
    public void Option_that_does_not_fit_is_unsafe(string votes, VoteQuorumFlags flags, string? words) =>
        AssertUnsafe(View(votes, flags), words);

    [TestCase("1 1 1", 1UL, true)]
    [TestCase("1 1 1 1", 3UL, true)]
    [TestCase("2 1 1", 3UL, true)]
    [TestCase("3 1", 3UL, false, Description = "only one side can have the 2 votes")]
    [TestCase("1 1 1", 0UL, false)]
    [TestCase("1 1 1", 2UL, false)]
    [TestCase("1 1 1", 3UL, false)]
    [TestCase("1 1 1", 5UL, false)]
    public void Expected_votes_is_unsafe_if_two_sides_can_have_its_majority(
        string votes, ulong expected, bool isUnsafe) =>
        AssertUnsafe(WithExpected(View(votes), expected), isUnsafe ? $"'expected_votes: {expected}'" : null);

    [Test]
    public void Low_expected_votes_changes_nothing_for_tracked_votes_or_a_pair_with_two_node()
    {
        ClusterView view = WithExpected(View("1 1 1"), 1);
        AssertUnsafe(view with { ConfiguredVotes = view.ConfiguredVotes! with { Tracked = 3 } }, null);
        AssertUnsafe(WithExpected(View("1 1", TwoNode), 1), null);
    }

    [TestCase("2 1", Breaker, "Write 'auto_tie_breaker_node: 2'")]
    [TestCase("9 1 2", Breaker, "Write 'auto_tie_breaker_node: 1'")]
    [TestCase("2, 1", Breaker, null)]
    [TestCase("2 1", Breaker, "plan an outage")]
    [TestCase("9 1", Breaker, null)]
    [TestCase("2 1", Breaker | WaitForAll, null)]
    public void List_of_tie_breakers_is_unsafe_without_wait_for_all(
        string list, VoteQuorumFlags flags, string? words) =>
        AssertUnsafe(WithBreaker(View("1 1", flags), list), words);

    [TestCase("1 1 1", "lms", 1u, 3UL, "and any line 'expected_votes'")]
    [TestCase("1 1 1", "lms", 1u, null, "Delete the device's line 'votes'")]
    [TestCase("3 1 1", "lms", 1u, null, "Write 'expected_votes: 6'")]
    [TestCase("1 1 1", "lms", 2u, null, null)]
    [TestCase("1 1 1", "lms", 1u, 4UL, null)]
    [TestCase("1 1 1", "lms", 2u, 5UL, null)]
    [TestCase("1 1", "lms", 1u, null, null)]
    public void Votes_of_a_device_that_corosync_does_not_expect_are_unsafe_if_they_make_a_second_majority(
        string votes, string algorithm, uint device, ulong? expected, string? words) =>
        AssertUnsafe(WithGivenDevice(View(votes, Device, device: device), algorithm, expected), words);

    [Test]
    public void Device_as_the_usual_tools_configure_it_is_safe([Range(1, 16)] int nodes)
    {
        string votes = string.Join(' ', Enumerable.Repeat("1", nodes));
        ClusterView lms = View(votes, Device, device: (uint)nodes - 1);
        AssertUnsafe(WithGivenDevice(View(votes, Device, device: 1), "ffsplit"), null);
        AssertUnsafe(lms with { VoteSettings = new VoteSettings { Algorithm = "lms" } }, null);
    }

    [TestCase("1 1 | 1", Device, 3u, ExpectedResult = true)]
    [TestCase("1 | 1 1", Device | VoteQuorumFlags.DeviceCastsVote, 3u, ExpectedResult = true)]
    [TestCase("1 1 | 1", Device | VoteQuorumFlags.DeviceCastsVote, 4u, ExpectedResult = false)]
    public bool Absent_nodes_can_have_the_unexpected_vote_of_a_device_unless_this_side_has_it(
        string votes, VoteQuorumFlags flags, uint expected) =>
        IsWarned(WithGivenDevice(View(votes, flags, expected: expected, device: 1), "lms"));

    [Test]
    public void Remedy_that_can_lower_votes_warns_of_an_outage()
    {
        AssertUnsafe(WithFileVotes(View("1 3"), 2, 1), "plan an outage");
        AssertUnsafe(View("200 200 200"), "plan an outage");
    }

    // corosync would turn on two_node in its place.
    [Test]
    public void Tie_breaker_is_not_removed_alone_beside_two_node()
    {
        ClusterView view = View("1 1 1", Breaker | WaitForAll);
        AssertUnsafe(
            view with { ConfiguredVotes = view.ConfiguredVotes! with { IsTwoNode = true } },
            "Delete auto_tie_breaker and two_node");
    }

    [Test]
    public void Node_with_other_votes_than_in_this_file_is_named()
    {
        AssertUnsafe(WithFileVotes(View("1 1 3"), 3, 1), "node3 has 3 votes, and corosync.conf here gives it 1");
        Assert.That(IsWarned(WithFileVotes(View("1 1 | 3", expected: 3), 3, 1)));
    }

    [TestCase("1 1 1", "node3 runs with config_version 1, and this node with 2")]
    [TestCase("1 1 | 1", null)]
    public void Node_with_another_config_version_is_named_while_it_is_a_member(string votes, string? words)
    {
        ConfigVersions versions = new(2, new Dictionary<NodeId, ulong> { [new(1)] = 2, [new(3)] = 1 });
        AssertUnsafe(View(votes) with { ConfigVersions = versions }, words);
    }

    [Test]
    public void Way_back_counts_the_smaller_of_two_numbers_of_votes()
    {
        Assert.That(
            WithFileVotes(View("1 1 | 1 0 1", expected: 5), 4, 1).Explain().Text,
            Does.EndWith("quorum comes back with node3, or with node5."));
        Assert.That(
            WithFileVotes(View("1 | 0", expected: 2), 2, 1).Explain().Text,
            Does.Contain("whether a return brings quorum back is not known"));
    }

    [TestCase("1 1 1", TwoNode, null, "2 3", "'two_node: 1'")]
    [TestCase("1 1 | 1", TwoNode, null, "2", "'two_node: 1'")]
    [TestCase("1 1 1", VoteQuorumFlags.TwoNode, 5u, "3", "'two_node: 1'")]
    [TestCase("1 1 | 1", Breaker | WaitForAll, null, "2", "auto_tie_breaker")]
    [TestCase("1 1 1", Breaker | WaitForAll, null, "1 3", "auto_tie_breaker")]
    [TestCase("1 1 1 | 1 1", LastMan, 3u, "3", "last_man_standing")]
    [TestCase("200 200 200", VoteQuorumFlags.None, null, "2 3", "more than 509 votes")]
    public void Forecast_that_rests_on_an_unsafe_setting_is_not_known(
        string votes, VoteQuorumFlags flags, uint? expected, string leaving, string setting)
    {
        QuorumForecast forecast = View(votes, flags, expected: expected).Explain().Without(Nodes(leaving));
        Assert.That(forecast.StaysQuorate, Is.Null);
        Assert.That(forecast.Text, Does.StartWith("Not known").And.Contain(setting));
    }

    [TestCase("1 1 1", "3", ExpectedResult = true)]
    [TestCase("1 1 0", "1 2", ExpectedResult = false)]
    [TestCase("1 1 1 1 1 1", "4 5 6", ExpectedResult = false)]
    public bool? Forecast_that_does_not_rest_on_two_node_stays_known(string votes, string leaving) =>
        View(votes, TwoNode).Explain().Without(Nodes(leaving)).StaysQuorate;

    [Test]
    public void Forecast_by_low_expected_votes_is_not_known_and_one_by_an_operator_is()
    {
        ClusterView lowered = View("1 1 1 | 1 1", expected: 3);
        Assert.That(lowered.Explain().Without(Nodes("3")).StaysQuorate, Is.True);
        Assert.That(WithExpected(lowered, 3).Explain().Without(Nodes("3")).StaysQuorate, Is.Null);
    }

    // A reload changes the tie breaker in cmap, and not in votequorum.
    [TestCase("1")]
    [TestCase("2")]
    public void Forecast_is_not_known_if_corosync_runs_with_another_tie_breaker(string leaving)
    {
        ClusterView view = WithBreaker(View("1 1", Breaker), "highest");
        view = view with { VoteSettings = view.VoteSettings! with { RunningTieBreaker = TieBreakerKind.Lowest } };
        Assert.That(view.Explain().Without(Nodes(leaving)).StaysQuorate, Is.Null);
    }

    [Test]
    public void Ordinary_cluster_gets_no_warning([Range(1, 16)] int nodes, [Values(1, 3)] int votesOfFirst)
    {
        string[] votes = [$"{votesOfFirst}", .. Enumerable.Repeat("1", nodes - 1)];
        for (int members = 1; members <= nodes; members++)
        {
            string sides = string.Join(' ', votes[..members])
                + (members < nodes ? " | " + string.Join(' ', votes[members..]) : "");
            ClusterView[] views =
            [
                View(sides), View(sides, WaitForAll), View(sides, Device, device: 1),
                View(sides, Device | VoteQuorumFlags.DeviceCastsVote, device: 1),
            ];
            Assert.That(views.Where(IsWarned), Is.Empty, sides);
            Assert.That(views.SelectMany(UnsafeSetting.Of), Is.Empty, sides);
        }
    }

    private static bool IsWarned(ClusterView view)
    {
        QuorumExplanation explanation = view.Explain();
        Assert.That(explanation.CanBeSplit, Is.EqualTo(explanation.Text.Contains(Warning, StringComparison.Ordinal)));
        return explanation.CanBeSplit;
    }

    private static void AssertUnsafe(ClusterView view, string? words)
    {
        string[] texts = [.. UnsafeSetting.Of(view).Select(static setting => setting.Text)];
        Assert.That(texts, words is null ? Is.Empty : Has.Length.EqualTo(1).And.All.Contains(words));
        Assert.That(view.Explain().Text, Does.EndWith(string.Concat(texts)));
    }

    private static ClusterView WithExpected(ClusterView view, ulong expected) =>
        view with { ConfiguredVotes = view.ConfiguredVotes! with { Expected = expected } };

    private static ClusterView WithGivenDevice(ClusterView view, string algorithm, ulong? expected = null) => view with
    {
        ConfiguredVotes = view.ConfiguredVotes! with { AreDeviceVotesGiven = true, Expected = expected },
        VoteSettings = new VoteSettings { Algorithm = algorithm },
    };

    private static ClusterView WithFileVotes(ClusterView view, uint node, ulong votes)
    {
        Dictionary<NodeId, ulong> nodes = new(view.ConfiguredVotes!.Nodes) { [new NodeId(node)] = votes };
        return view with { ConfiguredVotes = new ConfiguredVotes(nodes, false, 0, null, false) };
    }

    private static ClusterView WithBreaker(ClusterView view, string breaker)
    {
        VoteSettings settings = view.VoteSettings! with { TieBreaker = TieBreakerChoice.Parse(breaker) };
        NodeId? first = settings.TieBreaker.Among(view.Nodes.Select(static node => node.Id));
        ConfiguredVotes configured = view.ConfiguredVotes! with { TieBreaker = first };
        return view with { VoteSettings = settings, ConfiguredVotes = configured };
    }
}
