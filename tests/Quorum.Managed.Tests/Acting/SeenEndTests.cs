using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// Work that sees its term or its lease end before its token is cancelled, as after a pause of the process. If it then
/// returns, it has not finished.
/// </summary>
public sealed class SeenEndTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Left = TimeSpan.FromSeconds(2);

    private static readonly Dictionary<string, Func<ILeaderElection, Leadership, TimeProvider, bool>> ShowsTheEnd = new()
    {
        ["Remaining"] = static (_, term, _) => term.Remaining == TimeSpan.Zero,
        ["ValidUntil"] = static (_, term, time) => time.GetUtcNow() > term.ValidUntil,
        ["Current"] = static (election, _, _) => election.Current is null,
        ["WaitForTimeAsync"] = static (_, term, _) => !term.WaitForTimeAsync(TimeSpan.Zero).IsCompletedSuccessfully,
    };

    private static IEnumerable<string> Members => ShowsTheEnd.Keys;

    [TestCaseSource(nameof(Members))]
    public async Task Leader_that_sees_its_term_end_has_not_finished(string member)
    {
        SuspendableTimeProvider time = new();
        await using FakeLeaderElection election = new("billing", time);
        election.Lead(Left);
        bool hasSeen = false;
        bool hasFinished = await Wait.ForAsync(election.RunWhileLeaderAsync(
            (term, _) =>
            {
                election.CutOff();
                time.Jump(Pause);
                hasSeen = ShowsTheEnd[member](election, term, time);
                return Task.CompletedTask;
            },
            new() { Restart = false }));
        Assert.That((hasSeen, hasFinished), Is.EqualTo((true, false)));
    }

    [Test]
    public async Task Leader_that_returns_with_little_time_left_has_finished()
    {
        SuspendableTimeProvider time = new();
        await using FakeLeaderElection election = new("billing", time);
        election.Lead(Left);
        Assert.That(await Wait.ForAsync(election.RunWhileLeaderAsync((term, _) =>
        {
            election.CutOff();
            time.Jump(Left - TimeSpan.FromMilliseconds(1));
            Assert.That(term.Remaining, Is.EqualTo(TimeSpan.FromMilliseconds(1)));
            return Task.CompletedTask;
        })));
    }

    // The pause falls before each reading of the clock in turn. Real monitors compute the time in the same method.
    [Test]
    public async Task Work_that_sees_its_lease_end_has_not_finished([Range(0, 3)] int readingsBeforeThePause)
    {
        PausingClock time = new();
        using FakeQuorumMonitor monitor = new("fake", time);
        monitor.SetQuorate(lease: Left);
        Assert.That(
            await Wait.ForAsync(monitor.RunWhileQuorateAsync(
                _ =>
                {
                    time.PauseAfter(readingsBeforeThePause);
                    while (monitor.LeaseRemaining > TimeSpan.Zero)
                    {
                        // A step of the work.
                    }

                    return Task.CompletedTask;
                },
                new() { Restart = false })),
            Is.False);
    }

    // Stands still but for one pause, and runs no timers.
    private sealed class PausingClock : TimeProvider
    {
        private readonly SuspendableTimeProvider _time = new();
        private int _readings = -1;

        public override long TimestampFrequency => _time.TimestampFrequency;

        public void PauseAfter(int readings) => _readings = readings;

        public override long GetTimestamp()
        {
            _time.Jump(_readings-- == 0 ? Pause : TimeSpan.Zero);
            return _time.GetTimestamp();
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _time.CreateTimer(callback, state, dueTime, period);
    }
}
