using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Whether a daemon has no record of its stalls, or has one that could not be read.</summary>
public sealed class DaemonRecordsTests
{
    // Without a record a program that asks once takes the daemon at its word. One that stood still says yes.
    [TestCase(Errno.ENOSPC)]
    [TestCase(Errno.ENOMEM)]
    [TestCase(Errno.EMFILE)]
    [TestCase(Errno.ENFILE)]
    [TestCase(Errno.ETIMEDOUT)]
    public void A_record_that_is_out_of_reach_is_not_missing(int errno)
    {
        using DaemonRecords records = RecordsBehind(errno);
        Assert.That(
            async () => await records.ReadStallAsync(CancellationToken.None),
            Throws.InstanceOf<QuorumConnectException>());
        Assert.That(records.IsUnanswered);
    }

    [TestCase(Errno.ECONNREFUSED)]
    [TestCase(Errno.ENOENT)]
    [TestCase(Errno.EACCES)]
    public async Task A_daemon_without_a_cmap_service_for_this_process_has_none(int errno)
    {
        using DaemonRecords records = RecordsBehind(errno);
        Assert.That(await records.ReadStallAsync(CancellationToken.None), Is.Null);
        Assert.That(records.IsUnanswered, Is.False);
    }

    [Test]
    public async Task A_connection_that_takes_long_is_not_begun_again()
    {
        int attempts = 0;
        TaskCompletionSource<CmapConnection> connected = new();
        using DaemonRecords records = new(new(), TimeSpan.FromMilliseconds(1), (_, _, _) =>
        {
            attempts++;
            return new(connected.Task);
        })
        { Time = new SuspendableTimeProvider() };
        for (int i = 0; i < 3; i++)
        {
            Assert.That(
                async () => await records.ReadStallAsync(CancellationToken.None),
                Throws.InstanceOf<QuorumException>().With.Property("Errno").EqualTo(Errno.ETIMEDOUT));
        }

        // On a thread of the pool, the attempt has ended when this returns. So the next reading cannot time out.
        await Task.Run(() => connected.SetException(Failure(Errno.EACCES)));
        Assert.That(await records.ReadStallAsync(CancellationToken.None), Is.Null);
        Assert.That(attempts, Is.EqualTo(1));
    }

    // Otherwise work that starts after an outage lacks its fencing token, although cmap has long been well again.
    [Test]
    public async Task A_refusal_that_is_read_late_does_not_last_longer([Values] bool isReadMeanwhile)
    {
        SuspendableTimeProvider time = new();
        TaskCompletionSource<CmapConnection> first = new();
        int attempts = 0;
        using DaemonRecords records = new(
            new(),
            TimeSpan.FromMilliseconds(1),
            (_, _, _) => ++attempts == 1 ? new(first.Task) : throw Failure(Errno.EACCES))
        { Time = time };
        await Assert.ThatAsync(ReadAsync, Throws.InstanceOf<QuorumException>());
        await Task.Run(() => first.SetException(Failure(Errno.EACCES)));
        time.Advance(TimeSpan.FromSeconds(4));
        if (isReadMeanwhile)
        {
            await ReadAsync();
        }

        Assert.That(attempts, Is.EqualTo(1));
        time.Advance(TimeSpan.FromSeconds(2));
        await ReadAsync();

        Assert.That(attempts, Is.EqualTo(2));

        Task ReadAsync() => records.ReadConfigurationAsync(onlyTiming: false, CancellationToken.None).AsTask();
    }

    // To reach the limit, the readings would have to take minutes.
    [TestCase(Errno.ENOSPC)]
    [TestCase(Errno.EACCES)]
    public async Task Attempts_that_fail_get_pauses_and_the_result_stays(int errno)
    {
        int attempts = 0;
        using DaemonRecords records = new(new(), Wait.Bound, (_, _, _) =>
        {
            attempts++;
            throw Failure(errno);
        });
        for (int i = 0; i < 200; i++)
        {
            Task reading = records.ReadStallAsync(CancellationToken.None).AsTask();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.That(reading.Exception?.InnerException is QuorumConnectException, Is.EqualTo(errno == Errno.ENOSPC));
        }

        Assert.That(attempts, Is.InRange(1, 100));
    }

    [Test]
    public async Task Cancelled_reading_does_not_blame_the_daemon()
    {
        using DaemonRecords records = new(
            new CorosyncConnectionOptions(), Wait.Bound, static (_, _, token) => new(LateAsync(token)));
        await Assert.CatchAsync<OperationCanceledException>(() => records.ReadStallAsync(new(canceled: true)).AsTask());

        static async Task<CmapConnection> LateAsync(CancellationToken token)
        {
            await OwnThread.Run(static () => Quiet.For(TimeSpan.FromMilliseconds(10)));
            throw new OperationCanceledException(token);
        }
    }

    [Test]
    public async Task Attempts_that_time_out_get_pauses()
    {
        int attempts = 0;
        using DaemonRecords records = new(new CorosyncConnectionOptions(), Wait.Bound, (_, _, _) =>
        {
            attempts++;
            throw new QuorumException(CorosyncError.Timeout, Errno.ETIMEDOUT, IpcStage.Request, "Late.");
        });
        for (int i = 0; i < 200; i++)
        {
            Task reading = records.ReadStallAsync(CancellationToken.None).AsTask();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Assert.That(attempts, Is.InRange(1, 100));
    }

    private static QuorumConnectException Failure(int errno) =>
        new(Errno.ToCorosyncError(errno), errno, IpcStage.Connect, "No.");

    private static DaemonRecords RecordsBehind(int errno) => new(
        new CorosyncConnectionOptions(),
        Wait.Bound,
        (_, _, _) => throw Failure(errno));
}
