using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// While nobody else may act, work with the default grace has 30 s to end.
public sealed class PlannedGraceTests : MonitorFixture
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public enum Then
    {
        WorkEnds,
        TimePasses,
        Loss,
    }

    private protected override QuorumMonitorOptions Options =>
        new() { Assurance = QuorumAssurance.None, MaxStaleness = TimeSpan.FromHours(1) };

    [Test]
    public async Task Cancelled_leader_has_30_s_unless_it_loses_its_term([Values] Then then)
    {
        FakeLeaderSource source = new();
        FakeTerm term = source.Give(7);
        using LeaderElection election = new("billing", null, Time, (_, _, _) => source) { Observes = false };
        await PlayAsync(
            (work, stop) => election.RunWhileLeaderAsync((_, _) => work(), null, stop),
            5 * Second,
            () => Task.Run(term.Lose),
            then);
    }

    [Test]
    public async Task Cancelled_quorate_work_has_30_s_unless_quorum_is_lost([Values] Then then)
    {
        await MakeQuorateAsync();
        await PlayAsync(
            (work, stop) => Monitor.RunWhileQuorateAsync(_ => work(), null, stop), 10 * Second, LoseAsync, then);
    }

    [TestCase(false, false, true)]
    [TestCase(true, false, false)]
    [TestCase(true, true, true)]
    public async Task Disposal_is_planned_only_while_the_node_is_quorate(bool loses, bool regains, bool isPlanned)
    {
        await MakeQuorateAsync();
        await (loses ? LoseAsync() : Task.CompletedTask);
        await (regains ? MakeQuorateAsync() : Task.CompletedTask);
        Assert.That(Monitor.WasQuorateAtDisposal, Is.False);

        await Monitor.DisposeAsync();

        Assert.That(Monitor.WasQuorateAtDisposal, Is.EqualTo(isPlanned));
    }

    [Test]
    public async Task Grace_that_is_set_limits_a_planned_stop_too()
    {
        await MakeQuorateAsync();
        using CancellationTokenSource stop = new();
        Task call = Monitor.RunWhileQuorateAsync(
            _ => Task.WhenAll(stop.CancelAsync(), new TaskCompletionSource().Task),
            new() { Grace = 10 * Second },
            stop.Token);

        await PassGraceAsync(10 * Second);

        Assert.That(await Wait.ForErrorAsync(call), Is.InstanceOf<TimeoutException>());
    }

    [Test]
    public async Task Slow_work_starts_again_if_quorum_is_back_before_its_default_grace_ends()
    {
        await MakeQuorateAsync();
        TaskCompletionSource end = new();
        int starts = 0;
        Task<bool> call = Monitor.RunWhileQuorateAsync(
            _ => Interlocked.Increment(ref starts) == 1 ? end.Task : Task.CompletedTask);
        await Wait.UntilAsync(() => Volatile.Read(ref starts) == 1, "the work");
        await LoseAsync();
        await MakeQuorateAsync();

        await PassGraceAsync(10 * Second);
        Time.Advance(5 * Second);
        end.SetResult();

        Assert.That((await Wait.ForAsync(call), starts), Is.EqualTo((true, 2)));
    }

    private async Task PlayAsync(
        Func<Func<Task>, CancellationToken, Task> run, TimeSpan grace, Func<Task> lose, Then then)
    {
        using CancellationTokenSource stop = new();
        TaskCompletionSource end = new();
        Task call = run(() => Task.WhenAll(stop.CancelAsync(), end.Task), stop.Token);
        await PassGraceAsync(grace);
        Time.Advance((29 * Second) - grace);

        if (then == Then.WorkEnds)
        {
            end.SetResult();
            await Assert.ThatAsync(() => Wait.ForAsync(call), Throws.InstanceOf<OperationCanceledException>());
            return;
        }

        await (then == Then.Loss ? lose() : Task.CompletedTask);
        Time.Advance(then == Then.Loss ? Interval : Second);
        TimeoutException? error = await Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync(call));
        Assert.That(error?.Message, Does.StartWith("The work still runs " + (then == Then.Loss ? "29" : "30")));
        end.SetResult();
    }

    private async Task PassGraceAsync(TimeSpan grace)
    {
        await Wait.UntilAsync(() => Time.IsArmed(grace, grace), "the timer of the grace");
        Time.Advance(grace);
    }

    private Task LoseAsync()
    {
        Daemon.Say(false, Ring, All);
        return WaitAsync(static snapshot => !snapshot.IsQuorate);
    }
}
