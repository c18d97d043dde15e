using System.Runtime.Versioning;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary><c>exec --leader</c> leads without its file of fencing tokens, and says once what helps.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ExecTokenFileTests : ExecFixture
{
    private const string Warning = "quorum: warning: This process cannot save the last fencing token in ";

    private readonly string _name = "test-" + Guid.NewGuid().ToString("N");

    private string FilePath => "/dev/shm/quorum_managed.election." + _name;

    [TearDown]
    public void DeleteFile() => File.Delete(FilePath);

    [TestCase("healthy", null)]
    [TestCase("a link", "it is not a regular file. ", "Remove it")]
    [TestCase("writable by others", "other users can write it. ", "Remove the file when no process")]
    [TestCase("of another user", "it belongs to uid 64024", "If you trust uid 64024, give the file to uid 0")]
    public async Task Unusable_file_is_reported_once_in_two_terms(string what, string? cause, string? remedy = null)
    {
        switch (what)
        {
            case "a link":
                File.CreateSymbolicLink(FilePath, Path.Combine(Folder, "other"));
                break;
            case "writable by others":
                await File.WriteAllTextAsync(FilePath, "");
                File.SetUnixFileMode(FilePath, (UnixFileMode)0b110_110_110);
                break;
            case "of another user":
                RequireRoot("to give a file away");
                await File.WriteAllTextAsync(FilePath, "");
                OtherUser.ChangeOwner(FilePath, 64024, 64024);
                break;
            default:
                break;
        }

        await using NodeProcess exec = Exec(Obedient, "--leader", _name, "--restart");
        int first = await StartedAsync(exec);
        LoseQuorum();
        await GoneAsync(first);
        Simulator.Cluster.Heal();
        await StartedAsync(exec);
        exec.Signal(NodeProcess.Terminate);

        string[] lines = (await EndAsync(exec)).Error.Split('\n');
        string[] warnings = Array.FindAll(lines, static line => line.StartsWith(Warning, StringComparison.Ordinal));
        Assert.That(warnings, Has.Length.EqualTo(cause is null ? 0 : 1));
        Assert.That(warnings, Has.All.Contain($"{FilePath}: {cause}").And.All.Contain(remedy ?? ""));
    }
}
