using System.Diagnostics.Metrics;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

[TestFixture]
public sealed class LeaderElectionTests
{
    private static readonly LeaderElectionOptions NoDaemon = new()
    {
        Connection = new() { Endpoint = QuorumEndpoint.Path("/nonexistent") },
    };

    private FakeLeaderSource _source = null!;
    private LeaderElection _election = null!;

    [SetUp]
    public void SetUp()
    {
        _source = new FakeLeaderSource();
        _election = new LeaderElection("billing", NoDaemon, null, (_, _, _) => _source);
    }

    [TearDown]
    public async Task TearDown() => await _election.DisposeAsync();

    [Test]
    public async Task Run_work_that_ends_returns_true_and_lets_others_lead()
    {
        FakeTerm term = _source.Give(token: 7);

        bool ended = await Wait.ForAsync(_election.RunWhileLeaderAsync((leadership, _) =>
        {
            Assert.That(leadership.FencingToken, Is.EqualTo(7));
            Assert.That(_election.Current, Is.SameAs(leadership));
            return Task.CompletedTask;
        }));

        Assert.That(ended, Is.True);
        Assert.That(_election.Current, Is.Null);
        await Wait.ForAsync(term.Ended);
    }

    [Test]
    public async Task Lost_term_cancels_the_work_and_the_next_one_starts_it_again()
    {
        FakeTerm first = _source.Give(token: 1);
        _source.Give(token: 2);
        List<ulong> tokens = [];

        await Wait.ForAsync(_election.RunWhileLeaderAsync(async (leadership, lost) =>
        {
            tokens.Add(leadership.FencingToken);
            if (leadership.FencingToken == 1)
            {
                first.Lose();
                await Task.Delay(Timeout.Infinite, lost);
            }
        }));

        Assert.That(tokens, Is.EqualTo(new ulong[] { 1, 2 }));
    }

