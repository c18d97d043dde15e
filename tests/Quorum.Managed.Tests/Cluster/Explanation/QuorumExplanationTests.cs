using System.Globalization;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Sentences and figures that follow from a view of the cluster.</summary>
public sealed partial class QuorumExplanationTests
{
    // Votes of the members, then of the absent nodes after a bar: "1 1 | 1".
    [TestCase("1 1 1", ExpectedResult = "Quorate with 3 of 3 votes; one node may leave.")]
    [TestCase("1 1 1 1 1", ExpectedResult = "Quorate with 5 of 5 votes; any 2 nodes may leave.")]
    [TestCase("1 1 | 1", ExpectedResult = "Quorate with 2 of 3 votes; no node may leave. node3 is absent.")]
    [TestCase("3 1 1", ExpectedResult = "Quorate with 5 of 5 votes; only node2 and node3 may leave.")]
    [TestCase("2 1 1", ExpectedResult = "Quorate with 4 of 4 votes; only one of node2 and node3 may leave.")]
    [TestCase(
        "1 | 1 1",
        ExpectedResult = "1 of 3 votes, 1 short. node2 and node3 are absent; either one brings quorum back.")]
    [TestCase("1 | 1", ExpectedResult = "1 of 2 votes, 1 short. node2 is absent; its return brings quorum back.")]
    [TestCase(
        "1 | 1 1 1 1",
        ExpectedResult = "1 of 5 votes, 2 short. node2, node3, node4 and node5 are absent; any 2 of them bring quorum back.")]
    [TestCase(
        "1 | 3 1 1",
        ExpectedResult =
            "1 of 6 votes, 3 short. node2, node3 and node4 are absent; quorum comes back with node2.")]
    [TestCase(
        "1 | 2 1 1",
        ExpectedResult = "1 of 5 votes, 2 short. node2, node3 and node4 are absent; "
            + "quorum comes back with node2, or with node3 and node4.")]
    [TestCase("1 | 2 2", ExpectedResult =
        "1 of 5 votes, 2 short. node2 and node3 are absent; either one brings quorum back.")]
    public string Text_of_votes_alone(string votes) => View(votes).Explain().Text;

    // What each option makes of the same votes, in words.
    [TestCase(
        "2 1 1 0", VoteQuorumFlags.None,
        "Quorate with 4 of 4 votes; only one of node2 and node3 may leave. node4 has no vote, and may leave too.")]
    [TestCase(
        "3 1 1 0 0", VoteQuorumFlags.None,
        "Quorate with 5 of 5 votes; only node2 and node3 may leave. node4 and node5 have no vote, and may leave too.")]
    [TestCase("1 1 0", VoteQuorumFlags.None, "Quorate with 2 of 2 votes; only node3 may leave.")]
    [TestCase(
        "1 | 1 0", VoteQuorumFlags.WaitForAll,
        "1 of 2 votes, 1 short. node2 and node3 are absent; with wait_for_all quorum comes when node2 is back, or when this "
        + "node joins a quorate side.")]
    [TestCase(
        "1 1 | 1 1", VoteQuorumFlags.AutoTieBreaker | VoteQuorumFlags.Quorate,
        "Quorate with 2 of 4 votes, which is half, and enough with the tie breaker's node; no node may leave. node3 and node4 "
        + "are absent.")]
    [TestCase(
        "1 1 1 | 1", VoteQuorumFlags.AutoTieBreaker,
        "Quorate with 3 of 4 votes; only one of node2 and node3 may leave. node4 is absent.")]
    public void Text_follows_votequorum_options(string votes, VoteQuorumFlags flags, string text) => Assert.That(
        View(votes, flags, quorate: flags.HasFlag(VoteQuorumFlags.Quorate) ? true : null).Explain().Text,
        Is.EqualTo(text));

    [Test]
    public void Tie_breaker_brings_quorum_back_with_half_of_the_votes()
    {
        ClusterView view = View("1 | 1 1 1", VoteQuorumFlags.AutoTieBreaker);
        ClusterView second = view with { VoteSettings = new VoteSettings { LowestQuorate = new NodeId(2) } };
        Assert.That(view.Explain().WaysBack, Has.Count.EqualTo(3).And.All.Count.EqualTo(1), "the breaker is here");
        Assert.That(second.Explain().Text, Does.EndWith("quorum comes back with node2, or with node3 and node4."));
    }

