using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// For how long a process that Pacemaker has chosen waits for one that has elected without Pacemaker.
public sealed class SeenCandidatesTests
{
    private static readonly CpgMember Candidate = new(new(2), 20);
    private static readonly NodeList All = [new(1), new(2), new(3)];
    private static readonly NodeList WithoutIt = [new(1), new(3)];

    private FakeTimeProvider _time = null!;
    private SeenCandidates _seen = null!;

    [SetUp]
    public void SeeCandidate()
    {
        _time = new FakeTimeProvider();
        _seen = new SeenCandidates(_time);
        Assert.That(_seen.Note([Candidate], All), Is.EqualTo(Candidate));
    }

    [Test]
    public void Candidate_that_has_ended_costs_only_the_rest_of_a_term()
    {
        Assert.That(Waits(0, All), Is.True);
        Assert.That(Waits(2, All), Is.True);
        Assert.That(Waits(0.2, All), Is.False);
    }

    [Test]
    public void Candidate_that_is_cut_off_costs_the_default_lease_duration()
    {
        Assert.That(Waits(0, WithoutIt), Is.True);
        Assert.That(Waits(14.9, WithoutIt), Is.True);
        Assert.That(Waits(0.2, WithoutIt), Is.False);
    }

    [Test]
    public void Cut_counts_although_the_group_shows_it_before_the_ring_does()
    {
        Assert.That(Waits(0, All), Is.True);
        Assert.That(Waits(0.5, WithoutIt), Is.True);
        Assert.That(Waits(10, WithoutIt), Is.True);
    }

    [Test]
    public void Node_that_returns_without_its_candidate_ends_the_wait()
    {
        Assert.That(Waits(0, WithoutIt), Is.True);
        Assert.That(Waits(5, All), Is.False);
    }

    [Test]
    public void Missing_node_without_a_candidate_costs_nothing() =>
        Assert.That(new SeenCandidates(_time).Note([], WithoutIt), Is.Null);

    // Lets some time pass, and finds the group empty.
    private bool Waits(double seconds, NodeList ring)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return _seen.Note([], ring) is not null || _seen.HasOneJustGone;
    }
}
