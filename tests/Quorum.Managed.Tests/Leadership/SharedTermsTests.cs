using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class SharedTermsTests
{
    private FakeLeaderSource _source = null!;
    private SharedTerms _terms = null!;

    [SetUp]
    public void Create() =>
        _terms = new("billing", _source = new FakeLeaderSource(), new ElectionStatus("billing", TimeProvider.System));

    // The present term has the token 10.
    [TestCase(9UL, false, 9UL)]
    [TestCase(10UL, false, 0UL)]
    [TestCase(11UL, true, 11UL)]
    public async Task Late_refusal_ends_the_present_term_only_if_its_token_is_too_low_as_well(
        ulong seen, bool ends, ulong nextAbove)
    {
        SharedTerm earlier = await EnterAsync(5);
        earlier.LeaveAndEndIfLast();
        SharedTerm present = await EnterAsync(10);
        _terms.Refuse(earlier, seen);
        Assert.That(present.IsLost, Is.EqualTo(ends));

        present.LeaveAndEndIfLast();
        _ = await EnterAsync(20);
        Assert.That(_source.TokenAbove, Is.EqualTo(nextAbove));
    }

    [Test]
    public async Task Refusal_of_the_present_term_ends_it_whatever_the_store_has_seen()
    {
        SharedTerm term = await EnterAsync(10);
        _terms.Refuse(term, highestSeen: 10);
        Assert.That(term.OthersMayAct);

        term.LeaveAndEndIfLast();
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

    // The work's token is cancelled on another thread, and the source may have renewed the term by then.
    [Test]
    public void Term_that_others_may_have_taken_has_no_time_left_before_its_work_is_told([Values] bool isForfeited)
    {
        FakeTerm source = new(1, null);
        SharedTerm term = new("billing", source);
        Leadership leadership = new(term, TimeProvider.System, static _ => { }, CancellationToken.None);
        if (isForfeited)
        {
            term.Forfeit();
        }
        else
        {
            source.Lose();
        }

        Assert.That(leadership.Remaining, Is.EqualTo(TimeSpan.Zero));
        Assert.That(leadership.ValidUntil, Is.EqualTo(DateTimeOffset.UnixEpoch));
    }

    [Test]
    public async Task Refusal_that_comes_while_the_last_work_is_ending_counts_for_the_next_term()
    {
        SharedTerm first = await EnterAsync(5);
        first.StopWork();
        Task<SharedTerm> next = EnterAsync(10);
        _terms.Refuse(first, highestSeen: 9);
        first.LeaveAndEndIfLast();
        _ = await next;
        Assert.That(_source.TokenAbove, Is.EqualTo(9));
    }

    [Test]
    public async Task Whoever_is_woken_by_a_refusal_finds_its_reason_and_asks_for_a_higher_token()
    {
        SharedTerm first = await EnterAsync(5);
        (bool OthersMayAct, string? Reason) seen = default;
        using CancellationTokenRegistration woken = first.Lost.Register(() =>
        {
            seen = (first.OthersMayAct, first.EndReason);
            first.LeaveAndEndIfLast();
            _ = EnterAsync(10);
        });
        _terms.Refuse(first, highestSeen: 9);
        Assert.That((seen.OthersMayAct, _source.TokenAbove), Is.EqualTo((true, 9UL)));
        Assert.That(seen.Reason, Does.Contain("refused"));
    }

    [Test]
    public async Task Term_is_over_before_its_source_lets_go_and_the_next_one_waits_until_it_has()
    {
        SharedTerm first = await EnterAsync(5);
        Candidacy? before = _source.Candidacy;
        TaskCompletionSource left = new();
        ((FakeTerm)first.Term).Leaving = left.Task;

        first.LeaveAndEndIfLast();
        Task<SharedTerm> next = EnterAsync(10);

        Assert.That((first.IsLost, first.Ended.IsCompleted), Is.EqualTo((true, false)));
        Assert.That(_source.Candidacy, Is.SameAs(before));
        left.SetResult();
        _ = await next;
    }

    [Test]
    public async Task Runs_that_have_waited_together_share_the_term()
    {
        Task<SharedTerm> one = _terms.EnterAsync(null, default);
        Task<SharedTerm> other = _terms.EnterAsync(null, default);
        _source.Give(1);
        _source.Give(2);
        Assert.That(await Wait.ForAsync(other), Is.SameAs(await one));
    }

    [Test]
    public async Task Term_that_begins_while_the_election_is_closed_is_ended_too()
    {
        Task<SharedTerm> entering = _terms.EnterAsync(null, default);
        Task closing = _terms.CloseAsync();
        _source.Give(1);
        SharedTerm term = await Wait.ForAsync(entering);
        term.ReportOverdueWork();
        await Wait.ForAsync(closing);
        Assert.That(term.IsLost);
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
        term.LeaveAndEndIfLast();
        Assert.That(term.TryEnter(), Is.True);

        term.LeaveAndEndIfLast();
        term.LeaveAndEndIfLast();
        await term.Ended;

        Assert.That(fake.StaysCandidate, Is.False);
    }
}