    // corosync-quorumtool would report success, and change nothing.
    [Test]
    public void Votes_that_corosync_keeps_on_disk_have_no_remedy()
    {
        ClusterView view = View("1 | 1 1") with { VoteSettings = new VoteSettings { TrackedVotes = 3 } };
        Assert.That(view.Explain().Remedy, Is.Null);
        ClusterView lowered = View("1 1 | 1 1", VoteQuorumFlags.AllowDownscale, expected: 2);
        ClusterVotes votes = lowered.Votes! with { Quorum = 3, Flags = VoteQuorumFlags.AllowDownscale };
        Assert.That(
            (lowered with { Quorate = false, Votes = votes }).Explain().Text,
            Does.StartWith("2 of the 3 votes that are needed, 1 short."));
    }

    // Seen on real clusters of four nodes, of which two had left in order.
    [Test]
    public void Nodes_that_left_in_order_are_not_waited_for()
    {
        const VoteQuorumFlags Flags = VoteQuorumFlags.AllowDownscale | VoteQuorumFlags.WaitForAll;
        ClusterView lowered = View("1 1 | 1 1", Flags, quorate: false, expected: 2);
        Assert.That(
            (lowered with
            {
                Votes = lowered.Votes! with { Quorum = 3 },
                VoteSettings = new VoteSettings { Waits = true, TrackedVotes = 4 },
            }).Explain().Text,
            Is.EqualTo("2 of the 3 votes that are needed, 1 short. node3 and node4 are absent; with wait_for_all quorum "
                + "comes when either one is back, or when this node joins a quorate side."));
    }

    // Seen on real clusters: node 1 alone was sometimes quorate, and sometimes not.
    [TestCase("2", ExpectedResult = true)]
    [TestCase("3 4", ExpectedResult = true)]
    [TestCase("2 3", ExpectedResult = null)]
    public bool? Tie_breaker_is_not_certain_where_nodes_without_votes_are_lost_too(string leaving) =>
        View("1 1 0 0", VoteQuorumFlags.AutoTieBreaker).Explain().Without(Nodes(leaving)).StaysQuorate;

    // Seen on real clusters of four nodes: last_man_standing had forgotten one, and the votes on disk had not.
    [Test]
    public void Votes_that_corosync_keeps_on_disk_are_needed_again_when_nodes_come_back()
    {
        ClusterView view = View("1 | 1 1 1", VoteQuorumFlags.LastManStanding, expected: 3) with
        {
            VoteSettings = new VoteSettings { TrackedVotes = 4 },
        };
        Assert.That(view.Explain().Text, Does.StartWith(
            "1 of 3 votes, 1 short. node2, node3 and node4 are absent; any 2 of them bring quorum back."));
    }

    [Test]
    public void Two_node_names_fencing()
    {
        const VoteQuorumFlags Flags = VoteQuorumFlags.TwoNode | VoteQuorumFlags.WaitForAll;
        Assert.That(View("1 1", Flags).Explain().Text, Is.EqualTo(
            "Quorate with 2 of 2 votes. Either node alone stays quorate: only fencing keeps the other one from acting."));
        Assert.That(View("1 | 1", Flags, quorate: true).Explain().Text, Is.EqualTo(
            "Quorate with 1 of 2 votes. node2 is absent. If it still runs, it is quorate too: only fencing keeps it from "
            + "acting."));
        Assert.That(View("1 | 1", Flags, quorate: false).Explain().Text, Is.EqualTo(
            "1 of 2 votes, 1 short. node2 is absent; with wait_for_all quorum comes when it is back, or when this node joins a "
            + "quorate side."));
        Assert.That(View("1 1", Flags).Explain().Without([new NodeId(2)]).StaysQuorate, Is.True);
    }

    [Test]
    public void Side_without_the_majority_is_told_that_another_can_be_quorate()
    {
        QuorumExplanation explanation =
            View("1 1 | 1 1 1", VoteQuorumFlags.LastManStanding, quorate: true, expected: 2).Explain();
        Assert.That(explanation.IsExclusive, Is.False);
        Assert.That(explanation.Text, Does.Contain("Another side of the cluster can be quorate too"));
    }

    // Without the others' votes, with all options off: a majority of the votes and nothing else.
    [TestCase("1 1 1", "3", ExpectedResult = true)]
    [TestCase("1 1 1", "2 3", ExpectedResult = false)]
    [TestCase("1 1 1", "1 2 3", ExpectedResult = false, Description = "nobody is left")]
    [TestCase("1 1 | 1", "3", ExpectedResult = true, Description = "it is absent already")]
    [TestCase("1 1 | 1", "2", ExpectedResult = false)]
    [TestCase("1 | 1 1", "2", ExpectedResult = false, Description = "not quorate now")]
    [TestCase("3 1 1", "2 3", ExpectedResult = true)]
    [TestCase("3 1 1", "1", ExpectedResult = false)]
    public bool? Without_of_votes_alone(string votes, string nodes) =>
        View(votes).Explain().Without(Nodes(nodes)).StaysQuorate;

