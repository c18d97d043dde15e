using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>corosync.conf still has two_node, although more nodes were added.</summary>
public sealed class LeftOverTwoNodeTests : EvaluatorFixture
{
    [TestCase("1 1 1", "1", ExpectedResult = false)]
    [TestCase("1 1 1", "1 2", ExpectedResult = true)]
    [TestCase("1 1 1 1", "1 2", ExpectedResult = false)]
    [TestCase("1 1 3", "1 2", ExpectedResult = false)]
    [TestCase("1 1 3", "3", ExpectedResult = true)]
    [TestCase("1 1 1 0", "1 4", ExpectedResult = false)]
    [TestCase("1 1", "1", ExpectedResult = true, Description = "a real pair")]
    [TestCase("1 1 0", "1 3", ExpectedResult = true, Description = "a real pair, and a node without a vote")]
    [TestCase("1 1 1 1 1 1", "1 2 3", ExpectedResult = true, Description = "two_node has no effect on three members")]
    public bool Minority_is_not_quorate_by_that_line_alone(string votes, string members)
    {
        Begin(Evaluator, Nodes([.. members.Split(' ').Select(uint.Parse)]), Votes(votes));
        return Now.IsQuorate;
    }

    [Test]
    public void Minority_is_told_the_cause_and_the_cure()
    {
        Begin(Evaluator, Third, Votes("1 1 1"));
        Expect(QuorumState.Unknown, QuorumUnknownReason.NotExclusive);
        Assert.That(Now.Error?.Message, Does.Contain("'two_node: 1' is left over").And.Contain("delete the line"));
    }

    [Test]
    public void Monitor_without_an_assurance_repeats_what_corosync_says()
    {
        QuorumEvaluator trusting = new(Options with { Assurance = QuorumAssurance.None }, Time);
        Begin(trusting, Third, Votes("1 1 1"));
        Assert.That(trusting.Snapshot.IsQuorate);
    }

    // The quorum service reports nothing of such a reload.
    [Test]
    public void Reload_that_makes_a_real_pair_is_found()
    {
        Begin(Evaluator, Nodes(1), Votes("1 1 1"));
        for (int second = 0; second < 10; second++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            Answer(true);
        }

        Assert.That(Evaluator.Plan.ReadConfiguration);
        Read(Evaluator, Votes("1 1"));
        Assert.That((Now.State, Now.Error), Is.EqualTo((QuorumState.Quorate, (Exception?)null)));
    }

    [TestCase("1 1", ExpectedResult = true)]
    [TestCase("1 1 1", ExpectedResult = false)]
    [TestCase(null, ExpectedResult = false, Description = "the reading fails")]
    public bool Work_stops_only_when_the_node_list_has_been_read_again(string? votes)
    {
        Begin(Evaluator, Nodes(1, 2), Votes("1 1 1"));
        Notify(C, Nodes(1), true);
        Answer(true);
        Assert.That((Now.IsQuorate, Now.IsChanging), Is.EqualTo((true, true)));
        if (votes is null)
        {
            Evaluator.ConfigurationNotRead();
        }
        else
        {
            Read(Evaluator, Votes(votes));
        }

        return Now.IsQuorate;
    }

    // It has read no votes for three members.
    [Test]
    public void Single_question_that_a_cut_overtakes_waits_for_the_votes()
    {
        QuorumEvaluator once = new(Options with { AsksOnce = true }, Time);
        once.Connected(Time.Now());
        once.Notified(new QuorumChanged(true, A, All), Time.Now());
        Read(once, null);
        once.Notified(new QuorumChanged(true, B, Third), Time.Now());
        once.Answered(true, Time.Now(), once.Notifications);
        Assert.That(once.Snapshot.IsQuorate, Is.False);
        Read(once, Votes("1 1 1"));
        Assert.That(once.Snapshot.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
    }

    private static ConfiguredVotes Votes(string votes) => new(
        votes.Split(' ').Select(ulong.Parse).Index()
            .ToDictionary(static node => new NodeId((uint)node.Index + 1), static node => node.Item),
        HasDevice: false,
        DeviceVotes: 0,
        TieBreaker: null,
        IsTwoNode: true);

    private static void Read(QuorumEvaluator evaluator, ConfiguredVotes? votes) =>
        evaluator.ConfigurationRead(new(null, votes) { Notifications = evaluator.Notifications });

    private void Begin(QuorumEvaluator evaluator, NodeList members, ConfiguredVotes votes)
    {
        evaluator.Connected(Time.Now());
        evaluator.Notified(new QuorumChanged(true, A, members), Time.Now());
        Read(evaluator, votes);
        evaluator.Answered(true, Time.Now(), evaluator.Notifications);
    }
}
