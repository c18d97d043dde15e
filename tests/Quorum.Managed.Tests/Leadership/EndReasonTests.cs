using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>An election's Error says why a term has ended, or why none begins.</summary>
public sealed class EndReasonTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly RunWhileLeaderOptions Once = new() { Restart = false, Grace = Second };

    private SuspendableTimeProvider _time = null!;
    private FakeLeaderSource _source = null!;
    private LeaderElection _election = null!;

    [SetUp]
    public void Create()
    {
        (_time, _source) = (new(), new());
        _election = new LeaderElection("billing", null, _time, (_, _, _) => _source) { Observes = false };
    }

    [TearDown]
    public async Task End() => await _election.DisposeAsync();

    [Test]
    public async Task Reason_of_a_stop_before_the_end_outlasts_a_late_renewal_until_this_process_leads_again()
    {
        FakeTerm term = _source.Give(1, _time.Now() + (2 * Second));
        term.Reason = static () => "the lease is late";
        TaskCompletionSource logged = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _election.Status.Idled += _ => logged.TrySetResult();

        await RunAsync(async (_, _) =>
        {
            _time.Advance(Second);
            await Wait.ForAsync(logged.Task);
            term.Reason = static () => null;
        });

        Assert.That(_election.Error?.Message, Does.Contain("'billing': the lease is late."));
        _source.Give(2);
        await RunAsync(static (_, _) => Task.CompletedTask);
        Assert.That(_election.Error, Is.Null);
    }

    // The library's own look at the reason is held up until the work has asked.
    [Test]
    public async Task Work_is_told_before_its_reason_is_looked_up_and_finds_the_reason_at_once()
    {
        FakeTerm term = _source.Give(1);
        AsyncLocal<bool> isWork = new();
        TaskCompletionSource<Exception?> seen = new();
        term.Reason = () => isWork.Value || seen.Task.Wait(Wait.Bound) ? "it has moved" : null;
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task run = RunAsync(async (_, lost) =>
        {
            isWork.Value = true;
            started.SetResult();
            await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            seen.SetResult(_election.Error);
        });
        await Wait.ForAsync(started.Task);

        await OwnThread.Run(term.Lose);

        await run;
        Assert.That((await seen.Task)?.Message, Does.Contain("it has moved"));
    }

    [Test]
    public async Task Refusal_of_a_store_is_named_with_both_tokens()
    {
        _source.Give(5);
        await RunAsync(static (term, _) =>
        {
            term.TokenRefused(9);
            return Task.CompletedTask;
        });
        Assert.That(_election.Error?.Message, Does.Contain("refused the fencing token 5").And.Contain("seen 9"));
    }

    [Test]
    public async Task Planned_stop_is_no_error([Values("finish", "resign", "cancel", "dispose")] string how)
    {
        using CancellationTokenSource stop = new();
        _source.Give(1).Reason = static () => "it is over";
        Task run = _election.RunWhileLeaderAsync(
            (_, _) => how switch
            {
                "resign" => _election.ResignAsync(CancellationToken.None),
                "cancel" => stop.CancelAsync(),
                "dispose" => _election.DisposeAsync().AsTask(),
                _ => Task.CompletedTask,
            },
            Once,
            stop.Token);
        _ = (await Wait.ForAsync(Task.WhenAny(run))).Exception;
        Assert.That(_election.Error, Is.Null);
    }

    [Test]
    public void Reason_ends_for_good_when_another_leader_is_known([Values] bool isKnownFirst, [Values] bool isThisNode)
    {
        ElectionStatus reasons = new("billing", _time);
        SharedTerm term = new("billing", new FakeTerm(1, null));
        LeaderInfo own =
            new("billing", new NodeId(1), LeaderSource.Election) { IsThisNode = true, Since = term.Term.Since };
        LeaderInfo next = own with { IsThisNode = isThisNode, Since = own.Since + Second };

        reasons.LeaderChanged(isKnownFirst ? next : own);
        reasons.WorkStops(term);
        Assert.That(reasons.Explain(null) is null, Is.EqualTo(isKnownFirst));

        reasons.LeaderChanged(next);
        reasons.LeaderChanged(null);
        Assert.That(reasons.Explain(null), Is.Null);
    }

    // The work asks before its stop is recorded, and the reason is another one by then.
    [Test]
    public async Task Reading_the_reason_neither_records_nor_logs_it()
    {
        ElectionStatus status = new("billing", _time);
        TaskCompletionSource<string> logged = new(TaskCreationOptions.RunContinuationsAsynchronously);
        status.Idled += why => logged.TrySetResult(why.Text);
        FakeTerm source = new(1, null) { Reason = static () => "the lease is late" };
        SharedTerm term = new("billing", source);

        Assert.That(status.Explain(term)?.Message, Does.Contain("the lease is late"));

        source.Reason = static () => "it has moved";
        status.WorkStops(term);
        Assert.That(await Wait.ForAsync(logged.Task), Is.EqualTo("it has moved"));
    }

    [Test]
    public void Ordinary_wait_is_an_error_only_if_it_lasts_and_nobody_leads()
    {
        ElectionStatus status = new("billing", _time);
        status.Waits("no lease yet", isOrdinary: true);
        Assert.That(status.Wait, Is.EqualTo("no lease yet"), "exec says it at once");
        Assert.That(status.Explain(null), Is.Null);

        _time.Advance(10 * Second);
        status.Waits("no lease yet", isOrdinary: true);
        Assert.That(status.Explain(null)?.Message, Does.Contain("no lease yet"));

        status.LeaderChanged(new("billing", new NodeId(2), LeaderSource.Election));
        Assert.That(status.Wait, Is.Null);
        Assert.That(status.Explain(null), Is.Null);
    }

    [Test]
    public void Former_leader_says_why_it_waits_while_it_is_still_reported_as_the_leader()
    {
        ElectionStatus status = new("billing", _time);
        SharedTerm term = new("billing", new FakeTerm(1, null));
        status.TermEntered(term);
        status.LeaderChanged(
            new("billing", new NodeId(1), LeaderSource.Election) { IsThisNode = true, Since = term.Term.Since });

        status.Waits("no lease yet", isOrdinary: true);

        Assert.That(status.Wait, Is.EqualTo("no lease yet"));
    }

    // exec's exit code tells a failure from a wait.
    [Test]
    public async Task Wait_is_an_error_only_while_work_waits_and_is_no_failure()
    {
        using CancellationTokenSource stop = new();
        Task waiting = _election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, null, stop.Token);

        _source.Candidacy!.Reports.Waits("this node is not quorate");

        Assert.That(_election.Error?.Message, Does.Contain("not quorate"));
        Assert.That(_election.Failure, Is.Null);
        await stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(waiting));
        Assert.That(_election.Error, Is.Null);
    }

    [Test]
    public async Task Failure_can_be_read_when_it_is_announced_and_goes_before_other_reasons()
    {
        Task run = RunAsync(static (_, _) => Task.CompletedTask);
        IOException failure = new();
        Exception? seen = null;
        _election.Status.FailureChanged += _ => seen = _election.Error;

        _source.Candidacy!.Reports.Waits("this node is not quorate");
        _source.Candidacy.Reports.Fails(failure);

        _source.Give(1);
        await run;
        Assert.That(seen, Is.SameAs(failure));
    }

    private Task<bool> RunAsync(Func<Leadership, CancellationToken, Task> work) =>
        Wait.ForAsync(_election.RunWhileLeaderAsync(work, Once));
}
