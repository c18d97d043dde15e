using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// corosync says quorate, and the keys of a recording show whether that is a mistake. Each case is judged by a monitor
/// and by a single question, which reads fewer keys.
/// </summary>
[TestFixture(false)]
[TestFixture(true)]
public sealed class MistakenQuorumTests(bool asksOnce) : EvaluatorFixture
{
    private const string RunsTwoNode = "runtime.votequorum.two_node=1";
    private const string TwoNode = RunsTwoNode + " quorum.two_node=1";
    private const string Expected = " runtime.votequorum.ev_barrier=";
    private const string ThirdEmptied = " nodelist.node.2.nodeid nodelist.node.3.nodeid=3";
    private const string EightEmptied = " nodelist.node.2.nodeid nodelist.node.10.nodeid=3";
    private const string TwoHeavy = "nodelist.node.0.quorum_votes=255 nodelist.node.1.quorum_votes=255";
    private const string ThreeHeavy = TwoHeavy + " nodelist.node.2.quorum_votes=255" + Expected + "765";

    [TestCase("three-refused", RunsTwoNode, Description = "the refused file lacks the line")]
    [TestCase("three-refused-without-node3", TwoNode)]
    [TestCase("three-refused-without-nodes", RunsTwoNode)]
    [TestCase("three", TwoNode + ThirdEmptied)]
    [TestCase("three", TwoNode + EightEmptied)]
    [TestCase("three", TwoNode + ThirdEmptied + Expected + "1", Description = "forced quorum")]
    [TestCase("three", TwoNode + Expected + "2")]
    public async Task Left_over_two_node_gives_a_minority_no_quorum(string recording, string edits) =>
        AssertMistake(await JudgeAsync(recording, edits, 1), "'two_node: 1' is left over");

    [TestCase("three", ThreeHeavy)]
    [TestCase("three-refused", Expected + "765", Description = "the refused file lacks the votes")]
    public async Task Votes_that_corosync_cannot_count_give_a_minority_no_quorum(string recording, string edits) =>
        AssertMistake(await JudgeAsync(recording, edits, 1), "cannot count 765 votes");

    [Test]
    public async Task Minority_of_three_members_is_found_too()
    {
        const string edits = "nodelist.node.3.quorum_votes=255 quorum.expected_votes=512" + Expected + "512";
        AssertMistake(await JudgeAsync("four", edits, 1, 2, 3), "cannot count 512 votes");
    }

    [TestCase("three-refused", RunsTwoNode, 1u, 2u)]
    [TestCase("three-refused-without-node3", TwoNode, 1u, 3u)]
    [TestCase("three", ThreeHeavy, 1u, 2u)]
    [TestCase("three-refused", Expected + "765", 1u, 2u)]
    [TestCase("two", "quorum.device.model=net quorum.device.votes=600" + Expected + "602", 1u, 2u)]
    public async Task Majority_stays_quorate(string recording, string edits, params uint[] members) =>
        AssertQuorate(await JudgeAsync(recording, edits, members));

    [TestCase("two_node", "")]
    [TestCase("two_node", TwoHeavy + Expected + "510")]
    [TestCase("two_node-refused-without-option", "")]
    [TestCase("two_node-refused-without-option", Expected + "4", Description = "each node had two votes")]
    [TestCase("voteless-refused-without-node3", TwoNode)]
    public async Task Node_of_a_real_pair_stays_quorate(string recording, string edits) =>
        AssertQuorate(await JudgeAsync(recording, edits, 1));

    private static void AssertMistake(QuorumSnapshot snapshot, string cause)
    {
        Assert.That(snapshot.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
        Assert.That(snapshot.Error?.Message, Does.Contain(cause));
    }

    // A single question fails with any error.
    private void AssertQuorate(QuorumSnapshot snapshot) =>
        Assert.That((snapshot.IsQuorate, asksOnce ? snapshot.Error : null), Is.EqualTo((true, (Exception?)null)));

    private async Task<QuorumSnapshot> JudgeAsync(string recording, string edits, params uint[] members)
    {
        using RecordedCmap cmap = new();
        cmap.Show(recording);
        cmap.Edit(edits.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        using DaemonRecords records =
            new(cmap.Options, Wait.Bound, readsVotes: !asksOnce) { Members = () => Nodes(members) };

        QuorumEvaluator evaluator = new(Options with { AsksOnce = asksOnce }, Time);
        evaluator.Connected(Time.Now());
        evaluator.Notified(new QuorumChanged(true, A, Nodes(members)), Time.Now());
        DaemonConfiguration read = await records.ReadConfigurationAsync(onlyTiming: false, CancellationToken.None);
        evaluator.ConfigurationRead(read with { Notifications = evaluator.Notifications });
        evaluator.Answered(true, Time.Now(), evaluator.Notifications);
        return evaluator.Snapshot;
    }
}
