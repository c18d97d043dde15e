using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>Which notifications the fail-safe rule believes.</summary>
public sealed class MonitorBeliefTests : EvaluatorFixture
{
    [Test]
    public void A_node_list_before_the_first_quorum_notification_is_a_change()
    {
        Evaluator.Connected(Time.Now());
        Evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
        Assert.That(Now.IsChanging);
    }

    [Test]
    public void A_quorum_notification_of_an_older_ring_than_the_newest_node_list_is_not_believed()
    {
        Evaluator.Connected(Time.Now());
        Evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        Evaluator.Notified(new QuorumChanged(true, A, All), Time.Now());
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
        Assert.That(Now.IsChanging);
        Evaluator.Notified(new QuorumChanged(true, B, Third), Time.Now());
        Answer(true);
        Assert.That((Now.State, Now.RingId), Is.EqualTo((QuorumState.Quorate, (RingId?)B)));
    }

    [Test]
    public void A_quorum_notification_of_another_ring_with_the_newest_lists_number_is_not_believed()
    {
        RingId other = new(new NodeId(1), B.Sequence);
        Evaluator.Connected(Time.Now());
        Evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        Evaluator.Notified(new QuorumChanged(true, other, All), Time.Now());
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
    }

    [Test]
    public void Nodes_of_all_rings_that_a_quorum_notification_overtook_have_joined_and_left()
    {
        MakeQuorate();
        Evaluator.Notified(new NodeListChanged(B, Nodes(1, 2), NodeList.Empty, Third), Time.Now());
        Evaluator.Notified(new NodeListChanged(C, Nodes(1, 2, 4), Nodes(4), NodeList.Empty), Time.Now());
        Evaluator.Notified(new QuorumChanged(true, C, Nodes(1, 2, 4)), Time.Now());
        Answer(true);
        Assert.That((Now.State, Now.Joined, Now.Left), Is.EqualTo((QuorumState.Quorate, Nodes(4), Third)));
    }

    [Test]
    public void Answers_that_do_not_come_twice_are_doubted_as_one_that_does_not_come([Values(1, 2, 3)] int times)
    {
        MakeQuorate();
        for (int i = 0; i < times; i++)
        {
            Evaluator.NotAnswered(new TimeoutException());
        }

        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
    }

    [Test]
    public void An_age_of_exactly_the_limit_is_fresh_and_a_tick_more_is_not()
    {
        MakeQuorate();
        Time.Advance(Options.MaxStaleness);
        Evaluator.Expire();
        Assert.That(Now.IsQuorate);
        Answer(true);
        Assert.That(Now.IsQuorate, "no gap");
        Moment sentAt = Time.Now();
        Time.Advance(Options.MaxStaleness);
        Evaluator.Answered(true, sentAt, Evaluator.Notifications);
        Assert.That(Now.IsQuorate, "a slow answer");
        Time.Advance(TimeSpan.FromTicks(1));
        Evaluator.Expire();
        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
    }

    [Test]
    public void A_quorum_notification_that_comes_before_its_node_list_is_believed()
    {
        Evaluator.Connected(Time.Now());
        Notify(A, All, true);
        Evaluator.Notified(new QuorumChanged(true, C, All), Time.Now());
        Answer(true);
        Assert.That((Now.State, Now.RingId), Is.EqualTo((QuorumState.Quorate, (RingId?)C)));
    }

    [Test]
    public void A_daemon_without_a_quorum_provider_is_never_believed_and_the_error_says_what_to_do()
    {
        QuorumException error = new(CorosyncError.NotSupported, 0, IpcStage.Authenticate, "configure");
        Evaluator.Connected(Time.Now(), error);
        Expect(QuorumState.Unknown, QuorumUnknownReason.NoQuorumProvider);
        Notify(A, All, true);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.NoQuorumProvider);
        Assert.That(Now.Error, Is.SameAs(error));
        Evaluator.Disconnected(null);
        MakeQuorate();
        Assert.That(Now.IsQuorate, "the daemon was configured and restarted");
    }
}
