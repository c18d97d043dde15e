using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Ipc.Tests;

/// <summary>The files of a listener that appears as the overflow uid, and so may be any user of the host.</summary>
[SupportedOSPlatform("linux")]
public sealed class FileOwnersTests
{
    private static readonly FileOwners Owners =
        new(IpcAddress.Abstract("unused"), new PeerCredentials(0, 65534, 65534), []) { NeedsProof = true };

    [Test]
    public void Check_of_a_private_file_of_this_user_passes()
    {
        using SafeFileHandle file = Create(UnixFileMode.None);
        Assert.That(() => Owners.Check(file, FileType.Regular, "ring"), Throws.Nothing);
    }

    [TestCase(UnixFileMode.GroupWrite)]
    [TestCase(UnixFileMode.OtherWrite)]
    public void Check_of_a_file_that_others_may_write_throws(UnixFileMode others)
    {
        using SafeFileHandle file = Create(others);
        IpcException error = Assert.Throws<IpcException>(() => Owners.Check(file, FileType.Regular, "ring"))!;
        Assert.That(error.IsUntrusted);
        Assert.That(error.Message, Does.Contain("may be any user"));
    }

    [Test]
    public void ActAsOwner_fails_for_the_file_of_another_user()
    {
        Requirement.Check(Rights.WhyNoOtherUser, Assert.Ignore, Assert.Fail);
        using SafeFileHandle ofRoot = File.OpenHandle("/etc/passwd");
        int errno = OtherUser.Run(65534, 65534, [], () => FileCalls.ActAsOwner(ofRoot));
        Assert.That(errno, Is.EqualTo(Errno.EPERM));
    }

    private static SafeFileHandle Create(UnixFileMode others)
    {
        SafeFileHandle file = File.OpenHandle(
            Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, options: FileOptions.DeleteOnClose);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | others);
        return file;
    }
}
