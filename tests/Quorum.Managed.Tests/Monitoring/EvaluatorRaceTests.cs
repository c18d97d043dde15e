using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// Answers and notifications that cross.
public sealed class EvaluatorRaceTests : EvaluatorFixture
{
    [Test]
    public void No_counts_although_it_was_asked_before_the_newest_notification()
    {
        MakeQuorate();
        int before = Evaluator.Notifications;
        Notify(B, All, true);
        Evaluator.Answered(false, Time.Now(), before);
        Assert.That((Now.State, Now.IsChanging), Is.EqualTo((QuorumState.Inquorate, true)));
    }

    [Test]
    public void No_is_changing_while_a_newer_ring_or_a_yes_contradicts_it([Values] bool byRing)
    {
        Evaluator.Connected(Time.Now());
        Notify(A, Third, false);
        Answer(false);
        Assert.That((Now.State, Now.IsChanging), Is.EqualTo((QuorumState.Inquorate, false)));
        if (byRing)
        {
            Evaluator.Notified(new NodeListChanged(B, All, Nodes(1, 2), NodeList.Empty), Time.Now());
        }
        else
        {
            Answer(true);
        }

        Assert.That((Now.State, Now.IsChanging), Is.EqualTo((QuorumState.Inquorate, true)));
    }

    // In each case the answer leaves the gap open, so the next one is still asked to prove the yes.
    [TestCase(false, true, false)]
    [TestCase(true, false, false)]
    [TestCase(true, true, true)]
    public void Only_a_yes_for_the_newest_ring_ends_a_gap(bool answer, bool isCurrent, bool hasNewerList)
    {
        QuorumEvaluator evaluator = Live();
        if (hasNewerList)
        {
            evaluator.Notified(new NodeListChanged(B, Third, NodeList.Empty, Nodes(1, 2)), Time.Now());
        }

        evaluator.Answered(answer, Time.Now(), evaluator.Notifications - (isCurrent ? 0 : 1), null, NoStall());
        Assert.That(evaluator.Plan.ReadStalls);
    }

    [Test]
    public void Yes_that_is_kept_through_a_short_gap_says_when_its_ring_is_over()
    {
        QuorumEvaluator evaluator = Live();
        evaluator.Answered(true, Time.Now(), evaluator.Notifications, null, NoStall());
        Time.Advance(TimeSpan.FromSeconds(1));
        evaluator.NotAnswered(new IOException("refused"));
        evaluator.Answered(true, Time.Now(), evaluator.Notifications);
        Assert.That(evaluator.Snapshot is { IsQuorate: true, IsChanging: false, Error: null });
        evaluator.Notified(new QuorumChanged(true, C, All), Time.Now());
        evaluator.Answered(true, Time.Now(), evaluator.Notifications);
        Assert.That(evaluator.Snapshot is { IsQuorate: true, IsChanging: true });
    }

    [Test]
    public void Lease_is_over_at_its_end_before_any_timer()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Time.Jump(Moment.At(scene.Now.LeaseEnd!.Value) - scene.Time.Now() - TimeSpan.FromTicks(1));
        Assert.That(scene.Evaluator.IsOver(scene.Now), Is.False);
        scene.Time.Jump(TimeSpan.FromTicks(1));
        Assert.That(scene.Evaluator.IsOver(scene.Now));
    }

    // The process stood still while it waited to connect again, and the daemon may have done so too.
    [TestCase(2000, QuorumState.Quorate)]
    [TestCase(2001, QuorumState.Unknown)]
    public void Pause_that_overruns_MaxStaleness_is_a_gap(int overrun, QuorumState state)
    {
        using MonitorIdentity identity = MonitorIdentity.Take("overrun");
        using MonitorCore core = new(Options, identity, Time, static _ => { });
        IReconnectingClient<IMonitorConnection> loop = new MonitorLoop(core, Options, new FakeDaemon().ConnectAsync);
        loop.Paused(TimeSpan.FromMilliseconds(overrun));
        core.Connected(Time.Now(), null);
        core.Notified(new QuorumChanged(true, A, All), Time.Now());
        _ = core.Answered(true, Time.Now(), core.Facts.Notifications, null, null);
        Assert.That(core.Current.State, Is.EqualTo(state));
    }

    [Test]
    public void New_ring_does_not_change_why_there_is_no_yes_yet([Values] bool isSettling)
    {
        QuorumEvaluator evaluator = Live();
        if (isSettling)
        {
            evaluator.Answered(true, Time.Now(), evaluator.Notifications);
        }

        evaluator.Notified(new NodeListChanged(B, All, NodeList.Empty, NodeList.Empty), Time.Now());
        Assert.That(
            (evaluator.Snapshot.UnknownReason, evaluator.Snapshot.IsChanging),
            Is.EqualTo((isSettling ? QuorumUnknownReason.Settling : QuorumUnknownReason.Starting, true)));
    }

    [Test]
    public void Failed_reading_of_the_counters_is_the_error_of_a_lease()
    {
        LeaseScene scene = new();
        scene.Connect();
        IOException error = new("No.");
        TotemTokenReading failed = new(null, IsUnavailable: false, scene.Time.Now(), error);
        scene.Evaluator.Answered(true, scene.Time.Now(), scene.Evaluator.Notifications, failed);
        Assert.That(scene.Now.Error, Is.SameAs(error));
    }

    [Test]
    public void Suspension_is_a_reason_for_doubt_only_once()
    {
        SuspendedOnce clock = new();
        QuorumEvaluator evaluator = new(new QuorumMonitorOptions(), clock);
        evaluator.Connected(clock.Now());
        evaluator.Notified(new QuorumChanged(true, A, All), clock.Now());
        for (ulong tokens = 1; tokens <= 3; tokens++)
        {
            if (tokens == 3)
            {
                evaluator.Suspect();
                Assert.That(evaluator.Snapshot.UnknownReason, Is.EqualTo(QuorumUnknownReason.Stale));
            }

            TotemTokenReading counters = new(new TotemTokenState(tokens, 1, 1, 1), IsUnavailable: false, clock.Now());
            StallReading record = new(default(StallRecord), IsMissing: false, clock.Now());
            evaluator.Answered(true, clock.Now(), evaluator.Notifications, counters, record);
            Assert.That(evaluator.Snapshot.IsQuorate, Is.EqualTo(tokens > 1));
        }
    }

    private StallReading NoStall() => new(default(StallRecord), false, Time.Now());

    private QuorumEvaluator Live()
    {
        QuorumEvaluator evaluator = new(new QuorumMonitorOptions(), Time);
        evaluator.Connected(Time.Now());
        evaluator.Notified(new QuorumChanged(true, A, All), Time.Now());
        return evaluator;
    }

    // It stands still, and its machine has slept for a minute at some time.
    private sealed class SuspendedOnce : MonitorClock
    {
        public override TimeSpan Suspended => TimeSpan.FromMinutes(1);

        public override long GetTimestamp() => TimestampFrequency * 1000;
    }
}
