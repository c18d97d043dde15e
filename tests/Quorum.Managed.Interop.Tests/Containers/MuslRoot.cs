using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A root directory whose C library is musl, with the command in /q. tests/rigs/versions/make-musl-root.sh makes it
/// once for all tests.
/// </summary>
internal static class MuslRoot
{
    private static readonly Lazy<Task<string>> Built = new(BuildAsync);

    /// <summary>Makes the directory when it is first asked for, and gives its path.</summary>
    public static Task<string> PathAsync()
    {
        string? missing = Corosync.IsInstalled("musl-gcc") ? null : "musl-gcc is not installed";
        Requirement.Check(missing, Assert.Ignore, Assert.Fail);
        return Built.Value;
    }

    private static async Task<string> BuildAsync()
    {
        // Lanes run side by side, and the script begins by removing the folder.
        string lane = Path.GetFileName(Environment.GetEnvironmentVariable("QUORUM_TEST_LANE")) ?? "by-hand";
        string folder = Path.Combine(Repository.Root, "artifacts", "musl", lane);
        await using NodeProcess build = NodeProcess.Start(
            ["bash", Path.Combine(Repository.Root, "tests", "rigs", "versions", "make-musl-root.sh"), folder]);
        build.CloseInput();
        CommandResult result = await build.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        return folder;
    }
}