    [TestCase(VoteQuorumFlags.LastManStanding, "1 1 1 1 1", "4 5", ExpectedResult = true)]
    [TestCase(VoteQuorumFlags.LastManStanding, "1 1 1 1 1", "3 4 5", ExpectedResult = null)]
    [TestCase(VoteQuorumFlags.LastManStanding, "1 1 1 1 1", "2 3 4 5", ExpectedResult = false)]
    [TestCase(VoteQuorumFlags.AllowDownscale, "1 1 1", "2", ExpectedResult = true)]
    [TestCase(VoteQuorumFlags.AllowDownscale, "1 1 1", "2 3", ExpectedResult = false)]
    [TestCase(
        VoteQuorumFlags.AllowDownscale | VoteQuorumFlags.AutoTieBreaker, "1 1", "2",
        ExpectedResult = null, Description = "an orderly end lowers the expected votes, and one of one is no half")]
    [TestCase(
        VoteQuorumFlags.LastManStanding | VoteQuorumFlags.AutoTieBreaker, "1 1 1 1", "2 3 4",
        ExpectedResult = null, Description = "one after another, down to one node")]
    [TestCase(VoteQuorumFlags.AutoTieBreaker, "1 1 1 1", "3 4", ExpectedResult = true)]
    [TestCase(VoteQuorumFlags.AutoTieBreaker, "1 1 1 1", "1 2", ExpectedResult = false, Description = "one of them is the last")]
    [TestCase(VoteQuorumFlags.AutoTieBreaker, "1 1 1 1", "1 4", ExpectedResult = null, Description = "4 may be the last")]
    [TestCase(VoteQuorumFlags.AutoTieBreaker, "1 1", "1", ExpectedResult = false)]
    [TestCase(VoteQuorumFlags.AutoTieBreaker, "1 1", "2", ExpectedResult = true)]
    public bool? Without_knows_what_the_options_leave_open(VoteQuorumFlags flags, string votes, string nodes) =>
        View(votes, flags).Explain().Without(Nodes(nodes)).StaysQuorate;

    [Test]
    public void Device_decides_where_the_nodes_have_no_majority()
    {
        const VoteQuorumFlags Alive = VoteQuorumFlags.DeviceRegistered | VoteQuorumFlags.DeviceAlive;
        QuorumExplanation both = View("1 1", Alive | VoteQuorumFlags.DeviceCastsVote, device: 1).Explain();
        Assert.That(both.Text, Is.EqualTo(
            "Quorate with 3 of 3 votes; one node may leave while the quorum device gives its vote to the others. The quorum "
            + "device gives its vote to this side."));
        Assert.That(both.Without(Nodes("2")).StaysQuorate, Is.True);
        Assert.That(both.Without(Nodes("2")).Text, Does.Contain("The quorum device then votes for the nodes that stay"));

        Assert.That(
            View("1 | 1 1 1", Alive, device: 1).Explain().Text,
            Does.Contain("any one of them brings quorum back, with the vote of the quorum device. The quorum device never votes "
                + "for less than half of the nodes."));
        QuorumExplanation alone = View("1 | 1", Alive, device: 1).Explain();
        Assert.That(alone.Text, Does.EndWith(
            "The quorum device gives no vote to this side: another side has it, or its server cannot be reached. With its "
            + "vote there is quorum."));
        Assert.That(alone.Remedy, Is.Null, "the other side may have the vote of the device");
    }

    // The device is stopped, hangs, or cannot reach its server.
    [TestCase(VoteQuorumFlags.None)]
    [TestCase(VoteQuorumFlags.DeviceRegistered)]
    [TestCase(VoteQuorumFlags.DeviceRegistered | VoteQuorumFlags.DeviceAlive)]
    public void Member_on_which_the_device_has_no_vote_is_named(VoteQuorumFlags flags)
    {
        const VoteQuorumFlags Casts =
            VoteQuorumFlags.DeviceRegistered | VoteQuorumFlags.DeviceAlive | VoteQuorumFlags.DeviceCastsVote;
        Assert.That(TextWith(Casts, flags, Casts, flags), Does.EndWith(
            "The quorum device gives its vote to this side, but not on node2: check corosync-qdevice there."));
        Assert.That(TextWith(Casts, flags, flags, flags), Does.Contain("but not on node2 and node3:"));
        Assert.That(TextWith(Casts, Casts, null, flags), Does.EndWith("gives its vote to this side."));

        static string TextWith(params VoteQuorumFlags?[] ofNodes)
        {
            ClusterView view = View("1 1 1 | 1", Casts, device: 1);
            ClusterNode[] nodes = [.. view.Nodes.Zip(ofNodes, static (node, own) => node with { VoteFlags = own })];
            return (view with { Nodes = [.. nodes] }).Explain().Text;
        }
    }

