using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests.Connections;

/// <summary>An error that wraps another gives one remedy, which fits the cause.</summary>
public sealed class RemedyTests
{
    private static readonly IpcAddress Address = IpcAddress.Abstract("test");

    private static readonly Dictionary<string, Func<IpcException, QuorumException>> Wrappers = new()
    {
        ["lease"] = static cause => LeaseErrors.NoGroup(QuorumErrors.Connecting(cause)),
        ["model"] = static cause => QuorumErrors.ModelUnknown(Address, cause.Errno, cause.Problem, cause),
        ["cfg"] = static cause =>
            QuorumErrors.UnsafeForOldDaemon(Address, "track", new(null, cause.Errno, cause.Problem, cause)),
    };

    [Test]
    public void Cause_with_a_remedy_of_its_own_gets_no_other([Values("lease", "model", "cfg")] string wrapper)
    {
        IpcException cause = new(IpcStage.Authenticate, Errno.ENOSPC, "No room.", "Enlarge it.");
        Assert.That(
            Wrappers[wrapper](cause).Message,
            Does.Contain("No room.").And.EndWith("Enlarge it.").And.Not.Contain("reach"));
    }

    [Test]
    public void Service_that_is_absent_beside_another_does_not_ask_whether_corosync_runs(
        [Values("lease", "model", "cfg")] string wrapper)
    {
        IpcException cause = new(IpcStage.Connect, Errno.ENOENT, "No socket.", "Is corosync running?");
        Assert.That(
            Wrappers[wrapper](cause).Message,
            Does.Contain("No socket.").And.Contain("reach").And.Not.Contain("running"));
    }

    [Test]
    public void Group_that_times_out_gets_no_advice_about_reaching_it()
    {
        QuorumException late = CpgErrors.NotJoinedInTime("group", TimeSpan.FromSeconds(5));
        Assert.That(LeaseErrors.NoGroup(late).Message, Does.EndWith(late.Message));
    }

    [Test]
    public void Daemon_without_memory_is_not_called_too_old() => Assert.That(
        new[]
        {
            QuorumErrors.ModelRefused(QuorumModel.V1, CorosyncError.NoMemory).Message,
            CmapErrors.NoStatistics(Address, CorosyncError.NoMemory).Message,
        },
        Is.All.EndWith("(NoMemory)."));
}
