using NUnit.Framework.Constraints;

namespace Quorum.Managed.Desktop.Tests;

// Tests of what needs Linux, on another system. On Linux they would reach the machine's own corosync.
[Category(Lane.OffLinux)]
public abstract class OffLinuxFixture
{
    private protected static Constraint NamesTheWayOut =>
        Does.Contain("Linux").And.Contain("WSL 2").And.Contain("docs/compatibility.md#windows-and-macos");

    [OneTimeSetUp]
    public void RequireAnotherSystem()
    {
        if (OperatingSystem.IsLinux())
        {
            Assert.Ignore("needs Windows or macOS, or the lane ci/desktop");
        }
    }
}
