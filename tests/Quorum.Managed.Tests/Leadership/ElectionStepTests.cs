using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// One candidate, step by step, through orders of events that random faults hardly ever make. Times are in seconds
// since it has joined.
public sealed class ElectionStepTests
{
    private static readonly RingId Ring = new(new NodeId(1), 4);
    private static readonly NodeList Nodes = LeaseScene.All;
    private static readonly CpgMember Self = new(new NodeId(1), 10, CpgReason.Join);
    private static readonly CpgMember Other = new(new NodeId(2), 20, CpgReason.Join);

    private ElectionClock _clock = null!;
    private ElectionRule _rule = null!;

    [SetUp]
    public void Join()
    {
        _clock = ElectionClock.Begin(DateTimeOffset.FromUnixTimeSeconds(1000), At(0));
        _rule = new ElectionRule(_clock) { IsCandidate = true };
        _rule.GroupChanged(new CpgGroupChanged([Self], [Self], []), Self, At(0));
        _rule.RingChanged(Ring, Nodes, At(0));
        Assert.That(Step(0)?.Word, Is.EqualTo(ElectionWord.Idle));
    }

    // Members that were here before go first, and the claim is confirmed while the rest of the wait passes.
    [Test]
    public void New_member_claims_half_a_second_before_it_may_lead()
    {
        Assert.That(Step(1.59), Is.Null);
        Assert.That(Step(1.6)?.Word, Is.EqualTo(ElectionWord.Claim));
    }

    [Test]
    public void Claim_that_could_not_be_sent_is_made_again_at_once()
    {
        _rule.NotSent(Step(3).GetValueOrDefault());

        Assert.That(Step(3)?.Word, Is.EqualTo(ElectionWord.Claim));
    }

    [Test]
    public void Elected_process_whose_hold_is_over_does_not_lead()
    {
        Elect();

        Assert.That(Step(8)?.Word, Is.EqualTo(ElectionWord.Idle));
        Assert.That(_rule.IsLeading, Is.False);
    }

    [Test]
    public void Elected_process_gives_way_to_a_leader_and_not_to_a_later_claim([Values] bool isClaim)
    {
        Elect();

        _rule.Read(Other, new(isClaim ? ElectionWord.Claim : ElectionWord.Lead, 1, 1, 0), At(3));

        _ = Step(3);
        Assert.That(_rule.IsLeading, Is.EqualTo(isClaim));
    }

    [Test]
    public void Claim_of_another_process_counts_when_the_hold_of_this_one_is_over()
    {
        Elect();

        _rule.Read(Other, new(ElectionWord.Claim, 1, 1, 0), At(8));

        Assert.That(new[] { Step(8)?.Word, Step(13)?.Word }, Has.None.EqualTo(ElectionWord.Claim));
        Assert.That(Step(13.1)?.Word, Is.EqualTo(ElectionWord.Claim));
    }

    [Test]
    public void Leader_knows_when_an_earlier_token_was_higher()
    {
        Elect();
        _ = Step(3);
        Assert.That((_rule.IsLeading, _rule.HasLowToken), Is.EqualTo((true, false)));

        _rule.Read(Other, new(ElectionWord.Idle, 1, 1, _rule.Token + 1), At(3));

        Assert.That(_rule.HasLowToken, Is.True);
    }

    [TestCase(null, 1999)]
    [TestCase(3000, 1999)]
    [TestCase(700, 700)]
    public void Term_has_as_little_left_as_its_lease_and_less_than_two_seconds(int? lease, int least) => Assert.That(
        ElectionRule.LeastLeft(lease * TimeSpan.FromMilliseconds(1)), Is.EqualTo(TimeSpan.FromMilliseconds(least)));

    [Test]
    public void Clock_runs_on_just_above_the_latest_reading_that_it_has_heard()
    {
        _clock.Hear(5_000_000, At(1));
        _clock.Hear(4_000_000, At(2));

        Assert.That(_clock.Read(At(3)), Is.EqualTo(5_002_001));
    }

    private static Moment At(double seconds) => new Moment(TimeSpan.TicksPerHour) + TimeSpan.FromSeconds(seconds);

    private ElectionMessage? Step(double seconds) =>
        _rule.Step(At(seconds), new QuorumLease(Ring, Nodes, At(seconds + 4)));

    // The claim and two more messages come back after 3 s. The next step would begin the term.
    private void Elect()
    {
        for (int count = 0; count < 3; count++)
        {
            _rule.Read(Self, Step(3).GetValueOrDefault(), At(3));
        }
    }
}
