using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ElectionConnectorTests
{
    private static readonly QuorumException Refused = new(CorosyncError.Access, 13, IpcStage.Authenticate, "refused");

    // Work that still runs for Pacemaker's leader must be back in its group before the resource agent looks there.
    [Test]
    public async Task Pauses_stay_short_while_corosync_does_not_run_and_end_with_a_success()
    {
        SuspendableTimeProvider time = new();
        ElectionConnector connector = new(new CorosyncConnectionOptions(), time);
        QuorumException away = new(CorosyncError.TryAgain, Errno.ECONNREFUSED, IpcStage.Connect, "away");
        TimeSpan longest = TimeSpan.FromMilliseconds(250);
        await Assert.ThrowsAsync<QuorumException>(() => connector.ConnectAsync<int>(_ => throw away, default));

        for (int attempt = 2; attempt <= 8; attempt++)
        {
            Task<int> connecting = connector.ConnectAsync(_ => attempt < 8 ? throw away : Task.FromResult(1), default);
            Assert.That(time.IsArmed(attempt < 5 ? longest / 5 : longest, attempt < 3 ? longest / 2 : longest));

            // The next pause counts from the end of the attempt, so the clock must stand still before that begins.
            time.Jump(longest);
            time.Advance(TimeSpan.Zero);
            await Wait.ForAsync(Task.WhenAny(connecting));
            Assert.That(connecting.Exception?.InnerException, attempt < 8 ? Is.SameAs(away) : Is.Null);
        }

        await Assert.ThrowsAsync<QuorumException>(
            () => Wait.ForAsync(connector.ConnectAsync<int>(_ => throw away, default)));
        using CancellationTokenSource stop = new();
        _ = connector.ConnectAsync(_ => Task.FromResult(1), stop.Token);
        Assert.That(time.IsArmed(longest / 5, longest / 2));
        await stop.CancelAsync();
    }

    [Test]
    public async Task Attempt_that_fails_is_reported_and_repeated_after_a_second()
    {
        SuspendableTimeProvider time = new();
        List<Exception?> reports = [];
        Task<int> retrying = new ElectionConnector(new CorosyncConnectionOptions(), time)
            .RetryAsync(_ => reports.Count == 0 ? throw Refused : Task.FromResult(1), reports.Add, default);
        Assert.That(time.IsArmed(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1)));
        time.Advance(TimeSpan.FromSeconds(1));
        _ = await Wait.ForAsync(retrying);
        Assert.That(reports, Is.EqualTo(new[] { Refused }));
    }

    [Test]
    public async Task Attempt_that_has_waited_behind_a_slow_refusal_still_pauses_after_it()
    {
        SuspendableTimeProvider time = new();
        ElectionConnector connector = new(new CorosyncConnectionOptions(), time);
        TaskCompletionSource<int> slow = new();
        Task<int> first = connector.ConnectAsync(_ => slow.Task, default);
        Task<int> second = connector.ConnectAsync(_ => Task.FromResult(1), default);

        time.Jump(TimeSpan.FromMinutes(1));
        slow.SetException(Refused);

        await Assert.ThrowsAsync<QuorumException>(() => Wait.ForAsync(first));
        await Wait.UntilAsync(() => second.IsCompleted || time.Armed == 1, "the pause");
        Assert.That(second.IsCompleted, Is.False);
    }

    // corosync writes a line into its log for each attempt. A monitor pauses for 2.5 s to 5 s between two.
    [Test]
    public async Task Refused_election_tries_no_more_often_than_a_monitor()
    {
        SuspendableTimeProvider time = new();
        ElectionConnector connector = new(new CorosyncConnectionOptions(), time);
        using CancellationTokenSource stop = new();
        int attempts = 0;
        Task[] loops = [.. Enumerable.Range(0, 3).Select(_ => Task.Run(ConnectAgainAndAgainAsync))];

        Moment start = time.Now();
        while (time.Now() - start < TimeSpan.FromSeconds(30))
        {
            await Wait.UntilAsync(() => time.Armed == 1, "the pause");
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        await stop.CancelAsync();
        await Task.WhenAll(loops);
        Assert.That(attempts, Is.InRange(6, 13));

        async Task ConnectAgainAndAgainAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                Task<int> connecting = connector.ConnectAsync(RefuseAsync, stop.Token);
                await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Task<int> RefuseAsync(CancellationToken cancellationToken)
        {
            attempts++;
            throw Refused;
        }
    }
}
