using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>Which yes is believed after a gap, by the daemon's record of its stalls.</summary>
public sealed class GapTests
{
    private static readonly RingId Ring = new(new NodeId(1), 0xd);
    private static readonly RingId Next = new(new NodeId(1), 0x11);
    private static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);
    private static readonly TotemTokenTiming Timing = new(
        TimeSpan.FromMilliseconds(3650), TimeSpan.FromMilliseconds(4380), default);

    // Token and consensus time-outs and a second.
    private static readonly TimeSpan Learning = TimeSpan.FromMilliseconds(9030);

    private SleepyClock _time = null!;
    private QuorumEvaluator _evaluator = null!;
    private StallRecord? _stall;
    private TotemTokenTiming? _timing;

    // The daemon's counters, and by how much the token's grows from one question to the next.
    private TotemTokenState _counters;
    private ulong _tokens;

    private QuorumSnapshot Now => _evaluator.Snapshot;

    [SetUp]
    public void Create()
    {
        _time = new SleepyClock();
        _stall = default(StallRecord);
        _timing = Timing;
        _counters = new TotemTokenState(1000, 9, 8, 7);
        _tokens = 1;
        _evaluator = new QuorumEvaluator(new(), _time);
        _evaluator.Started();
    }

    [Test]
    public void The_first_yes_counts_when_the_daemon_has_no_record_of_a_stall()
    {
        Connect();
        Assert.That(_evaluator.Plan.ReadStalls);
        Ask(look: false);
        Assert.That((Now.State, Now.UnknownReason), Is.EqualTo((QuorumState.Unknown, QuorumUnknownReason.Settling)));
        Ask();
        Assert.That((Now.State, Now.Basis), Is.EqualTo((QuorumState.Quorate, QuorumBasis.NoStall)));
        Assert.That(_evaluator.Plan.ReadStalls, Is.False, "no further look without a gap");
    }

    [Test]
    public void A_stall_that_ended_just_before_the_connect_is_waited_for_and_an_old_one_is_not([Values(1, 20)] int ago)
    {
        _stall = Stalled(TimeSpan.FromSeconds(ago));
        Connect();
        TimeSpan waited = AskUntilQuorate();
        TimeSpan expected = ago == 20 ? TimeSpan.Zero : Learning - TimeSpan.FromSeconds(1);
        Assert.That(waited, Is.InRange(expected, expected + TimeSpan.FromSeconds(0.7)));
    }

    // The first answers were never proved, so a stall that ended before them has not been judged.
    [Test]
    public void A_stall_before_the_connect_counts_if_this_process_pauses_before_the_record_is_first_read()
    {
        _tokens = 0;
        _stall = Stalled(TimeSpan.FromSeconds(1));
        Connect();
        Ask(look: false);
        _time.Advance(TimeSpan.FromSeconds(1));
        Ask(look: false);
        AskInVain();
    }

    [Test]
    public void A_stall_before_the_connect_counts_if_the_clock_is_set_forward_before_the_record_is_first_read()
    {
        _tokens = 0;
        _stall = Stalled(TimeSpan.FromSeconds(1));
        Connect();
        Ask(look: false);
        _time.Set(TimeSpan.FromHours(1));
        AskInVain();
    }

    [Test]
    public void An_old_stall_delays_no_first_yes_if_the_clock_is_set_meanwhile([Values(-20, 20, 3600)] int seconds)
    {
        _stall = Stalled(TimeSpan.FromMinutes(1));
        Connect();
        Ask(look: false);
        _time.Set(TimeSpan.FromSeconds(seconds));
        Ask();
        Assert.That(Now.IsQuorate);
    }

    // Such a record has no age. A token that comes round the ring shows that nobody excluded this node.
    [Test]
    public void A_stall_in_the_future_of_a_clock_that_was_set_back_is_doubted_until_the_token_comes()
    {
        _tokens = 0;
        _stall = Stalled(TimeSpan.FromHours(-1));
        Connect();
        AskInVain();
        _tokens = 1;
        Assert.That(AskUntilQuorate(), Is.LessThan(TimeSpan.FromSeconds(1)));
    }

    // The daemon is still forming a ring: other nodes come and go.
    [Test]
    public void The_timeouts_end_no_doubt_without_a_token()
    {
        MakeQuorate();
        StandStill();
        _tokens = 0;
        AskInVain();
    }

    // The next ring is stuck, and the node before this one sends its token again and again.
    [Test]
    public void Tokens_of_a_ring_that_is_still_being_formed_end_no_doubt_before_it_is_finished()
    {
        MakeQuorate();
        StandStill();
        Ask();
        Ask();
        Ask();
        _counters = _counters with { GatherEntered = 10, CommitEntered = 9 };
        AskInVain();

        _counters = _counters with { OperationalEntered = 8 };
        Assert.That(AskUntilQuorate(), Is.LessThan(TimeSpan.FromSeconds(1)));
    }

    // After the statistics were cleared, the new ring has the same number in them as the old one.
    [Test]
    public void A_ring_that_is_reported_ends_the_doubt_although_the_counters_look_as_if_one_were_being_formed()
    {
        MakeQuorate();
        StandStill();
        Ask();
        Ask();
        Ask();
        _counters = _counters with { GatherEntered = 10 };
        Tell(Next);
        Assert.That(AskUntilQuorate(), Is.LessThan(TimeSpan.FromSeconds(2)));
    }

    // The clock was set while the daemon stood still.
    [Test]
    public void A_stall_is_waited_for_whatever_the_wall_clock_did([Values(-3600, -5, 5, 3600)] int seconds)
    {
        MakeQuorate();
        _time.Advance(TimeSpan.FromSeconds(10));
        _stall = Stalled(TimeSpan.Zero);
        _time.Set(TimeSpan.FromSeconds(seconds));
        Ask(look: false);
        Assert.That(
            AskUntilQuorate(), Is.InRange(Learning - TimeSpan.FromSeconds(0.5), Learning + TimeSpan.FromSeconds(1)));
    }

    // A stall that was too short for a gap is in the record that the next gap asks for.
    [Test]
    public void An_old_stall_that_is_seen_late_takes_no_yes_away()
    {
        MakeQuorate();
        _stall = Stalled(TimeSpan.Zero);
        for (int i = 0; i < 50; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(0.5));
            Ask(look: false);
        }

        _time.Advance(TimeSpan.FromSeconds(1.5));
        Ask(look: false);
        Assert.That(Now.IsQuorate);
        Ask();
        Assert.That((Now.IsQuorate, _evaluator.Plan.ReadStalls), Is.EqualTo((true, false)));
    }

    [Test]
    public void Statistics_that_an_operator_has_cleared_are_no_stall()
    {
        _stall = Stalled(TimeSpan.FromMinutes(5));
        MakeQuorate();
        _stall = default(StallRecord);
        _time.Advance(TimeSpan.FromSeconds(1.5));
        Ask(look: false);
        Ask();
        Assert.That((Now.IsQuorate, _evaluator.Plan.ReadStalls), Is.EqualTo((true, false)));
    }

    [Test]
    public void Record_that_may_be_erased_does_not_end_a_gap()
    {
        MakeQuorate();
        _stall = new StallRecord { MayBeErased = true };
        _time.Advance(TimeSpan.FromSeconds(9));
        Ask(look: false);
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
        Assert.That(Now.Error?.Message, Does.Contain("statistics were cleared"));

        _stall = default(StallRecord);
        Ask();
        Assert.That((Now.IsQuorate, Now.Error), Is.EqualTo((true, (Exception?)null)));
    }

    [Test]
    public void Record_that_may_be_erased_takes_nothing_back_after_a_short_silence()
    {
        MakeQuorate();
        _stall = new StallRecord { MayBeErased = true };
        _time.Advance(TimeSpan.FromSeconds(1));
        Ask(look: false);
        Ask();
        Assert.That((Now.IsQuorate, _evaluator.Plan.ReadStalls), Is.EqualTo((true, true)));
    }

    [Test]
    public void The_timeouts_of_a_reload_count_for_the_next_stall()
    {
        MakeQuorate();
        _timing = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(12), default);
        StandStill();
        Assert.That(AskUntilQuorate(), Is.InRange(TimeSpan.FromSeconds(22.5), TimeSpan.FromSeconds(24)));
    }

    [Test]
    public void Shorter_timeouts_of_a_reload_do_not_count_at_once()
    {
        MakeQuorate();
        _timing = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.2), default);
        StandStill();
        Assert.That(
            AskUntilQuorate(), Is.InRange(Learning - TimeSpan.FromSeconds(0.5), Learning + TimeSpan.FromSeconds(1)));
    }

    [Test]
    public void A_new_record_after_a_silence_is_doubted_for_the_timeouts_and_says_so()
    {
        MakeQuorate();
        StandStill();
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
        Assert.That(Now.Error?.Message, Does.Contain("stalled for 10.0 s"));
        Assert.That(AskUntilQuorate(), Is.InRange(Learning - TimeSpan.FromSeconds(0.5), Learning + TimeSpan.FromSeconds(1)));
        Assert.That(Now.Error, Is.Null);
    }

    [Test]
    public void A_silence_without_a_new_record_is_no_stall_of_the_daemon()
    {
        _stall = Stalled(TimeSpan.FromMinutes(5));
        MakeQuorate();
        _time.Advance(TimeSpan.FromSeconds(10));
        Ask(look: false);
        Assert.That(Now.IsQuorate, Is.False);
        Ask();
        Assert.That(Now.IsQuorate);
    }

    [Test]
    public void A_ring_that_is_reported_after_the_stall_ends_the_doubt_when_its_token_has_come([Values] bool tokens)
    {
        MakeQuorate();
        StandStill();
        Ask();
        _tokens = tokens ? 1UL : 0;
        Tell(Next);
        Ask();
        Assert.That(Now.IsQuorate, Is.False, "one reading of the counter shows no growth");
        Ask();
        Assert.That((Now.IsQuorate, Now.RingId == Next), Is.EqualTo((tokens, true)));
    }

    [Test]
    public void A_ring_that_is_reported_while_the_record_is_read_ends_the_doubt_too()
    {
        MakeQuorate();
        StandStill();
        Moment sentAt = _time.Now();
        int notifications = _evaluator.Notifications;
        Tell(Next);
        Answer(sentAt, sentAt, notifications);
        Ask();
        Ask();
        Assert.That(Now.IsQuorate, $"{Now}");
    }

    // The process stood still too, or its thread pool was blocked.
    [Test]
    public void A_ring_that_waited_to_be_read_during_the_stall_does_not_end_the_doubt()
    {
        MakeQuorate();
        Moment before = _time.Now();
        StandStill();
        Tell(Next, before);
        Ask();
        Ask();
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
    }

    [Test]
    public void A_quorum_notification_of_the_old_ring_does_not_end_the_doubt()
    {
        MakeQuorate();
        StandStill();
        Ask();
        _evaluator.Notified(new QuorumChanged(true, Ring, All), _time.Now());
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
    }

    // Tracking begins with the daemon's present state, which may be of before its stall.
    [Test]
    public void The_ring_that_stood_when_tracking_began_does_not_end_the_doubt()
    {
        _stall = Stalled(TimeSpan.Zero);
        _evaluator.Connected(_time.Now());
        Ask();
        Tell(Ring);
        Ask();
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
    }

    [Test]
    public void A_look_in_which_the_daemon_may_have_stood_still_is_made_again()
    {
        Connect();
        Ask(within: TimeSpan.FromSeconds(1.9));
        Assert.That(Now.IsQuorate, Is.False);
        Assert.That(_evaluator.Plan.Within, Is.EqualTo(GapJudge.RecordingTime));
        Ask();
        Assert.That(Now.IsQuorate);
    }

    [Test]
    public void Without_a_record_the_timeouts_have_to_pass_and_thirty_seconds_where_they_are_not_reported(
        [Values] bool hasTiming)
    {
        _stall = null;
        _timing = hasTiming ? Timing : null;
        Connect();
        TimeSpan expected = hasTiming ? Learning : TimeSpan.FromSeconds(30);
        Assert.That(AskUntilQuorate(), Is.InRange(expected - TimeSpan.FromSeconds(0.1), expected + TimeSpan.FromSeconds(0.7)));
        Assert.That(Now.Basis, Is.EqualTo(hasTiming ? QuorumBasis.Timing : QuorumBasis.Fixed));
    }

    // A busy machine: one look at the record fails, and the next one succeeds.
    [Test]
    public void A_record_that_is_read_at_last_ends_the_wait_for_the_timeouts()
    {
        StallRecord? record = _stall;
        _stall = null;
        Connect();
        Ask();
        Assert.That((Now.State, Now.UnknownReason), Is.EqualTo((QuorumState.Unknown, QuorumUnknownReason.Settling)));
        _stall = record;
        Ask();
        Assert.That((Now.State, Now.Basis), Is.EqualTo((QuorumState.Quorate, QuorumBasis.NoStall)));
    }

    // With a long MaxStaleness. Each question that comes too late is a gap of its own.
    [Test]
    public void Questions_are_near_enough_together_to_be_no_gaps([Values] bool hasRecord)
    {
        _evaluator = new QuorumEvaluator(new() { MaxStaleness = TimeSpan.FromSeconds(8) }, _time);
        _evaluator.Started();
        _timing = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.2), default);
        _stall = hasRecord ? _stall : null;
        Connect();
        Pass(TimeSpan.FromSeconds(10));
        long version = Now.Version;
        Pass(TimeSpan.FromSeconds(20));
        Assert.That((Now.IsQuorate, Now.Version), Is.EqualTo((true, version)));
    }

    // With a long MaxStaleness. A silence shorter than that takes no yes back by itself.
    [Test]
    public void A_silence_above_the_token_timeout_asks_for_the_record_and_keeps_the_yes_until_it_speaks(
        [Values] bool stalled)
    {
        _evaluator = new QuorumEvaluator(new() { MaxStaleness = TimeSpan.FromSeconds(20) }, _time);
        _evaluator.Started();
        MakeQuorate();
        _time.Advance(TimeSpan.FromSeconds(5));
        _stall = stalled ? Stalled(TimeSpan.Zero) : _stall;
        Ask(look: false);
        Assert.That((Now.IsQuorate, _evaluator.Plan.ReadStalls), Is.EqualTo((true, true)));
        Ask();
        Assert.That(Now.IsQuorate, Is.EqualTo(!stalled));
    }

    [Test]
    public void A_machine_that_was_suspended_is_doubted_though_its_daemon_records_nothing()
    {
        MakeQuorate();
        _time.Sleep(TimeSpan.FromHours(1));
        Ask(look: false);
        Ask();
        Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
        Tell(Next);
        Ask();
        Ask();
        Assert.That(Now.IsQuorate, $"{Now}");
    }

    // Tokens come, but the other nodes may still be about to exclude this one.
    [Test]
    public void A_machine_that_was_suspended_while_the_monitor_ran_is_doubted_for_the_timeouts([Values] bool reconnects)
    {
        MakeQuorate();
        _time.Sleep(TimeSpan.FromHours(1));
        if (reconnects)
        {
            _evaluator.Disconnected(new IOException("Gone."));
            Connect();
        }

        Ask(look: false);
        Assert.That(AskUntilQuorate(), Is.InRange(Learning, Learning + TimeSpan.FromSeconds(1)));
    }

    // Nobody knows when that was.
    [Test]
    public void A_machine_that_was_suspended_before_the_monitor_started_is_doubted_until_the_token_comes()
    {
        _time.Sleep(TimeSpan.FromHours(1));
        _tokens = 0;
        Connect();
        AskInVain();
        _tokens = 1;
        Assert.That(AskUntilQuorate(), Is.LessThan(TimeSpan.FromSeconds(1)));
    }

    [Test]
    public void Without_assurance_a_yes_after_a_silence_is_believed_at_once()
    {
        _evaluator = new QuorumEvaluator(new() { Assurance = QuorumAssurance.None }, _time);
        Connect();
        Ask(look: false);
        Assert.That(Now.IsQuorate);
        _evaluator.Suspect();
        Ask(look: false);
        Assert.That(Now.IsQuorate);
    }

    private StallRecord Stalled(TimeSpan ago) => new(_time.GetUtcNow() - ago, TimeSpan.FromSeconds(10));

    private void StandStill()
    {
        _time.Advance(TimeSpan.FromSeconds(10));
        _stall = Stalled(TimeSpan.Zero);
        Ask(look: false);
    }

    private void MakeQuorate()
    {
        Connect();
        Ask();
        Assert.That(Now.IsQuorate);
    }

    private void Connect()
    {
        _evaluator.Connected(_time.Now());
        Tell(Ring);
    }

    private void Tell(RingId ring) => Tell(ring, _time.Now());

    private void Tell(RingId ring, Moment sentAfter)
    {
        _evaluator.Notified(new NodeListChanged(ring, All, NodeList.Empty, NodeList.Empty), sentAfter);
        _evaluator.Notified(new QuorumChanged(true, ring, All), sentAfter);
    }

    // Asks as often as the evaluator wants it, or else each quarter of MaxStaleness.
    private void Pass(TimeSpan time)
    {
        for (Moment end = _time.Now() + time; _time.Now() < end;)
        {
            Ask(_evaluator.Plan.ReadStalls);
            _time.Advance(_evaluator.Plan.Within ?? TimeSpan.FromSeconds(2));
        }
    }

    // For longer than the time-outs.
    private void AskInVain()
    {
        for (int i = 0; i < 60; i++)
        {
            Ask();
            Assert.That(Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
            _time.Advance(TimeSpan.FromSeconds(0.4));
        }
    }

    // The time that the questions took, one each half second.
    private TimeSpan AskUntilQuorate()
    {
        Moment from = _time.Now();
        while (!Now.IsQuorate)
        {
            Assert.That((_time.Now() - from), Is.LessThan(TimeSpan.FromMinutes(1)), $"{Now}");
            Ask();
            _time.Advance(Now.IsQuorate ? TimeSpan.Zero : TimeSpan.FromSeconds(0.4));
        }

        return (_time.Now() - from);
    }

    private void Ask(bool look = true, TimeSpan? within = null)
    {
        Moment sentAt = _time.Now();
        int notifications = _evaluator.Notifications;
        if (look)
        {
            _time.Advance(within ?? GapJudge.RecordingTime);
            Answer(sentAt, _time.Now(), notifications);
        }
        else
        {
            _evaluator.Answered(true, sentAt, notifications);
        }
    }

    // The configuration and the record were read between a first yes and this one.
    private void Answer(Moment firstSentAt, Moment sentAt, int notifications)
    {
        _counters = _counters with { Received = _counters.Received + _tokens };
        TotemTokenReading? token =
            _evaluator.Plan.ReadToken ? new TotemTokenReading(_counters, false, firstSentAt) : null;
        _evaluator.ConfigurationRead(new DaemonConfiguration(_timing, null));
        _evaluator.Answered(
            true, sentAt, notifications, token, new StallReading(_stall, IsMissing: _stall is null, firstSentAt));
    }

    // Its machine can be suspended.
    internal sealed class SleepyClock : MonitorClock
    {
        private readonly FakeTimeProvider _time = new();
        private TimeSpan _suspended;
        private TimeSpan _shift;

        public override TimeSpan Suspended => _suspended;

        public override long TimestampFrequency => _time.TimestampFrequency;

        public override long GetTimestamp() => _time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => _time.GetUtcNow() + _shift;

        // Sets the wall clock forward, or back.
        public void Set(TimeSpan by) => _shift += by;

        public void Advance(TimeSpan time) => _time.Advance(time);

        public void Sleep(TimeSpan time)
        {
            _suspended += time;
            _time.Advance(time);
        }
    }
}
