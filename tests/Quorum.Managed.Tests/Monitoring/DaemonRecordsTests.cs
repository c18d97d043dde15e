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

    private static DaemonRecords RecordsBehind(int errno) => new(
        new CorosyncConnectionOptions(),
        Wait.Bound,
        (_, _, _) => throw new QuorumConnectException(Errno.ToCorosyncError(errno), errno, IpcStage.Connect, "No."));
}
