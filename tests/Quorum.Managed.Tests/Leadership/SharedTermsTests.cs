using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class SharedTermsTests
{
    private FakeLeaderSource _source = null!;
    private SharedTerms _terms = null!;

    [SetUp]
    public void Create() => _terms = new SharedTerms("billing", _source = new FakeLeaderSource(), static _ => { });

    // The present term has the token 10.
    [TestCase(9UL, false, 9UL)]
    [TestCase(10UL, false, 0UL)]
    [TestCase(11UL, true, 11UL)]
    public async Task Late_refusal_ends_the_present_term_only_if_its_token_is_too_low_as_well(
        ulong seen, bool ends, ulong nextAbove)
    {
        SharedTerm earlier = await EnterAsync(5);
        earlier.Leave();
        SharedTerm present = await EnterAsync(10);
        _terms.Refuse(earlier, seen);
        Assert.That(present.IsLost, Is.EqualTo(ends));

        present.Leave();
        _ = await EnterAsync(20);
        Assert.That(_source.TokenAbove, Is.EqualTo(nextAbove));
    }

    [Test]
    public async Task Refusal_of_the_present_term_ends_it_whatever_the_store_has_seen()
    {
        SharedTerm term = await EnterAsync(10);
        _terms.Refuse(term, highestSeen: 10);
        Assert.That(term.OthersMayAct);

        term.Leave();
        _ = await EnterAsync(20);
        Assert.That(_source.TokenAbove, Is.EqualTo(10));
    }

    // The callbacks of a loss run on another thread.
    [Test]
    public void Term_is_lost_before_the_callbacks_of_its_source_have_run()
    {
        FakeTerm source = new(1, null);
        SharedTerm term = new("billing", source);
        bool? wasLost = null;
        using CancellationTokenRegistration first = source.Lost.Register(() => wasLost = term.IsLost);
        source.Lose();
        Assert.That(wasLost, Is.True);
    }

    [Test]
    public void Reading_the_time_of_a_term_that_was_given_up_does_not_say_that_others_may_act()
    {
        SharedTerm term = new("billing", new FakeTerm(1, null));
        Leadership leadership = new(term, TimeProvider.System, static _ => { }, new(canceled: true));
        Assert.That((leadership.Remaining, term.OthersMayAct), Is.EqualTo(((TimeSpan?)TimeSpan.Zero, false)));
    }

    private Task<SharedTerm> EnterAsync(ulong token)
    {
        _source.Give(token);
        return Wait.ForAsync(_terms.EnterAsync(null, CancellationToken.None));
    }

    [Test]
    public async Task Term_whose_work_has_paused_and_begun_again_is_given_up_when_its_calls_end()
    {
        FakeTerm fake = new(1, null);
        SharedTerm term = new("billing", fake);
        Assert.That(term.TryEnter(), Is.True);
        term.StaysCandidate = true;
        term.Leave();
        Assert.That(term.TryEnter(), Is.True);

        term.Leave();
        term.Leave();
        await term.Ended;

        Assert.That(fake.StaysCandidate, Is.False);
    }
}
