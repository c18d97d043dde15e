using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>A program that reads its clock, and then compares that with the term's ValidUntil.</summary>
public sealed class ValidUntilTests
{
    private static readonly TimeSpan Left = TimeSpan.FromSeconds(2);

    [Test]
    public async Task Term_that_has_ended_is_in_the_past([Values] bool isElected, [Values(0, -3600)] int clockStep)
    {
        SuspendableTimeProvider time = new();
        await using FakeLeaderElection election = new("billing", time);
        Leadership term = await LeadAsync(election, isElected);
        election.Follow();
        await Wait.UntilAsync(() => term.Lost.IsCancellationRequested, "the end of the term");
        time.JumpWallClock(TimeSpan.FromSeconds(clockStep));
        DateTimeOffset now = time.GetUtcNow();
        time.Jump(TimeSpan.FromTicks(1));
        Assert.That(term.ValidUntil, Is.LessThan(now));
    }

    [Test]
    public async Task Pause_within_the_call_does_not_move_the_end()
    {
        PausingClock time = new();
        await using FakeLeaderElection election = new("billing", time);
        Leadership term = await LeadAsync(election, isElected: true);
        election.CutOff();
        DateTimeOffset end = time.GetUtcNow() + Left;
        Assert.That(term.ValidUntil, Is.EqualTo(end));
        time.Pause = TimeSpan.FromSeconds(10);
        Assert.That(term.ValidUntil, Is.LessThanOrEqualTo(end));
    }

    private static async Task<Leadership> LeadAsync(FakeLeaderElection election, bool isElected)
    {
        TaskCompletionSource<Leadership> begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = election.RunWhileLeaderAsync(
            (term, lost) =>
            {
                begun.SetResult(term);
                return Task.Delay(Timeout.InfiniteTimeSpan, lost);
            },
            new() { Restart = false }).ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
        if (isElected)
        {
            election.Lead(Left);
        }
        else
        {
            election.Lead();
        }

        return await Wait.ForAsync(begun.Task);
    }

    // The process is suspended just before it reads the wall clock.
    private sealed class PausingClock : SuspendableTimeProvider
    {
        public TimeSpan Pause { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            Jump(Pause);
            return base.GetUtcNow();
        }
    }
}