    [Test]
    public void Whole_cluster_that_waits_for_all_needs_the_vote_of_the_device()
    {
        const VoteQuorumFlags Waiting = VoteQuorumFlags.WaitForAll | VoteQuorumFlags.DeviceRegistered;
        Assert.That(
            View("1 1 1 1", Waiting, quorate: false, device: 1).Explain().Text,
            Is.EqualTo("4 of 5 votes, 1 short. The quorum device does not answer on this node, and has no vote. "
                + "With its vote there is quorum."));
        Assert.That(
            View("1 1 1 | 1", Waiting, quorate: false, device: 1).Explain().Text,
            Does.Not.Contain("With its vote"),
            "a node is missing too");
    }

    [Test]
    public void Remedy_has_its_condition_and_there_is_none_with_quorum()
    {
        Assert.That(View("1 | 1 1").Explain().Remedy, Does
            .StartWith("Only if you are sure that node2 and node3 are off: 'corosync-quorumtool -e 1'"));
        Assert.That(View("1 1 | 1").Explain().Remedy, Is.Null);
        Assert.That(
            View("1 | 1 1 1 1 1 1 1 1").Explain().Remedy,
            Does.Contain("node2, node3, node4, node5, node6, node7, node8 and node9 are off"),
            "who makes sure that they are off needs all names");
    }

    [TestCase("1 1 1", 4UL, "The nodes have 3 votes together, and expected_votes in corosync.conf says 4.")]
    [TestCase("1 1 | 1", 4UL, "The nodes have 3 votes together, and expected_votes in corosync.conf says 4.")]
    [TestCase("1 1 1", null, "The nodes have 3 votes together. corosync still expects 4, from a node that was removed")]
    public void Expected_votes_above_those_of_all_nodes_are_named(string votes, ulong? configured, string words)
    {
        ClusterView view = View(votes, expected: 4);
        view = view with { ConfiguredVotes = view.ConfiguredVotes! with { Expected = configured } };
        Assert.That(view.Explain().Text, Does.Contain(words));
    }

    [TestCase("1", "only one node")]
    [TestCase("1 1 1", "3 nodes")]
    public void Two_node_beside_another_number_of_nodes_is_left_over(string votes, string nodes)
    {
        ClusterView view = View(votes);
        view = view with { ConfiguredVotes = view.ConfiguredVotes! with { IsTwoNode = true } };
        Assert.That(view.Explain().Text, Does.EndWith($"has 'two_node: 1' and {nodes}: the line is left over."));
    }

    [Test]
    public void What_is_missing_or_changing_is_not_known()
    {
        ClusterView view = View("1 1 1");
        (ClusterView View, string Word)[] cases =
        [
            (new ClusterView(), "did not answer"),
            (view with { Votes = null }, "did not report the votes"),
            (view with { QuorumType = QuorumType.Free }, "no quorum provider"),
            (view with { Votes = view.Votes! with { Total = 2 } }, "are changing"),
            (view with { Quorate = false }, "are changing"),
        ];
        foreach ((ClusterView unclear, string word) in cases)
        {
            QuorumExplanation explanation = unclear.Explain();
            Assert.That(explanation.Text, Does.Contain(word));
            Assert.That(explanation.VotesToSpare, Is.Null);
            Assert.That(explanation.Without([]).StaysQuorate, Is.Null);
        }

        Assert.That(() => view.Explain().Without(Nodes("9")), Throws.ArgumentException);
    }

    // The daemon keeps eight bits of the needed votes, and decides by them: 45 of 600.
    [Test]
    public void Votes_that_corosync_cannot_count_make_every_side_quorate()
    {
        QuorumExplanation all = View("200 200 200").Explain();
        Assert.That(all.VotesToSpare, Is.EqualTo(555));
        Assert.That(all.IsExclusive, Is.False);
        Assert.That(all.Without(Nodes("2 3")).StaysQuorate, Is.Null);
        Assert.That(all.Text, Does.EndWith(
            "corosync cannot count 600 votes, and takes 45 for enough: after a cut several sides can be quorate. Give the "
            + "nodes fewer votes, 509 in all at most. "
            + "Lowering votes can cost quorum for a moment, so plan an outage."));
        Assert.That(View("200 | 200 200").Explain().Text, Does.StartWith("Quorate with 200 of 600 votes"));
        Assert.That(View("255 254").Explain().IsExclusive, Is.True, "509 votes, of which 255 are needed");
        Assert.That(View("255 255").Explain().IsExclusive, Is.False, "510 votes, of which 0 are enough");
    }

