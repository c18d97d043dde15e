using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a lease keeps of the daemon's readings, and when it asks for new ones.
public sealed class LeaseReadingTests
{
    private static readonly RingId Ring = new(new NodeId(1), 9);
    private static readonly DaemonConfiguration Whole =
        new(LeaseScene.TimingOf(3650, 4380, 869), LeaseScene.VotesOf((1, 1), (2, 1), (3, 1)));

    private SuspendableTimeProvider _time = null!;
    private NodeLease _lease = null!;

    [SetUp]
    public void Connect()
    {
        _time = new SuspendableTimeProvider();
        _lease = new NodeLease(TimeSpan.FromMilliseconds(100), _time);
        _lease.Connected();
        _lease.Notified(new QuorumChanged(true, Ring, LeaseScene.All));
    }

    [Test]
    public void Wait_gets_no_end_before_the_timeouts_were_read_after_the_newest_notification()
    {
        _lease.ConfigurationRead(Whole with { Timing = null });
        _lease.Confirmed(Whole.Votes);
        Assert.That(_lease.WaitEnd, Is.Null);

        _lease.ConfigurationRead(Whole);
        _lease.Notified(new QuorumChanged(true, Ring, LeaseScene.All));
        _lease.ConfigurationRead(Whole with { OnlyTiming = true });
        _lease.Confirmed(Whole.Votes);
        Assert.That(_lease.WaitEnd, Is.Null);

        _lease.ConfigurationRead(Whole);
        _lease.Confirmed(Whole.Votes);
        Assert.That(_lease.WaitEnd, Is.EqualTo(_time.Now() + TimeSpan.FromSeconds(3)));
    }

    [Test]
    public void Whole_configuration_is_read_again_after_ten_seconds()
    {
        _lease.ConfigurationRead(Whole);
        _time.Advance(TimeSpan.FromSeconds(9.9));
        _lease.ConfigurationRead(Whole with { OnlyTiming = true });
        Assert.That(_lease.WantsConfiguration, Is.False);

        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.That(_lease.WantsConfiguration, Is.True);
    }

    [Test]
    public void Proof_renews_nothing_while_the_statistics_are_missing()
    {
        _lease.ConfigurationRead(Whole);
        _lease.CountersRead(new TotemTokenReading(null, IsUnavailable: true, _time.Now()), isCurrent: true);
        _lease.ProofRead(new ProofResult(new RingProof(Ring, _time.Now()), null));

        _lease.Renew(Ring.Sequence);

        Assert.That(_lease.End, Is.Null);
        Assert.That(_lease.MinRemaining, Is.Null);
    }

    [Test]
    public void New_connection_forgets_the_lease_the_proof_and_the_errors_of_the_last_one()
    {
        _lease.ConfigurationRead(Whole);
        _lease.ProofRead(new ProofResult(new RingProof(Ring, _time.Now()), null));
        _lease.Renew(Ring.Sequence);
        _lease.ProofRead(new ProofResult(null, new IOException("broken")));
        _lease.CountersRead(new TotemTokenReading(null, IsUnavailable: true, _time.Now()), isCurrent: true);

        _lease.Connected();
        _lease.Renew(Ring.Sequence);

        Assert.That(_lease.End, Is.Null);
        Assert.That(_lease.Refusal, Is.Null);
        Assert.That(_lease.WantsConfiguration, Is.True);
    }

    [Test]
    public void Daemon_is_asked_often_only_while_that_can_shorten_the_next_wait([Values] bool hasLeft)
    {
        _lease.ConfigurationRead(Whole);
        _lease.CountersRead(new TotemTokenReading(new(1, 1, 1, 1), false, _time.Now()), isCurrent: true);
        _lease.ProofRead(new ProofResult(new RingProof(Ring, _time.Now()), null));
        TimeSpan usual = _lease.ProbeInterval.GetValueOrDefault();
        _time.Advance(TimeSpan.FromSeconds(1.5));
        Assert.That(_lease.ProbeInterval, Is.EqualTo(usual));

        _time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.That(_lease.ProbeInterval, Is.LessThan(usual / 5));

        if (hasLeft)
        {
            _lease.CountersRead(new TotemTokenReading(new(1, 2, 1, 1), false, _time.Now()), isCurrent: true);
        }
        else
        {
            // Without its group, no proof can come.
            _lease.ProofRead(new ProofResult(null, new IOException("broken")));
        }

        Assert.That(_lease.ProbeInterval, Is.EqualTo(usual));
    }
}
