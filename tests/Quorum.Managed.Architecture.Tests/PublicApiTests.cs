using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>What the libraries offered at earlier commits: see tests/compatibility.</summary>
[Category(Lane.Slow)]
public sealed class PublicApiTests
{
    [Test]
    public async Task Libraries_have_every_public_type_and_member_that_they_had()
    {
        string project = Path.Combine(Repository.Root, "tests/compatibility/api.proj");
        await using NodeProcess comparison = NodeProcess.Start(
            ["dotnet", "msbuild", project, "-nologo", $"-p:Built={Build.Configuration}"],
            [new("MSBUILDDISABLENODEREUSE", "1")],
            keepOutput: true);
        CommandResult result = await comparison.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, result.Output);
    }
}
