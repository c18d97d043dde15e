using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The file-based app of install.md, with the commands of that page and the packages of this build.</summary>
[Parallelizable]
[Category(Lane.Slow)]
[Category(Lane.Rare)]
public sealed class FileBasedAppTests
{
    private static readonly string Folder = Path.Combine(PackageFeed.Folder, "file-based");

    [OneTimeSetUp]
    public async Task SaveApp()
    {
        await PackageFeed.PackAsync();
        Directory.CreateDirectory(Folder);
        await PackageFeed.WriteSourcesAsync(Folder);
        File.Copy(Path.Combine(Repository.Root, "tests/recipes/FileBasedApp.cs"), Path.Combine(Folder, "quorate.cs"));
    }

    [Test]
    public async Task App_runs() =>
        Assert.That(await RunAsync(LineOf("dotnet run quorate.cs")), Is.EqualTo("quorate now: True\n"));

    [Test]
    public async Task Published_app_runs()
    {
        Requirement.Check(Corosync.IsInstalled("clang") ? null : "clang is not installed", Assert.Ignore, Assert.Fail);
        Assert.That(await RunAsync(LineOf("dotnet publish quorate.cs")), Does.Not.Contain("warning"));
        Assert.That(await RunAsync("mv out/quorate alone && ./alone"), Is.EqualTo("quorate now: True\n"));
    }

    private static string LineOf(string start) => PackageFeed.Read("docs/install.md").Split('\n')
        .Single(line => line.StartsWith(start, StringComparison.Ordinal));

    // The SDK keeps the builds of such apps in XDG_DATA_HOME.
    private static async Task<string> RunAsync(string line)
    {
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        return await PackageFeed.RunAsync(Urgent.Command(
            "env", "-C", Folder, $"XDG_DATA_HOME={Directory.CreateDirectory($"{Folder}/.data").FullName}",
            $"{QuorumEndpoint.EnvironmentVariable}={simulator.Endpoint}", "bash", "-c", line));
    }
}
