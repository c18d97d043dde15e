using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// The rules of the judge that GapTests cannot tell apart through the evaluator.
public sealed class GapJudgeTests
{
    private static readonly TotemTokenTiming Timing = LeaseScene.TimingOf(3000, 3600, 700);

    private SuspendableTimeProvider _time = null!;
    private ulong _tokens;

    [SetUp]
    public void CreateClock() => _time = new SuspendableTimeProvider();

    [TestCase(500, false, 500)]
    [TestCase(2000, false, 750)]
    [TestCase(2000, true, 2000)]
    [TestCase(5000, true, 3000)]
    public void Gap_is_the_token_timeout_without_a_record_and_never_above_MaxStaleness(
        int staleness, bool isMissing, int gap)
    {
        GapJudge judge = Connect(new() { MaxStaleness = TimeSpan.FromMilliseconds(staleness) });

        StallRecord? record = isMissing ? null : default(StallRecord);
        judge.Answered(true, null, new StallReading(record, isMissing, _time.Now()), null);

        Assert.That(judge.Gap, Is.EqualTo(TimeSpan.FromMilliseconds(gap)));
    }

    [TestCase(false, "counts only after its timeouts")]
    [TestCase(true, "may have formed a ring without this one")]
    public void Doubt_about_a_record_that_cannot_be_read_says_what_follows(bool asksOnce, string text)
    {
        GapJudge judge = Connect(new() { AsksOnce = asksOnce });

        judge.Answered(true, null, new StallReading(null, IsMissing: false, _time.Now()), null);

        Assert.That(judge.Doubt, Does.Contain(text));
    }

