using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Which state follows from which notifications, answers and silences.</summary>
public sealed class MonitorEvaluatorTests : EvaluatorFixture
{
    [Test]
    public void Notifications_alone_do_not_make_it_quorate()
    {
        Evaluator.Connected(Time.Now());
        Notify(A, All, true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
    }

    [Test]
    public void An_answer_alone_does_not_make_it_quorate()
    {
        Evaluator.Connected(Time.Now());
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
    }

    [Test]
    public void A_notification_and_an_answer_asked_after_it_make_it_quorate()
    {
        MakeQuorate();
        Assert.Multiple(() =>
        {
            Assert.That(Now.State, Is.EqualTo(QuorumState.Quorate));
            Assert.That(Now.RingId, Is.EqualTo(A));
            Assert.That(Now.Members, Is.EqualTo(All));
            Assert.That(Now.IsChanging, Is.False);
            Assert.That(Now.LastConfirmed, Is.EqualTo(Time.GetUtcNow()));
        });
    }

    [Test]
    public void An_answer_asked_before_the_notification_does_not_count_for_it()
    {
        Evaluator.Connected(Time.Now());
        int before = Evaluator.Notifications;
        Notify(A, All, true);
        Evaluator.Answered(true, Time.Now(), before);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
    }

    [Test]
    public void A_no_by_notification_or_by_answer_counts_at_once([Values] bool byNotification)
    {
        MakeQuorate();
        if (byNotification)
        {
            Notify(B, Third, false);
        }
        else
        {
            Answer(false);
        }

        Assert.That(Now.State, Is.EqualTo(QuorumState.Inquorate));
        Assert.That(Now.IsChanging, Is.EqualTo(!byNotification), "a contradiction shows as a change");
    }

    [Test]
    public void A_newer_node_list_keeps_members_and_flag_of_the_older_ring_together_and_says_so()
    {
        MakeQuorate();
        Evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        Assert.That(
            (Now.State, Now.RingId, Now.Members, Now.IsChanging),
            Is.EqualTo((QuorumState.Quorate, (RingId?)A, All, true)));

        Evaluator.Notified(new QuorumChanged(false, B, Third), Time.Now());
        Assert.That(
            (Now.State, Now.RingId, Now.Members, Now.Left, Now.IsChanging),
            Is.EqualTo((QuorumState.Inquorate, (RingId?)B, Third, Nodes(1, 2), false)));
    }

    [Test]
    public void A_newer_node_list_without_its_quorum_is_not_kept_beyond_the_limit()
    {
        MakeQuorate();
        Evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        for (int i = 0; i < 3; i++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            Answer(true);
        }

        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
        Assert.That(Now.IsChanging);
    }

    [Test]
    public void Votes_changed_without_a_change_of_members_keeps_joined_and_left()
    {
        MakeQuorate();
        Evaluator.Notified(new NodeListChanged(C, All, Nodes(3), Nodes(3)), Time.Now());
        Evaluator.Notified(new QuorumChanged(true, C, All), Time.Now());
        Answer(true);
        Assert.That((Now.State, Now.Joined, Now.Left), Is.EqualTo((QuorumState.Quorate, Nodes(3), Nodes(3))));
        Evaluator.Notified(new QuorumChanged(false, C, All), Time.Now());
        Assert.That((Now.State, Now.Joined, Now.Left), Is.EqualTo((QuorumState.Inquorate, Nodes(3), Nodes(3))));
    }

    [Test]
    public void An_overtaken_membership_adds_to_joined_and_left()
    {
        MakeQuorate();
        Evaluator.Notified(new NodeListChanged(B, Nodes(1, 2), NodeList.Empty, Nodes(3)), Time.Now());
        Evaluator.Notified(new NodeListChanged(C, All, Nodes(3), NodeList.Empty), Time.Now());
        Evaluator.Notified(new QuorumChanged(true, C, All), Time.Now());
        Answer(true);
        Assert.That((Now.Joined, Now.Left), Is.EqualTo((Nodes(3), Nodes(3))));
    }

    [Test]
    public void Silence_beyond_the_limit_is_unknown_and_a_yes_afterwards_is_not_believed_before_the_settle_time()
    {
        MakeQuorate();
        Time.Advance(Options.MaxStaleness + TimeSpan.FromTicks(1));
        Evaluator.Expire();
        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
        Settle();
        Assert.That(Now.State, Is.EqualTo(QuorumState.Quorate));
    }

    [Test]
    public void A_late_yes_confirms_nothing()
    {
        MakeQuorate();
        Moment sent = Time.Now();
        Time.Advance(TimeSpan.FromSeconds(4));
        Evaluator.Answered(true, sent, Evaluator.Notifications);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
    }

    [Test]
    public void A_stale_yes_then_no_then_yes_is_inquorate_and_then_settles()
    {
        MakeQuorate();
        Evaluator.NotAnswered(new QuorumException(CorosyncError.TryAgain, Errno.ETIMEDOUT, IpcStage.Request, "late"));
        Expect(QuorumState.Unknown, QuorumUnknownReason.Stale);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
        Notify(B, Third, false);
        Assert.That(Now.State, Is.EqualTo(QuorumState.Inquorate));
        Notify(C, All, true);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
        Settle();
        Assert.That((Now.State, Now.RingId), Is.EqualTo((QuorumState.Quorate, (RingId?)C)));
    }

    [Test]
    public void A_second_gap_while_settling_begins_the_settle_time_again()
    {
        MakeQuorate();
        Evaluator.Suspect();
        Answer(true);
        Time.Advance(TimeSpan.FromSeconds(4));
        Answer(true);
        Time.Advance(TimeSpan.FromSeconds(1.5));
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
    }

    [Test]
    public void A_wall_clock_that_jumps_changes_nothing([Values(-3600, 3600)] int seconds)
    {
        MakeQuorate();
        Time.JumpWallClock(TimeSpan.FromSeconds(seconds));
        Evaluator.Expire();
        Assert.That(Now.IsQuorate);
        Answer(true);
        Assert.That(Now.IsQuorate);
    }

    [Test]
    public void A_new_connection_knows_nothing_until_it_was_answered()
    {
        MakeQuorate();
        Evaluator.Disconnected(
            new QuorumConnectionClosedException(CorosyncError.Library, Errno.ENOTCONN, IpcStage.Event, "gone"));
        Expect(QuorumState.Unknown, QuorumUnknownReason.Disconnected);
        Assert.That(Now.Error, Is.Not.Null);
        Assert.That(Now.Members, Is.EqualTo(All), "the last known members stay");
        Evaluator.Connected(Time.Now());
        Expect(QuorumState.Unknown, QuorumUnknownReason.Starting);
        Notify(C, All, true);
        Answer(true);
        Assert.That(Now.State, Is.EqualTo(QuorumState.Quorate));
        Assert.That(Now.Error, Is.Null);
    }

    // A reading can end after its connection, and the timer of the last yes still runs.
    [Test]
    public void Nothing_brings_a_yes_back_after_the_end_of_its_connection(
        [Values("timer", "answer", "notification", "configuration", "proof", "names")] string late)
    {
        MakeQuorate();
        Evaluator.Disconnected(new IOException("Gone."));

        Action happen = late switch
        {
            "timer" => Evaluator.Expire,
            "answer" => () => Answer(true),
            "notification" => () => Notify(C, All, true),
            "configuration" => () => Evaluator.ConfigurationRead(new(null, null)),
            "proof" => () => Evaluator.ProofRead(new(null, null)),
            _ => () => Evaluator.ServiceRead(
                new NamesReading(new(ClusterPartKind.Configuration, Time.GetUtcNow(), null), null)),
        };
        happen();

        Expect(QuorumState.Unknown, QuorumUnknownReason.Disconnected);
    }

    [TestCase(true, QuorumState.Unknown, QuorumUnknownReason.AwaitingDevice)]
    [TestCase(false, QuorumState.Quorate, QuorumUnknownReason.None)]
    public void Vote_of_a_device_is_awaited_although_a_refused_reload_has_deleted_the_votes(
        bool mayHaveDevice, QuorumState state, QuorumUnknownReason reason)
    {
        MakeQuorate();
        Evaluator.ConfigurationRead(new(null, null) { Lost = new(mayHaveDevice) });

        Evaluator.Notified(new NodeListChanged(B, Nodes(1, 2), NodeList.Empty, Third), Time.Now());

        Expect(state, reason);
    }

    [Test]
    public void A_node_that_left_while_there_was_no_connection_has_left([Values] bool isV0)
    {
        MakeQuorate();
        Evaluator.Disconnected(new IOException("corosync was started again"));
        Evaluator.Connected(Time.Now());
        if (isV0)
        {
            Evaluator.Notified(new QuorumChangedV0(true, B.Sequence, Nodes(1, 2)), Time.Now());
        }
        else
        {
            Notify(B, Nodes(1, 2), true);
        }

        Answer(true);
        Assert.That((Now.Members, Now.Left), Is.EqualTo((Nodes(1, 2), Nodes(3))));
    }

    [Test]
    public void A_connect_that_timed_out_or_took_long_makes_the_next_yes_suspect([Values] bool timedOut)
    {
        Moment start = Time.Now();
        if (timedOut)
        {
            Evaluator.Disconnected(
                new QuorumConnectException(CorosyncError.TryAgain, Errno.ETIMEDOUT, IpcStage.Authenticate, "late"));
            start = Time.Now();
        }
        else
        {
            Time.Advance(TimeSpan.FromSeconds(3));
        }

        Evaluator.Connected(start);
        Notify(A, All, true);
        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
    }

    [Test]
    public void Confirmation_alone_is_no_new_version()
    {
        MakeQuorate();
        long version = Now.Version;
        Time.Advance(TimeSpan.FromSeconds(1));
        Answer(true);
        Assert.That(Now.Version, Is.EqualTo(version));
        Assert.That(Now.LastConfirmed, Is.EqualTo(Time.GetUtcNow()));
    }

    [Test]
    public void Nothing_follows_the_last_snapshot_of_a_stopped_monitor()
    {
        MakeQuorate();
        Evaluator.Stopped();
        QuorumSnapshot last = Now;
        MakeQuorate();
        Assert.That(Now, Is.SameAs(last));
        Expect(QuorumState.Unknown, QuorumUnknownReason.Stopped);
    }

    [Test]
    public void New_connection_ends_the_error_of_the_last()
    {
        Evaluator.Disconnected(new IOException("Gone."));
        Evaluator.Connected(Time.Now());
        Assert.That(Now.Error, Is.Null);
    }

    [Test]
    public void Names_are_shown_while_the_quorum_service_is_away()
    {
        Dictionary<NodeId, string> names = new() { [new(1)] = "one" };
        Evaluator.ServiceRead(new NamesReading(new(ClusterPartKind.Configuration, Time.GetUtcNow(), null), names));
        Assert.That(Now.Names, Is.EqualTo(names));
    }

    // The stall ended 29 s before the attempt, and counts for 30 s. Only the wall clock of the attempt shows that.
    [Test]
    public void Stall_is_dated_by_the_wall_clock_as_it_was_when_the_attempt_to_connect_began()
    {
        QuorumEvaluator evaluator = new(new QuorumMonitorOptions(), Time);
        (Moment attempt, DateTimeOffset end) = (Time.Now(), Time.GetUtcNow().AddSeconds(-29));
        Time.Advance(TimeSpan.FromSeconds(0.5));
        evaluator.Connected(attempt);
        Time.JumpWallClock(TimeSpan.FromHours(1));
        evaluator.Notified(new QuorumChanged(true, A, All), Time.Now());
        StallReading stall = new(new StallRecord(end, TimeSpan.FromSeconds(9)), false, Time.Now());
        evaluator.Answered(true, Time.Now(), evaluator.Notifications, stall: stall);
        Assert.That(evaluator.Snapshot.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
    }

    [Test]
    public void Timeout_begins_a_gap_although_another_error_follows_it([Values] bool endsConnection)
    {
        MakeQuorate();
        Evaluator.NotAnswered(new QuorumException(CorosyncError.Timeout, Errno.ETIMEDOUT, IpcStage.Request, "Late."));
        if (endsConnection)
        {
            Evaluator.Disconnected(new IOException("Gone."));
            Evaluator.Connected(Time.Now());
            Notify(A, All, true);
        }
        else
        {
            Evaluator.NotAnswered(new IOException("Refused."));
        }

        Answer(true);
        Expect(QuorumState.Unknown, QuorumUnknownReason.Settling);
    }

    [Test]
    public void Refused_question_stays_the_error_while_the_yes_is_settling()
    {
        MakeQuorate();
        Evaluator.Suspect();
        Answer(true);
        IOException refusal = new("Refused.");
        Evaluator.NotAnswered(refusal);
        Assert.That((Now.UnknownReason, Now.Error), Is.EqualTo((QuorumUnknownReason.Settling, refusal)));
    }

    private void Settle()
    {
        for (int i = 0; i < 5; i++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            Answer(true);
        }
    }
}
