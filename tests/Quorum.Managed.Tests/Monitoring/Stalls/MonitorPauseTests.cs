using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>A monitor's Error names a pause of this process, and never takes corosync's silence for one.</summary>
public sealed class MonitorPauseTests
{
    private static readonly RingId Ring = new(new NodeId(1), 9);

    private PausableClock _time = null!;
    private MonitorIdentity _identity = null!;

    [SetUp]
    public void Create() => (_time, _identity) = (new(), MonitorIdentity.Take(Guid.NewGuid().ToString("N")));

    [TearDown]
    public void End() => _identity.Dispose();

    [Test]
    public void Live_monitor_names_the_pause_until_it_says_yes_again([Values] bool isReadBeforeTheAnswer)
    {
        const string Text = "paused for about 3 s, and garbage collection took 2.9 s";
        using MonitorCore core = Quorate(new() { RecoverySettleTime = TimeSpan.FromSeconds(5) });
        _time.Pause(3, collecting: 2.9);
        if (isReadBeforeTheAnswer)
        {
            Expect(core, QuorumUnknownReason.Stale, Text);
        }

        for (int second = 0; second < 5; second++)
        {
            Answer(core);
            Expect(core, QuorumUnknownReason.Settling, Text);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Answer(core);
        Expect(core, QuorumUnknownReason.None, null);
    }

    [TestCase(2, QuorumUnknownReason.Stale)]
    [TestCase(20, QuorumUnknownReason.LeaseExpired)]
    public void Leased_monitor_names_the_pause_until_it_has_a_lease_again(int maxStaleness, QuorumUnknownReason first)
    {
        using MonitorCore core = Quorate(
            new() { Assurance = QuorumAssurance.Leased, MaxStaleness = TimeSpan.FromSeconds(maxStaleness) });
        _time.Pause(5);
        Expect(core, first, "paused for about 5 s: it was suspended");
        Answer(core, proves: false);
        Expect(core, QuorumUnknownReason.LeaseExpired, "paused for about 5 s: it was suspended");
        Answer(core);
        Expect(core, QuorumUnknownReason.None, null);
    }

    [Test]
    public void Hang_of_corosync_is_no_pause_even_if_a_short_one_falls_into_it([Values(0, 0.5, 1)] double pause)
    {
        using MonitorCore core = Quorate(new() { Assurance = QuorumAssurance.None });
        _time.Advance(TimeSpan.FromSeconds(1.9));
        _time.Pause(pause);
        _time.Advance(TimeSpan.FromSeconds(0.2));
        Expect(core, QuorumUnknownReason.Stale, null);
    }

    [Test]
    public void Hang_of_corosync_after_a_pause_takes_its_place()
    {
        using MonitorCore core = Quorate(new() { RecoverySettleTime = TimeSpan.FromSeconds(5) });
        _time.Pause(3);
        Expect(core, QuorumUnknownReason.Stale, "paused");
        _time.Advance(TimeSpan.FromSeconds(2));
        core.NotAnswered(new TimeoutException("corosync hangs"));
        Expect(core, QuorumUnknownReason.Stale, "corosync hangs");
        Answer(core);
        Expect(core, QuorumUnknownReason.Settling, null);
    }

    [Test]
    public void Pause_is_not_named_again_after_another_error()
    {
        using MonitorCore core = Quorate(new() { RecoverySettleTime = TimeSpan.FromSeconds(5) });
        _time.Pause(3);
        Answer(core);
        core.NotAnswered(new InvalidOperationException("refused"));
        Answer(core);
        Expect(core, QuorumUnknownReason.Settling, null);
    }

    [Test]
    public void Pause_that_the_yes_survives_changes_nothing()
    {
        using MonitorCore core = Quorate(new() { Assurance = QuorumAssurance.None });
        long version = core.Current.Version;
        _time.Pause(1.5);
        Answer(core);
        Assert.That(core.Current.Version, Is.EqualTo(version));
    }

    // SingleQuestion throws the Error of a stale snapshot.
    [Test]
    public void Single_question_does_not_fail_by_a_pause()
    {
        using MonitorCore core = Quorate(new() { Assurance = QuorumAssurance.None, AsksOnce = true });
        _time.Pause(3);
        Expect(core, QuorumUnknownReason.Stale, null);
    }

    private static void Expect(MonitorCore core, QuorumUnknownReason reason, string? error)
    {
        Assert.That(core.Current.UnknownReason, Is.EqualTo(reason));
        Assert.That(core.Current.Error?.Message, error is null ? Is.Null : Does.Contain(error));
    }

    private MonitorCore Quorate(QuorumMonitorOptions options)
    {
        MonitorCore core = new(options, _identity, _time, static _ => { });
        core.Connected(_time.Now(), null);
        core.Notified(new QuorumChanged(true, Ring, LeaseScene.All), _time.Now());
        for (int second = 0; second < 5; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Answer(core);
        }

        Assert.That(core.Current.IsQuorate);
        return core;
    }

    // proves: a message of the lease has come back too.
    private void Answer(MonitorCore core, bool proves = true)
    {
        if (proves)
        {
            core.ConfigurationRead(new(
                LeaseScene.TimingOf(LeaseScene.Token, LeaseScene.Consensus, LeaseScene.Retransmit),
                LeaseScene.VotesOf((1, 1), (2, 1), (3, 1)),
                OnlyTiming: false,
                _time.Now()));
            core.ProofRead(new(new RingProof(Ring, _time.Now()), null));
        }

        TotemTokenReading counters = new(new TotemTokenState(1, 1, 1, 1), false, _time.Now());
        _ = core.Answered(true, _time.Now(), core.Facts.Notifications, counters, null);
    }
}