    [Test]
    public async Task Default_grace_fits_after_a_reload_has_shortened_the_term([Values] bool hasWorkStarted)
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source) { Observes = false };
        TimeSpan shorter = TimeSpan.FromSeconds(0.7);
        FakeTerm term = _source.Give(token: 1, end: time.Now() + (hasWorkStarted ? TimeSpan.FromSeconds(2) : shorter));
        term.MinRemaining = TimeSpan.FromSeconds(1.9);
        TaskCompletionSource finish = new();
        Task<bool> run = election.RunWhileLeaderAsync((_, _) => finish.Task, new() { Restart = false });
        await Wait.UntilAsync(
            () => hasWorkStarted ? election.Current is not null : time.IsArmed(TimeSpan.Zero, shorter), "the term");

        term.MinRemaining = shorter;
        term.End = () => time.Now() + shorter;
        time.Advance(shorter);

        await Wait.UntilAsync(
            () => run.IsCompleted || time.IsArmed(TimeSpan.FromSeconds(0.1), shorter), "the next look at the end");
        finish.SetResult();
        Assert.That(await Wait.ForAsync(run), Is.True);
    }

    // After a pause of the process, news of another leader can come before the alarm.
    [Test]
    public async Task Work_that_returns_after_news_of_the_election_that_came_after_its_term_has_not_finished(
        [Values(nameof(LeaderElection.Leader), nameof(LeaderElection.Error))] string news)
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        _source.Give(token: 1, end: time.Now() + TimeSpan.FromSeconds(2));

        bool hasFinished = await Wait.ForAsync(election.RunWhileLeaderAsync(
            (term, lost) =>
            {
                time.Jump(TimeSpan.FromSeconds(5));
                _ = news == nameof(LeaderElection.Leader) ? election.Leader : (object?)election.Error;
                return Task.CompletedTask;
            },
            new() { Restart = false }));

        Assert.That(hasFinished, Is.False);
    }

    [Test]
    public async Task Start_keeps_nothing_of_the_context_of_its_caller()
    {
        AsyncLocal<string> request = new() { Value = "a request" };
        ContextClock time = new(request);
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);

        election.Start();

        Assert.That(await Wait.ForAsync(time.SeenByFirstTimer.Task), Is.Null);
    }

    [Test]
    public async Task Work_that_does_not_end_keeps_others_from_leading()
    {
        FakeTerm term = _source.Give(token: 1);
        TaskCompletionSource work = new();

        Task<bool> run = _election.RunWhileLeaderAsync(
            (_, _) =>
            {
                term.Lose();
                return work.Task;
            },
            new() { Grace = TimeSpan.Zero });

        Assert.That(await Wait.ForErrorAsync(run), Is.TypeOf<TimeoutException>());
        Assert.That(term.Ended.IsCompleted, Is.False);
        work.SetResult();
        await Wait.ForAsync(term.Ended);
    }

    // The clock stands still, so no limit of the disposal itself ends it.
    [Test]
    public async Task Disposal_does_not_wait_for_work_that_has_outlived_its_grace()
    {
        LeaderElection election = new("billing", NoDaemon, new SuspendableTimeProvider(), (_, _, _) => _source);
        FakeTerm term = _source.Give(token: 1);
        TaskCompletionSource work = new();
        Task<bool> run = election.RunWhileLeaderAsync(
            (_, _) =>
            {
                term.Lose();
                return work.Task;
            },
            new() { Grace = TimeSpan.Zero });
        Assert.That(await Wait.ForErrorAsync(run), Is.TypeOf<TimeoutException>());

        await Wait.ForAsync(election.DisposeAsync().AsTask());

        Assert.That(term.Ended.IsCompleted, Is.False);
        work.SetResult();
    }

    // A host disposes it several times, one after the other.
    [Test]
    public async Task All_disposals_together_wait_once_for_work_that_may_still_end()
    {
        SuspendableTimeProvider time = new();
        LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        _source.Give(token: 1);
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource work = new();
        Task<bool> run = election.RunWhileLeaderAsync(
            (_, _) =>
            {
                started.SetResult();
                return work.Task;
            },
            new() { Grace = TimeSpan.FromHours(1) });
        await Wait.ForAsync(started.Task);
        Task first = election.DisposeAsync().AsTask();
        Assert.That(first.IsCompleted, Is.False);
        time.Advance(TimeSpan.FromSeconds(5));
        await Wait.ForAsync(first);

        await Wait.ForAsync(election.DisposeAsync().AsTask());

        work.SetResult();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => Wait.ForAsync(run));
    }

    [Test]
    public async Task Two_runs_share_a_term_that_ends_with_the_last()
    {
        FakeTerm term = _source.Give(token: 1);
        TaskCompletionSource both = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource first = new();
        TaskCompletionSource second = new();
        int running = 0;

        Task<bool> one = _election.RunWhileLeaderAsync((_, _) => Work(first.Task));
        Task<bool> two = _election.RunWhileLeaderAsync((_, _) => Work(second.Task));
        await Wait.ForAsync(both.Task);
        first.SetResult();
        await Wait.ForAsync(one);

        Assert.That(term.Ended.IsCompleted, Is.False);
        second.SetResult();
        await Wait.ForAsync(two);
        await Wait.ForAsync(term.Ended);

        Task Work(Task end)
        {
            if (Interlocked.Increment(ref running) == 2)
            {
                both.SetResult();
            }

            return end;
        }
    }

    [Test]
    public async Task Elected_leader_is_told_to_stop_the_grace_before_its_end()
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        Moment end = time.Now() + TimeSpan.FromSeconds(10);
        _source.Give(token: 1, end);
        Moment? told = null;

        bool ended = await Wait.ForAsync(election.RunWhileLeaderAsync(
            async (_, lost) =>
            {
                time.Advance(TimeSpan.FromSeconds(7));
                await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                told = time.Now();
            },
            new() { Grace = TimeSpan.FromSeconds(3), Restart = false }));

        Assert.That(ended, Is.False);
        Assert.That(end - told, Is.EqualTo(TimeSpan.FromSeconds(3)));
    }

    // The lease was renewed too late for the work. To let another process lead would take longer than to go on.
    [Test]
    public async Task Leader_whose_time_was_short_goes_on_as_a_candidate()
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        FakeTerm first = _source.Give(token: 1, time.Now() + TimeSpan.FromSeconds(10));
        FakeTerm second = _source.Give(token: 2, time.Now() + TimeSpan.FromHours(1));

        await Wait.ForAsync(election.RunWhileLeaderAsync(
            (term, lost) =>
            {
                if (term.FencingToken == 2)
                {
                    return Task.CompletedTask;
                }

                time.Advance(TimeSpan.FromSeconds(7));
                return Task.Delay(Timeout.Infinite, lost);
            },
            new() { Grace = TimeSpan.FromSeconds(3) }));

        await Wait.ForAsync(second.Ended);
        Assert.That((first.StaysCandidate, second.StaysCandidate), Is.EqualTo((true, false)));
    }

    // Its work would never start, or be cancelled while all is well.
    [Test]
    public async Task Grace_that_does_not_fit_an_elected_term_is_refused_with_the_numbers()
    {
        FakeTerm term = _source.Give(token: 1, new MonitorClock().Now() + TimeSpan.FromHours(1));
        term.MinRemaining = TimeSpan.FromSeconds(1.9);

        Task<bool> run = _election.RunWhileLeaderAsync(
            (_, _) => Task.CompletedTask, new() { Grace = TimeSpan.FromSeconds(2) });

        Assert.That(
            () => Wait.ForAsync(run),
            Throws.InvalidOperationException.With.Message.Contains("2.0 s").And.Message.Contains("is 1.8 s"));
        await Wait.ForAsync(term.Ended);
    }

    // Something that the work has started may still run, while another process leads.
    [Test]
    public async Task Term_is_over_when_its_work_has_returned()
    {
        FakeTerm term = _source.Give(token: 1, new MonitorClock().Now() + TimeSpan.FromHours(1));
        Leadership? left = null;
        (TimeSpan? Remaining, bool IsLost) seen = default;
        _ = term.Ended.ContinueWith(
            _ => seen = (left!.Remaining, left.Lost.IsCancellationRequested),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);

        await Wait.ForAsync(_election.RunWhileLeaderAsync((leadership, _) =>
        {
            left = leadership;
            return Task.CompletedTask;
        }));

        await Wait.ForAsync(term.Ended);
        await Wait.UntilAsync(() => seen.IsLost, "the end of the term for what the work left behind");
        Assert.That(seen.Remaining, Is.EqualTo(TimeSpan.Zero));
    }

    // Another node has died, and the term is not renewed for a moment. Nobody has told the work to stop.
    [Test]
    public async Task Work_that_returns_while_its_term_runs_out_has_finished()
    {
        FakeTerm first = _source.Give(token: 1, new MonitorClock().Now() + TimeSpan.FromHours(1));
        first.MinRemaining = TimeSpan.FromHours(2);
        List<ulong> tokens = [];

        bool hasFinished = await Wait.ForAsync(_election.RunWhileLeaderAsync((leadership, _) =>
        {
            tokens.Add(leadership.FencingToken);
            return Task.CompletedTask;
        }));

        Assert.That(hasFinished, Is.True);
        Assert.That(tokens, Is.EqualTo(new ulong[] { 1 }));
    }

    [Test]
    public async Task Step_waits_until_the_term_has_time_for_it_and_ends_with_the_term()
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        _source.Give(token: 1, time.Now() + TimeSpan.FromSeconds(10)).MinRemaining = TimeSpan.FromSeconds(8);
        Task? late = null;

        await Wait.ForAsync(election.RunWhileLeaderAsync(
            async (term, _) =>
            {
                await term.WaitForTimeAsync(TimeSpan.FromSeconds(7));
                Assert.That(() => term.WaitForTimeAsync(TimeSpan.FromSeconds(8)), Throws.InvalidOperationException);
                time.Advance(TimeSpan.FromSeconds(4));
                late = term.WaitForTimeAsync(TimeSpan.FromSeconds(7));
                Assert.That(late.IsCompleted, Is.False);
            }));

        Assert.That(() => Wait.ForAsync(late!), Throws.InstanceOf<OperationCanceledException>());
    }

    [TestCase(true, 1)]
    [TestCase(false, 5)]
    public async Task Default_grace_is_as_documented(bool isElected, int seconds)
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        _source.Give(token: 1, end: isElected ? time.Now() + TimeSpan.FromHours(1) : null);
        TimeSpan? grace = null;

        await Wait.ForAsync(election.RunWhileLeaderAsync((_, _) => Task.FromResult(grace = PeriodWork.Current!.Grace)));

        Assert.That(grace, Is.EqualTo(TimeSpan.FromSeconds(seconds)));
    }

    // token: 1000 in corosync.conf leaves half a second.
    [Test]
    public async Task Default_grace_fits_a_short_term()
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        Moment end = time.Now() + TimeSpan.FromSeconds(10);
        _source.Give(token: 1, end).MinRemaining = TimeSpan.FromSeconds(0.5);
        Moment? told = null;

        await Wait.ForAsync(election.RunWhileLeaderAsync(
            async (_, lost) =>
            {
                time.Advance(TimeSpan.FromSeconds(9.75));
                await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                told = time.Now();
            },
            new() { Restart = false }));

        Assert.That(end - told, Is.EqualTo(TimeSpan.FromSeconds(0.25)));
    }

    [Test]
    public async Task Resign_ends_the_work_and_completes_when_others_may_lead()
    {
        FakeTerm term = _source.Give(token: 1);
        TaskCompletionSource working = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> run = _election.RunWhileLeaderAsync(
            (_, lost) =>
            {
                working.SetResult();
                return Task.Delay(Timeout.Infinite, lost);
            },
            new() { Restart = false });
        await Wait.ForAsync(working.Task);

        await Wait.ForAsync(_election.ResignAsync());

        Assert.That(term.Ended.IsCompleted, Is.True);
        Assert.That(await Wait.ForAsync(run), Is.False);
    }

    [Test]
    public async Task Refused_token_asks_for_a_higher_one()
    {
        _source.Give(token: 5);
        _source.Give(token: 10);

        await Wait.ForAsync(_election.RunWhileLeaderAsync((leadership, lost) =>
        {
            if (leadership.FencingToken == 10)
            {
                return Task.CompletedTask;
            }

            leadership.TokenRefused(highestSeen: 9);
            Assert.That(_election.Current, Is.Null);
            return Task.Delay(Timeout.Infinite, lost);
        }));

        Assert.That(_source.TokenAbove, Is.EqualTo(9));
    }

    // After a short loss of quorum, Pacemaker's key still has the token of the second term.
    [Test]
    public async Task Late_refusal_because_of_the_present_token_does_not_bar_that_token()
    {
        Leadership? first = null;
        _source.Give(token: 5);
        await Wait.ForAsync(_election.RunWhileLeaderAsync((term, _) => Task.FromResult(first = term)));
        _source.Give(token: 10);
        await Wait.ForAsync(_election.RunWhileLeaderAsync((_, _) =>
        {
            first!.TokenRefused(highestSeen: 10);
            return Task.CompletedTask;
        }));

        _source.Give(token: 10);
        await Wait.ForAsync(_election.RunWhileLeaderAsync((_, _) => Task.CompletedTask));

        Assert.That(_source.TokenAbove, Is.LessThan(10));
    }

    [Test]
    public async Task Cancelled_run_throws_with_the_callers_token()
    {
        using CancellationTokenSource stop = new();
        Task<bool> run = _election.RunWhileLeaderAsync((_, _) => Task.CompletedTask, cancellationToken: stop.Token);
        stop.Cancel();

        OperationCanceledException e = (await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(run)))!;
        Assert.That(e.CancellationToken, Is.EqualTo(stop.Token));
    }

    [Test]
    public async Task Disposed_election_ends_its_runs()
    {
        Task<bool> run = _election.RunWhileLeaderAsync((_, _) => Task.CompletedTask);
        await Wait.ForAsync(_election.DisposeAsync().AsTask());

        await Assert.ThrowsAsync<ObjectDisposedException>(() => Wait.ForAsync(run));
    }

    [TestCase("")]
    [TestCase("a b")]
    [TestCase("a.b")]
    [TestCase("ä")]
    public void Name_that_cannot_be_one_is_refused(string name) =>
        Assert.Throws<ArgumentException>(() => _ = new LeaderElection(name));

    [TestCase(false, false)]
    [TestCase(true, true)]
    public async Task Leader_is_no_candidate_after_its_last_run_or_after_it_has_resigned(bool restarts, bool resigns)
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        FakeTerm first = _source.Give(token: 1, time.Now() + TimeSpan.FromSeconds(10));
        _source.Give(token: 2);
        await Wait.ForAsync(election.RunWhileLeaderAsync(
            async (term, lost) =>
            {
                if (term.FencingToken == 1)
                {
                    time.Advance(TimeSpan.FromSeconds(resigns ? 0 : 7));
                    await (resigns ? election.ResignAsync(CancellationToken.None) : Task.Delay(Timeout.Infinite, lost));
                }
            },
            new() { Grace = TimeSpan.FromSeconds(3), Restart = restarts }));
        await Wait.ForAsync(first.Ended);
        Assert.That(first.StaysCandidate, Is.False);
    }

    [Test]
    public async Task Election_keeps_nothing_of_work_that_has_ended()
    {
        WeakReference? leadership = null;
        _source.Give(token: 1);
        await Wait.ForAsync(_election.RunWhileLeaderAsync((term, _) => Task.FromResult(leadership = new(term))));
        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !leadership!.IsAlive;
            },
            "the collection of the term");
    }

    [Test]
    public async Task Absence_of_a_leader_counts_from_the_start_and_a_failed_connection_is_the_error()
    {
        SuspendableTimeProvider time = new();
        await using LeaderElection election = new("billing", NoDaemon, time, (_, _, _) => _source);
        time.Advance(TimeSpan.FromHours(1));
        election.Start();
        await Wait.UntilAsync(() => election.Error is QuorumConnectException, "the error");
        time.Jump(TimeSpan.FromSeconds(3));
        Assert.That(election.Absence, Is.EqualTo(TimeSpan.FromSeconds(3)));
    }

    [Test]
    public async Task Metrics_list_an_election_from_its_start_unless_it_is_a_fake([Values] bool observes)
    {
        string name = "test-" + Guid.NewGuid().ToString("N");
        await using LeaderElection election = new(name, NoDaemon, null, (_, _, _) => _source) { Observes = observes };
        election.Start();

        HashSet<string> instruments = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = static (instrument, self) => self.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Note(instrument, tags));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Note(instrument, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        string[] expected = observes ? ["quorum.leader.leads", "quorum.leader.absence"] : [];
        Assert.That(instruments, Is.EquivalentTo(expected));

        void Note(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags is [var tag] && Equals(tag.Value, name))
            {
                _ = instruments.Add(instrument.Name);
            }
        }
    }

    [Test]
    public async Task List_of_leaders_checks_its_options() =>
        await Assert.CatchAsync<ArgumentException>(() =>
            LeaderElection.GetLeadersAsync(NoDaemon.Connection with { RequestTimeout = TimeSpan.FromSeconds(-5) }));

    // The disposal reaches the call on the thread pool, so each round is a race.
    [Test]
    public async Task Work_that_is_stopped_while_its_election_is_disposed_does_not_look_like_a_lost_term()
    {
        for (int round = 0; round < 200; round++)
        {
            bool? hasFinished = await RunAndDisposeAsync(static (term, dispose, _) =>
            {
                term.Lose();
                dispose();
            });
            Assert.That(hasFinished, Is.Null);
        }
    }

    // The token of finished work is cancelled before its call returns.
    [Test]
    public async Task Work_that_has_finished_just_before_the_disposal_has_finished()
    {
        for (int round = 0; round < 500; round++)
        {
            Assert.That(await RunAndDisposeAsync(static (_, dispose, lost) => lost.Register(dispose)), Is.True);
        }
    }

    private sealed class ContextClock(AsyncLocal<string> local) : TimeProvider
    {
        public TaskCompletionSource<string?> SeenByFirstTimer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ = SeenByFirstTimer.TrySetResult(local.Value);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    // What the call returns; null if it says that the election was disposed.
    private async Task<bool?> RunAndDisposeAsync(Action<FakeTerm, Action, CancellationToken> work)
    {
        await using LeaderElection election = new("billing", NoDaemon, null, (_, _, _) => _source) { Observes = false };
        FakeTerm term = _source.Give(token: 1);
        Task<bool> run = election.RunWhileLeaderAsync(
            (leadership, lost) =>
            {
                work(term, () => _ = election.DisposeAsync().AsTask(), lost);
                return Task.CompletedTask;
            },
            new() { Restart = false, Grace = Wait.Bound });
        try
        {
            return await Wait.ForAsync(run);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}