    [TestCase(true, true, false)]
    [TestCase(true, false, true)]
    [TestCase(false, true, true)]
    public void Token_alone_ends_the_doubt_only_if_no_stall_has_a_date(
        bool isFirstUndated, bool isSecondUndated, bool waits)
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isFirstUndated);
        judge.Resumed(isSecondUndated);

        Answer(judge);
        Answer(judge);

        Assert.That(judge.IsPending, Is.EqualTo(waits));
    }

    [Test]
    public void Token_that_came_before_another_stall_or_silence_does_not_count([Values] bool isStall)
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: true);
        Answer(judge);

        if (isStall)
        {
            judge.Resumed(isUndated: true);
        }
        else
        {
            judge.Silent(Request());
        }

        Answer(judge);
        Assert.That(judge.IsPending, Is.True);
        Answer(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void Stall_that_was_judged_is_no_reason_for_doubt_in_the_next_gap()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: true);
        Answer(judge);
        Answer(judge);

        judge.Silent(Request());

        Assert.That((judge.IsPending, judge.Doubt, judge.Basis), Is.EqualTo((true, (string?)null, QuorumBasis.None)));
    }

    [Test]
    public void New_connection_keeps_the_doubt_after_a_suspension_until_it_is_over()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);
        Answer(judge);

        judge.Connected(Request());
        Answer(judge);
        Answer(judge);
        Assert.That(judge.Doubt, Does.Contain("suspended"));

        _time.Advance(TimeSpan.FromSeconds(7.6));
        Answer(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    // corosync was restarted because it had stalled.
    [Test]
    public void New_connection_forgets_a_stall_that_its_daemon_has_not_recorded()
    {
        GapJudge judge = Connect(new());
        StallRecord stall = new(_time.GetUtcNow(), TimeSpan.FromSeconds(5));
        judge.Answered(true, null, new StallReading(stall, false, _time.Now()), null);
        Assert.That(judge.Doubt, Does.Contain("stalled"));

        judge.Connected(Request());
        Answer(judge);

        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void Suspension_that_a_new_connection_finds_begins_the_settle_time_unless_it_is_undated(
        [Values] bool isUndated)
    {
        GapJudge judge = Connect(new() { RecoverySettleTime = TimeSpan.FromSeconds(9) });

        judge.Resumed(isUndated);

        Assert.That(judge.IsPending, Is.EqualTo(!isUndated));
    }

    [Test]
    public void Suspension_that_a_new_connection_finds_begins_a_running_settle_time_again()
    {
        GapJudge judge = Connect(new() { RecoverySettleTime = TimeSpan.FromSeconds(9) });
        judge.Silent(Request());
        Answer(judge);
        _time.Advance(TimeSpan.FromSeconds(20));

        judge.Connected(Request());
        judge.Resumed(isUndated: false);
        Answer(judge);
        bool afterWaking = judge.IsPending;
        _time.Advance(TimeSpan.FromSeconds(9));
        Answer(judge);

        Assert.That((afterWaking, judge.IsPending), Is.EqualTo((true, false)));
    }

    [Test]
    public void Stall_that_this_process_has_slept_through_needs_a_token_however_old_it_is()
    {
        GapJudge judge = Connect(new());
        Answer(judge);
        AnsweredRequest before = Request();
        StallRecord stall = new(_time.GetUtcNow().AddSeconds(10), TimeSpan.FromSeconds(9));
        _time.Advance(TimeSpan.FromMinutes(1));
        judge.Silent(before);

        List<bool> pending = [];
        foreach (ulong tokens in new ulong[] { 7, 7, 8 })
        {
            judge.Answered(
                true, null, new StallReading(stall, false, _time.Now()), new TotemTokenState(tokens, 1, 1, 1));
            pending.Add(judge.IsPending);
        }

        Assert.That(pending, Is.EqualTo(new[] { true, true, false }));
    }

    // The daemon may have stalled between its answer and its record. The limit is 0.4 token timeouts, or 250 ms.
    [TestCase(3000, 1200, false)]
    [TestCase(3000, 1201, true)]
    [TestCase(500, 250, false)]
    [TestCase(500, 251, true)]
    public void Reading_that_was_slow_is_repeated_soon(int token, int reading, bool isSlow)
    {
        GapJudge judge = Connect(new());
        judge.TimingRead(LeaseScene.TimingOf(token, token, 100));
        Moment asked = _time.Now() - TimeSpan.FromMilliseconds(reading);
        judge.Answered(true, null, new StallReading(default(StallRecord), false, asked), null);
        Assert.That((judge.IsPending, judge.Interval?.TotalMilliseconds), Is.EqualTo((isSlow, isSlow ? 100 : 500)));
    }

    [TestCase(true, true, false)]
    [TestCase(true, false, true)]
    [TestCase(false, true, true)]
    public void Only_a_single_question_takes_a_daemon_without_a_record_at_its_word(
        bool asksOnce, bool isMissing, bool waits)
    {
        GapJudge judge = Connect(new() { AsksOnce = asksOnce });
        judge.Answered(true, null, new StallReading(null, isMissing, _time.Now() - TimeSpan.FromSeconds(2)), null);
        Assert.That(judge.IsPending, Is.EqualTo(waits));
    }

    [Test]
    public void Answer_that_confirms_nothing_ends_no_gap([Values] bool hasSettleTime)
    {
        GapJudge judge = Connect(new() { RecoverySettleTime = hasSettleTime ? TimeSpan.FromSeconds(1) : null });
        judge.Silent(Request());
        for (int answer = 0; answer < 2; answer++)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            judge.Answered(false, null, new StallReading(default(StallRecord), false, _time.Now()), null);
        }

        Assert.That(judge.IsPending);
        Answer(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void Counters_are_wanted_only_after_a_record_and_with_a_sign_of_a_stall([Values] bool isMissing)
    {
        GapJudge judge = Connect(new());
        StallReading reading = new(isMissing ? null : default(StallRecord), isMissing, _time.Now());
        judge.Answered(false, null, reading, null);
        Assert.That(judge.WantsCounters, Is.False);
        judge.Resumed(isUndated: false);
        Assert.That(judge.WantsCounters, Is.EqualTo(!isMissing));
        judge.Silent(Request());
        Assert.That(judge.WantsCounters, Is.False);
    }

    [Test]
    public void Ring_that_was_reported_after_the_stall_ends_the_doubt_only_with_a_token_of_that_ring()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);
        TotemTokenState[] readings = [new(7, 1, 1, 1), new(7, 1, 1, 1), new(8, 2, 2, 2), new(9, 2, 2, 2)];
        List<bool> pending = [];
        foreach (TotemTokenState counters in readings)
        {
            judge.Answered(true, _time.Now(), new StallReading(default(StallRecord), false, _time.Now()), counters);
            pending.Add(judge.IsPending);
        }

        Assert.That(pending, Is.EqualTo(new[] { true, true, true, false }));
    }

    [Test]
    public void Stall_within_a_gap_counts_after_a_second_silence()
    {
        GapJudge judge = Connect(new());
        Answer(judge);
        judge.Silent(Request());
        StallRecord stall = new(_time.GetUtcNow().AddSeconds(1), TimeSpan.FromSeconds(9));
        _time.Advance(TimeSpan.FromSeconds(2));
        judge.Silent(Request());
        judge.Answered(true, null, new StallReading(stall, false, _time.Now()), null);
        Assert.That(judge.Doubt, Does.Contain("stalled"));
    }

    [Test]
    public void Stall_before_the_last_answer_that_counted_is_over()
    {
        GapJudge judge = Connect(new());
        StallRecord stall = new(_time.GetUtcNow().AddSeconds(-1), TimeSpan.FromSeconds(1));
        Answer(judge);
        judge.Silent(Request());
        judge.Answered(true, null, new StallReading(stall, false, _time.Now()), null);
        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void New_connection_judges_the_same_record_again()
    {
        GapJudge judge = Connect(new());
        StallReading stalled = new(new StallRecord(_time.GetUtcNow(), TimeSpan.FromSeconds(5)), false, _time.Now());
        judge.Answered(true, null, stalled, null);
        judge.Connected(Request());
        judge.Answered(true, null, stalled, null);
        Assert.That(judge.Doubt, Does.Contain("stalled"));
    }

    // The monitor had a yes, lost its connection, and connects again just after a stall.
    [Test]
    public void Stall_just_before_a_later_connection_counts()
    {
        GapJudge judge = Connect(new());
        Answer(judge);
        StallRecord stall = new(_time.GetUtcNow().AddSeconds(9), TimeSpan.FromSeconds(9));
        _time.Advance(TimeSpan.FromSeconds(10));
        judge.Connected(Request());
        judge.Answered(true, null, new StallReading(stall, false, _time.Now()), null);
        Assert.That(judge.Doubt, Does.Contain("stalled"));
    }

    [Test]
    public void Gap_is_asked_about_at_the_usual_pace_while_readings_are_quick() =>
        Assert.That(Connect(new()).Interval, Is.EqualTo(TimeSpan.FromMilliseconds(500)));

    // The daemon can give outdated answers for 7.6 s at first, then for 5.4 s, then for 3.2 s.
    [TestCase(15, 0, 7, true)]
    [TestCase(16, 0, 7, false)]
    [TestCase(16, 1, 5, true)]
    [TestCase(16, 11, 5, false)]
    public void Shorter_timeouts_count_when_they_were_reported_for_twice_the_longer_ones(
        int first, int second, int ageOfStall, bool counts)
    {
        GapJudge judge = Connect(new());
        ReportFor(LeaseScene.TimingOf(2000, 2400, 500), first);
        if (second > 0)
        {
            ReportFor(LeaseScene.TimingOf(1000, 1200, 250), second);
        }

        judge.Connected(Request());
        AnswerWithStall(judge, _time.GetUtcNow().AddSeconds(-ageOfStall));
        Assert.That(judge.IsPending, Is.EqualTo(counts));

        void ReportFor(TotemTokenTiming timing, int seconds)
        {
            judge.TimingRead(timing);
            _time.Advance(TimeSpan.FromSeconds(seconds));
            judge.TimingRead(timing);
        }
    }

    [Test]
    public void Stall_before_a_connection_counts_although_the_wall_clock_is_set_forward()
    {
        GapJudge judge = Connect(new());
        DateTimeOffset end = _time.GetUtcNow().AddSeconds(-1);
        _time.JumpWallClock(TimeSpan.FromHours(1));
        AnswerWithStall(judge, end);
        Assert.That(judge.IsPending);
    }

    [Test]
    public void Doubt_counts_from_the_second_of_two_stalls([Values] bool isSuspension)
    {
        GapJudge judge = Connect(new());
        AnswerWithStall(judge, _time.GetUtcNow());
        _time.Advance(TimeSpan.FromSeconds(5));

        if (isSuspension)
        {
            judge.Resumed(isUndated: false);
        }
        else
        {
            AnswerWithStall(judge, _time.GetUtcNow());
        }

        AssertDoubtBeginsNow(judge);
    }

    [Test]
    public void Earlier_stall_that_is_read_after_a_suspension_does_not_shorten_its_doubt()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);

        AnswerWithStall(judge, _time.GetUtcNow().AddSeconds(-5));

        AssertDoubtBeginsNow(judge);
    }

    [Test]
    public void Wall_clock_that_is_set_during_a_stall_does_not_shorten_its_doubt([Values(-60, -5, 5, 60)] int seconds)
    {
        GapJudge judge = Connect(new());
        Answer(judge);
        AnsweredRequest before = Request();
        _time.Advance(TimeSpan.FromSeconds(10));
        _time.JumpWallClock(TimeSpan.FromSeconds(seconds));
        judge.Silent(before);

        AnswerWithStall(judge, _time.GetUtcNow());

        AssertDoubtBeginsNow(judge);
    }

    [Test]
    public void Suspension_is_no_gap_for_a_monitor_that_waits_for_nothing()
    {
        GapJudge judge = Connect(new() { RecoverySettleTime = TimeSpan.Zero });
        judge.Resumed(isUndated: false);
        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void Time_alone_ends_the_doubt_after_a_suspension_if_the_daemon_has_no_statistics()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);
        AnswerWithoutRecord(judge);
        _time.Advance(TimeSpan.FromSeconds(7.6));
        AnswerWithoutRecord(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    [Test]
    public void Each_gap_of_a_daemon_without_a_record_takes_the_whole_time()
    {
        GapJudge judge = Connect(new());
        AnswerWithoutRecord(judge);
        _time.Advance(TimeSpan.FromSeconds(7.6));
        AnswerWithoutRecord(judge);
        judge.Silent(Request());
        AnswerWithoutRecord(judge);
        Assert.That(judge.IsPending);
    }

    [Test]
    public void Ring_that_the_last_daemon_was_forming_does_not_hold_up_the_next_connection()
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);
        Answer(judge);
        Answer(judge);
        judge.Answered(true, null, new StallReading(default(StallRecord), false, _time.Now()), new(9, 2, 1, 1));

        _time.Advance(TimeSpan.FromSeconds(7.6));
        judge.Connected(Request());
        Answer(judge);
        Answer(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    // Each reading has a digit for the tokens, the gathers, the commits and the rings.
    [TestCase("7444 7444 7544 0000 1000")]
    [TestCase("7444 7444 0000 1000")]
    [TestCase("7444 7444 7540 0000 1000")]
    [TestCase("7444 7444 7000 0000 1000")]
    [TestCase("7444 2000 2000 0000 1000")]
    public void Cleared_statistics_hide_no_ring_that_is_being_formed_and_cost_only_time(string readings)
    {
        GapJudge judge = Connect(new());
        judge.Resumed(isUndated: false);
        _time.Advance(TimeSpan.FromSeconds(8));

        Array.ForEach(readings.Split(' '), Read);
        Assert.That(judge.IsPending);

        _time.Advance(TimeSpan.FromSeconds(8));
        Read("9000");
        Assert.That(judge.IsPending, Is.False);

        void Read(string digits)
        {
            ulong[] counts = [.. digits.Select(static digit => (ulong)(digit - '0'))];
            TotemTokenState counters = new(counts[0], counts[1], counts[2], counts[3]);
            judge.Answered(true, null, new StallReading(default(StallRecord), false, _time.Now()), counters);
        }
    }

    [Test]
    public void Record_that_is_cleared_after_it_was_read_ends_no_doubt()
    {
        GapJudge judge = Connect(new());
        AnswerWithStall(judge, _time.GetUtcNow());

        Answer(judge);
        Answer(judge);

        Assert.That(judge.Doubt, Does.Contain("stalled"));
    }

    // Tokens come all the time. The daemon can give outdated answers for both timeouts and a second.
    private void AssertDoubtBeginsNow(GapJudge judge)
    {
        Answer(judge);
        _time.Advance(TimeSpan.FromMilliseconds(7599));
        Answer(judge);
        Assert.That(judge.IsPending, Is.True);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Answer(judge);
        Assert.That(judge.IsPending, Is.False);
    }

    private void AnswerWithStall(GapJudge judge, DateTimeOffset end) => judge.Answered(
        true, null, new StallReading(new StallRecord(end, TimeSpan.FromSeconds(9)), false, _time.Now()), null);

    private void AnswerWithoutRecord(GapJudge judge) =>
        judge.Answered(true, null, new StallReading(null, IsMissing: true, _time.Now()), null);

    private AnsweredRequest Request() => new(_time.Now(), _time.GetUtcNow());

    private GapJudge Connect(QuorumMonitorOptions options)
    {
        GapJudge judge = new(options, _time);
        judge.Connected(Request());
        judge.TimingRead(Timing);
        return judge;
    }

    // A yes, with an empty record and one more token.
    private void Answer(GapJudge judge) => judge.Answered(
        true,
        null,
        new StallReading(default(StallRecord), false, _time.Now()),
        new TotemTokenState(++_tokens, 1, 1, 1));
}