    [Test]
    public void Ways_back_of_a_large_cluster_are_few()
    {
        QuorumExplanation explanation = View("1 | " + string.Join(' ', Enumerable.Repeat("1", 62))).Explain();
        Assert.That(explanation.WaysBack, Has.Count.EqualTo(32));
        Assert.That(explanation.Text, Does.Contain("and 57 others are absent; any 31 of them"));
    }

    // To try all sets of 64 nodes would take years.
    [Test]
    public async Task Ways_back_are_found_if_the_tie_breakers_have_few_votes(
        [Values(1, 30)] int breakers, [Values(0, 4)] int moreTracked)
    {
        int[] absent = [.. Enumerable.Repeat(1, breakers), .. Enumerable.Repeat(3, 63 - breakers)];
        ClusterView view = WithBreaker(
            View("3 | " + string.Join(' ', absent), Breaker), string.Join(' ', Enumerable.Range(2, breakers)));
        uint all = view.Votes!.Expected;
        view = view with { VoteSettings = view.VoteSettings! with { TrackedVotes = all + moreTracked } };

        QuorumExplanation explanation = await Wait.ForAsync(Task.Run(view.Explain));

        Assert.That(explanation.WaysBack, Is.Not.Empty.And.Unique);
        Assert.That(
            explanation.WaysBack.Select(way => 3 + way.Sum(id => absent[id.Value - 2])),
            Is.All.InRange(all / 2, ((all + moreTracked) / 2) + 3));
    }

    [Test]
    public void Votes_to_spare_do_not_wrap() =>
        Assert.That(View("3000000000").Explain().VotesToSpare, Is.EqualTo(int.MaxValue));

    private static ClusterView View(
        string votes, VoteQuorumFlags flags = default, bool? quorate = null, uint? expected = null, uint device = 0)
    {
        string[] sides = votes.Split('|', StringSplitOptions.TrimEntries);
        uint[] members = Votes(sides[0]);
        uint[] all = [.. members, .. sides.Length > 1 ? Votes(sides[1]) : []];
        uint total = (uint)members.Sum(static vote => vote)
            + (flags.HasFlag(VoteQuorumFlags.DeviceCastsVote) ? device : 0);
        uint most = expected ?? (uint)all.Sum(static vote => vote) + device;
        uint needed = flags.HasFlag(VoteQuorumFlags.TwoNode) && members.Length <= 2 ? 1 : (most / 2) + 1;
        bool isQuorate = quorate ?? total >= (needed & 255);
        return new ClusterView
        {
            Quorate = isQuorate,
            QuorumType = QuorumType.Set,
            Votes = new ClusterVotes(
                most,
                most,
                total,
                needed & 255,
                flags | (isQuorate ? VoteQuorumFlags.Quorate : default),
                device,
                device > 0 ? "Qdevice" : ""),
            VoteSettings = new VoteSettings
            {
                LowestQuorate = new NodeId(1),
                HighestQuorate = new NodeId((uint)all.Length),
                Algorithm = device > 0 ? "ffsplit" : null,
            },
            ConfiguredVotes = new ConfiguredVotes(
                all.Select(static (vote, i) => (vote, i)).ToDictionary(
                    static node => new NodeId((uint)node.i + 1), static node => (ulong)node.vote),
                device > 0,
                device,
                flags.HasFlag(VoteQuorumFlags.AutoTieBreaker) ? new NodeId(1) : null,
                flags.HasFlag(VoteQuorumFlags.TwoNode)),
            Nodes =
            [
                .. all.Select((vote, i) => new ClusterNode
                {
                    Id = new NodeId((uint)i + 1),
                    Name = string.Create(CultureInfo.InvariantCulture, $"node{i + 1}"),
                    Votes = vote,
                    State = i < members.Length ? ClusterNodeState.Member : ClusterNodeState.Absent,
                }),
            ],
        };
    }

    private static uint[] Votes(string text) =>
        [.. text.Split(' ').Select(static vote => uint.Parse(vote, CultureInfo.InvariantCulture))];

    private static IEnumerable<NodeId> Nodes(string text) => Votes(text).Select(static id => new NodeId(id));
}
