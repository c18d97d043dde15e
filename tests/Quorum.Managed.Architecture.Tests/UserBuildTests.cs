using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>What fails our checks does not fail a user's build, even in a pipeline that sets CI.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class UserBuildTests
{
    private const string Project = "src/Quorum.Managed.Protocol";

    private string _copy = "";

    // One project with the repository's settings, and without its sources.
    [SetUp]
    public async Task CopyProject()
    {
        _copy = Directory.CreateTempSubdirectory("quorum-user-").FullName;
        await PackageFeed.RunAsync(
            "env", "-C", Repository.Root, "bash", "-ec",
            $"cp --parents .editorconfig *.props src/*.props src/*.targets {Project}/*.{{csproj,json}} \"$0\"",
            _copy);
    }

    [TearDown]
    public void DeleteCopy() => Directory.Delete(_copy, recursive: true);

    [Test]
    public async Task Advisory_is_shown_and_fails_only_our_checks()
    {
        await using PublicFeed feed = new();
        await feed.StartAsync();
        await File.WriteAllTextAsync(
            $"{_copy}/nuget.config",
            $"""
            <configuration><auditSources>
              <clear /><add key="audit" value="{feed.Address}/audit.json" allowInsecureConnections="true" />
            </auditSources></configuration>
            """);
        Assert.That(await RunAsUserAsync("restore"), Does.Contain("warning NU1901"));
        Assert.That(await FailOurChecksAsync("restore"), Does.Contain("error NU1901"));
    }

    // The user's build comes first, so its output must not count as up to date for our checks.
    [Test]
    public async Task Warning_fails_only_our_checks_and_only_they_run_the_analyzers()
    {
        await File.WriteAllTextAsync($"{_copy}/{Project}/Loose.cs", "public class Loose;\n");
        Assert.That(await RunAsUserAsync("build"), Does.Contain("warning CS1591").And.Not.Contain("CA1050"));
        Assert.That(await FailOurChecksAsync("build"), Does.Contain("error CS1591").And.Contain("error CA1050"));
    }

    [Test]
    public async Task Package_with_other_bytes_than_on_record_fails_only_our_checks()
    {
        // The record gets the versions of this SDK first, because NuGet ignores the hashes of an outdated record.
        await PackageFeed.RunAsync(Command("restore", checks: "1"));
        string record = $"{_copy}/{Project}/packages.lock.json";
        await PackageFeed.RunAsync("sed", "-i", "/ILLink/,/}/ s/Hash\": \"..../Hash\": \"AAAA/", record);
        string before = await File.ReadAllTextAsync(record);
        await RunAsUserAsync("restore");
        Assert.That(await File.ReadAllTextAsync(record), Is.EqualTo(before));
        Assert.That(await FailOurChecksAsync("restore"), Does.Contain("error NU1403"));
    }

    private Task<string> RunAsUserAsync(string verb) => PackageFeed.RunAsync(Command(verb, checks: ""));

    private async Task<string> FailOurChecksAsync(string verb)
    {
        CommandResult result = await PackageFeed.EndAsync(Command(verb, checks: "1"));
        Assert.That(result.ExitCode, Is.Not.Zero, result.Output);
        return result.Output;
    }

    private string[] Command(string verb, string checks) =>
    [
        "env", "-u", "RunAnalyzers", "-u", "NuGetAudit", "CI=true", $"QUORUM_CHECKS={checks}",
        $"NUGET_HTTP_CACHE_PATH={_copy}/http", "dotnet", verb, $"{_copy}/{Project}",
    ];
}
