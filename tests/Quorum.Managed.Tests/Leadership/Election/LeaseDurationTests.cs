using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// One candidate with a lease duration, beside others that agree or not. Times are in seconds. A short lease lasts 4.
public sealed class LeaseDurationTests
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly NodeList Two = LeaseScene.Nodes(1, 2);
    private static readonly CpgMember Self = new(new NodeId(1), 10, CpgReason.Join);
    private static readonly CpgMember Second = new(new NodeId(2), 20, CpgReason.Join);
    private static readonly CpgMember Third = new(new NodeId(3), 30, CpgReason.Join);

    private LeaseDurations _durations = null!;
    private ElectionRule _rule = null!;
    private QuorumLease _lease;
    private Moment _now;

    [TestCase(1, 1, 4)]
    [TestCase(15, 15, 15)]
    [TestCase(600, 600, 600)]
    [TestCase(15, 30, 15)]
    [TestCase(30, 15, 15)]
    [TestCase(15, 1, 4)]
    [TestCase(15, null, 4, Description = "a candidate that has not answered")]
    public void Leader_that_hears_nothing_leads_for_the_shortest_duration(int own, int? other, int lasts)
    {
        Join(own);
        Meet(Third, other);
        _ = UntilLeading();
        Assert.That(UntilLapsed(), Is.InRange(lasts * 0.95, lasts));
    }

    // That candidate can still form a majority with the second node.
    [TestCase(CpgReason.NodeDown, false, 4)]
    [TestCase(CpgReason.NodeDown, true, 15)]
    [TestCase(CpgReason.ProcessDown, false, 15)]
    [TestCase(CpgReason.Leave, false, 15)]
    public void Shorter_duration_counts_until_its_process_has_surely_ended(CpgReason reason, bool isBack, int lasts)
    {
        Join(15);
        Meet(Third, 1);
        Leave(Third, reason);
        Form(Two);
        Form(isBack ? LeaseScene.All : Two);
        _ = UntilLeading();
        Assert.That(UntilLapsed(), Is.InRange(lasts * 0.95, lasts));
    }

    [Test]
    public void Leader_gives_up_its_long_lease_when_a_candidate_with_a_shorter_duration_joins()
    {
        Join(15);
        _ = UntilLeading();
        Step(isRenewed: true);
        Meet(Third, 1);
        Assert.That(UntilLapsed(), Is.LessThanOrEqualTo(4));
    }

    [TestCase(false, 15)]
    [TestCase(true, 4)]
    public void Member_of_a_node_that_has_long_gone_limits_the_lease_only_if_that_node_is_back(bool isBack, int lasts)
    {
        CpgMember dead = new(new NodeId(9), 90, CpgReason.NodeUp);
        Join(15, dead);
        _rule.GroupChanged(new CpgGroupChanged([Self, dead, Second], [Second], []), Self, _now);
        _rule.GroupChanged(new([Self, dead], [], [Second with { Reason = CpgReason.Leave }]), Self, _now);
        Form(isBack ? LeaseScene.Nodes(1, 2, 3, 9) : LeaseScene.All);
        _ = UntilLeading();
        Assert.That(UntilLapsed(), Is.InRange(lasts * 0.95, lasts));
    }

    // A candidate with a shorter duration may have joined and begun meanwhile.
    [Test]
    public void Leader_that_was_suspended_does_not_go_on_by_its_long_lease()
    {
        Join(15);
        _ = UntilLeading();
        _now += TimeSpan.FromSeconds(6);
        Step(isRenewed: true);
        Assert.That(_rule.IsLeading, Is.False);
    }

    // A candidate with a shorter duration may have joined since that look. It waits for the lease of quorum, or for the
    // hold.
    [TestCase(4, 4)]
    [TestCase(10, 5)]
    public void Leader_that_is_suspended_after_its_look_at_the_group_goes_on_by_the_short_lease_from_that_look(
        int leaseOfQuorum, int lasts)
    {
        Join(60);
        _ = UntilLeading();
        Moment look = _now;
        _now += TimeSpan.FromSeconds(3.5);

        _rule.Extend(_now, look, new LeaseFacts(TimeSpan.FromSeconds(leaseOfQuorum), look, null, default));

        Assert.That(_rule.End(_now) - look, Is.EqualTo(TimeSpan.FromSeconds(lasts)));
    }

    // The others count from when they have read that message, and their clocks can be 2 % faster.
    [Test]
    public void Long_term_ends_early_enough_after_the_sending_of_the_last_message_that_came_back(
        [Values(0, 2.5)] double readAfter)
    {
        Join(100);
        _ = UntilLeading();
        Moment sent = _now += TimeSpan.FromSeconds(1);
        ElectionMessage last = _rule.Step(_now, _lease).GetValueOrDefault();
        _rule.Read(Self, last, _now += TimeSpan.FromSeconds(readAfter));

        // The lease of quorum is proved all the time.
        while (_rule.IsLeading && _now - sent < TimeSpan.FromHours(1))
        {
            _now += Tick;
            _rule.Extend(_now, _now, new LeaseFacts(Length, _now, null, default));
        }

        Assert.That((_now - sent).TotalSeconds, Is.InRange(97, 98));
    }

    [Test]
    public void Term_ends_within_the_new_length_when_a_reload_shortens_the_lease()
    {
        Join(1);
        _ = UntilLeading();
        _rule.Limit(_now, TimeSpan.FromSeconds(1));
        Assert.That(_rule.End(_now) - _now, Is.EqualTo(TimeSpan.FromSeconds(1)));
    }

    [TestCase(15, 15, true)]
    [TestCase(15, 15, false)]
    [TestCase(1, 25, true)]
    [TestCase(1, 25, false)]
    [TestCase(25, 1, true)]
    public void Candidate_waits_for_the_longest_duration_and_says_so(int own, int ofLeader, bool isCutOff)
    {
        Join(own);
        Meet(Third, ofLeader, ElectionMessageKind.Lead);
        if (isCutOff)
        {
            Leave(Third, CpgReason.NodeDown);
            Form(Two);
        }

        _now += TimeSpan.FromSeconds(6);
        Step(isRenewed: true);
        int longest = Math.Max(own, ofLeader);
        Assert.That(
            _rule.WhyWaiting(_lease, _now, _now).Reason,
            Does.Contain($"{longest} s").And.Contain(isCutOff ? "missing node" : "node 3"));
        Assert.That(6 + UntilLeading(), Is.InRange(longest, longest + 1));
    }

    [TestCase("has ended", 2)]
    [TestCase("is idle", 2)]
    [TestCase("is suspended", 45)]
    public void Duration_is_waited_for_after_the_return_of_a_node_only_if_its_leader_is_silent(string leader, int waits)
    {
        Join(45);
        Meet(Third, 45, ElectionMessageKind.Lead);
        Leave(Third, CpgReason.NodeDown);
        Form(Two);
        _now += TimeSpan.FromSeconds(3);
        if (leader != "has ended")
        {
            Meet(Third with { Reason = CpgReason.NodeUp }, leader == "is idle" ? 45 : null);
        }

        Form(LeaseScene.All);
        Assert.That(UntilLeading(), Is.InRange(waits, waits + 1));
    }

    [Test]
    public void Each_wait_between_the_loss_of_a_leader_and_the_next_term_has_its_reason()
    {
        Join(45);
        Meet(Third, 45, ElectionMessageKind.Lead);
        Leave(Third, CpgReason.NodeDown);
        Form(Two);
        Says("no lease yet", isOrdinary: true, isRenewed: false);
        Says("when the missing nodes are back", isOrdinary: false);
        Meet(Third with { Reason = CpgReason.NodeUp }, null);
        Form(LeaseScene.All);
        Says("candidate on node 3", isOrdinary: true);
        Meet(Third, 45);
        Says("last writes", isOrdinary: true);
        _now += TimeSpan.FromSeconds(3);
        Says("electing", isOrdinary: true);

        void Says(string reason, bool isOrdinary, bool isRenewed = true)
        {
            Step(isRenewed);
            Assert.That(_rule.WhyWaiting(_lease, _now, _now).Reason, Does.Contain(reason));
            Assert.That(_rule.WhyWaiting(_lease, _now, _now).IsOrdinary, Is.EqualTo(isOrdinary), reason);
        }
    }

    // The others never see a ring without that node. The leader's last writes can still be under way.
    [Test]
    public void Leader_whose_corosync_has_restarted_at_once_is_waited_for_as_one_that_has_died()
    {
        Join(45);
        _now += TimeSpan.FromSeconds(10);
        Meet(Third, 45, ElectionMessageKind.Lead);
        Leave(Third, CpgReason.NodeDown);
        Form(LeaseScene.All);
        Assert.That(UntilLeading(), Is.InRange(2, 3));
    }

    // The leader may have come back and renewed its lease in a later ring, of which this process has not heard.
    [Test]
    public void Candidate_whose_ring_breaks_just_before_the_end_of_its_wait_does_not_lead()
    {
        Join(15);
        Form(Two);
        for (Moment formed = _now; _now - formed < TimeSpan.FromSeconds(20); _now += Tick)
        {
            Step(isRenewed: _now - formed < TimeSpan.FromSeconds(15));
            Assert.That(_rule.IsLeading, Is.False);
        }
    }

    [TestCase(true, 0)]
    [TestCase(false, 12)]
    public void Handover_does_not_wait_for_a_missing_node_once_the_ring_has_had_a_leader(bool hasLed, int waits)
    {
        Join(15);
        ulong before = _lease.Ring.Sequence;
        Form(Two);
        _now += TimeSpan.FromSeconds(3);
        Meet(Second, 15, ElectionMessageKind.Lead, hasLed ? _lease.Ring.Sequence : before);
        Leave(Second, CpgReason.Leave);
        Assert.That(UntilLeading(), Is.InRange(waits, waits + 0.5));
    }

    // That leader has not waited as long as the missing node can lead.
    [Test]
    public void Handover_from_a_leader_with_a_shorter_duration_still_waits_for_a_missing_node()
    {
        Join(15);
        Form(Two);
        _now += TimeSpan.FromSeconds(3);
        Meet(Second, 10, ElectionMessageKind.Lead, _lease.Ring.Sequence);
        Leave(Second, CpgReason.Leave);
        Assert.That(UntilLeading(), Is.InRange(12, 12.5));
    }

    // Whoever hears that does not wait for a missing node.
    [Test]
    public void Candidate_says_that_a_ring_has_had_a_leader_only_when_that_ring_has_had_one()
    {
        Join(15);
        Form(Two);
        Assert.That(Step(isRenewed: true)?.LedRing, Is.Zero, "while it waits");

        _ = UntilLeading();
        _now += TimeSpan.FromSeconds(1);
        Assert.That(Step(isRenewed: true)?.LedRing, Is.EqualTo(_lease.Ring.Sequence), "when it leads");

        QuorumLease before = _lease;
        Form(LeaseScene.Nodes(1, 3));
        Assert.That(_rule.Step(_now, before)?.LedRing, Is.Zero, "while it leads by the lease of the ring before");
    }

    [Test]
    public void Only_a_duration_that_is_too_short_gets_a_warning_and_only_once([Values(1, 10, 15)] int own)
    {
        Join(own);
        Meet(Third, own);
        Assert.That(
            _durations.TakeWarning("billing", Needed(3.65)), own is 1 or 10 ? Does.Contain("needs 15 s") : Is.Null);
        Assert.That(_durations.TakeWarning("billing", Needed(3.65)), Is.Null);
    }

    [Test]
    public void Cluster_that_outgrows_the_duration_gets_a_warning_with_each_new_value()
    {
        Join(15);
        Assert.That(_durations.TakeWarning("billing", Needed(4.95)), Does.Contain("needs 20 s."));
        Assert.That(
            _durations.TakeWarning("billing", Needed(6.9) with { HasDevice = true }),
            Does.Contain("needs 30 s plus").And.Contain("quorum device"));
    }

    // The rows of docs/timing.md, and a cluster for which even the longest duration is too short.
    [TestCase(3.65, 15)]
    [TestCase(4.3, 20)]
    [TestCase(4.95, 20)]
    [TestCase(6.9, 30)]
    [TestCase(12.1, 50)]
    [TestCase(3.125, 15)]
    [TestCase(3.75, 15)]
    [TestCase(4.75, 20)]
    [TestCase(1.65, 10)]
    [TestCase(10.65, 45)]
    [TestCase(30.65, 120)]
    [TestCase(300, 600)]
    public void Message_after_a_stop_names_the_duration_of_the_manual_which_gets_no_warning(double token, int fits)
    {
        Assert.That(ElectionReasons.NotRenewed(new(Length), Needed(token)), Does.Contain($"needs {fits} s"));

        Join(fits);
        Assert.That(_durations.TakeWarning("billing", Needed(token)), Is.Null);
        Assert.That(ElectionReasons.NotRenewed(_durations, Needed(token)), Does.Not.Contain("longer"));
    }

    // A plain restart of corosync can cost the quorum, and stops what Pacemaker runs on that node.
    [Test]
    public void Message_after_a_stop_says_how_to_get_rid_of_a_dead_candidate()
    {
        Join(15);
        Meet(Third, null);
        Assert.That(
            ElectionReasons.NotRenewed(_durations, Needed(3.65)),
            Does.Contain("node 3 has not answered").And.Contain("corosync restarts").And.Contain("maintenance"));
    }

    [TestCase(0)]
    [TestCase(-1)]
    [TestCase(601)]
    public void Duration_outside_of_its_range_is_refused_with_the_range(int seconds) => Assert.That(
        new LeaderElectionOptions { LeaseDuration = TimeSpan.FromSeconds(seconds) }.Validate,
        Throws.InstanceOf<ArgumentOutOfRangeException>().With.Message.Contains("ten minutes"));

    [Test]
    public void Duration_is_refused_if_Pacemaker_chooses() => Assert.That(
        new LeaderElectionOptions { LeaseDuration = Length, Source = LeaderSource.Pacemaker }.Validate,
        Throws.ArgumentException.With.Message.Contains("Pacemaker"));

    private static NeededDuration Needed(double tokenSeconds)
    {
        TimeSpan token = TimeSpan.FromSeconds(tokenSeconds);
        return new(new TotemTokenTiming(token, token * 1.2, token / 4.2), HasDevice: false);
    }

    private void Join(int duration, params CpgMember[] listed)
    {
        (_now, _lease) = (new Moment(TimeSpan.TicksPerHour), default);
        _durations = new LeaseDurations(TimeSpan.FromSeconds(duration));
        _rule = new(ElectionClock.Begin(DateTimeOffset.UnixEpoch, _now), _durations) { IsCandidate = true };
        _rule.GroupChanged(new CpgGroupChanged([Self, .. listed], [Self], []), Self, _now);
        Form(LeaseScene.All);
    }

    private void Form(NodeList nodes)
    {
        RingId ring = new(new NodeId(1), _lease.Ring.Sequence + 4);
        _lease = new QuorumLease(ring, nodes, _now, nodes == LeaseScene.All ? null : _now);
        _rule.RingChanged(ring, nodes, _now);
    }

    private void Meet(
        CpgMember other, int? duration, ElectionMessageKind kind = ElectionMessageKind.Idle, ulong ledRing = 0)
    {
        _rule.GroupChanged(new CpgGroupChanged([Self, other], [other], []), Self, _now);
        if (duration is { } seconds)
        {
            _rule.Read(other, new ElectionMessage(kind, 1, 1, 0, TimeSpan.FromSeconds(seconds), ledRing), _now);
        }
    }

    private void Leave(CpgMember other, CpgReason reason) =>
        _rule.GroupChanged(new CpgGroupChanged([Self], [], [other with { Reason = reason }]), Self, _now);

    private double UntilLeading() => Until(isLeading: true);

    private double UntilLapsed() => Until(isLeading: false);

    private double Until(bool isLeading)
    {
        Moment from = _now;
        while (_rule.IsLeading != isLeading && _now - from < TimeSpan.FromHours(1))
        {
            _now += Tick;
            Step(isRenewed: isLeading);
        }

        return (_now - from).TotalSeconds;
    }

    private ElectionMessage? Step(bool isRenewed)
    {
        _lease = isRenewed ? _lease with { End = _now + Length } : _lease;
        _rule.Extend(_now, _now, new LeaseFacts(Length, _lease.End - Length, null, default));
        ElectionMessage? said = _rule.Step(_now, _now < _lease.End ? _lease : null);
        if (said is { } message && isRenewed)
        {
            _rule.Read(Self, message, _now);
        }

        return said;
    }
}
