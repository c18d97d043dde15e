using System.Collections.Concurrent;
using Quorum.Managed.Interop.Tests.Recipes;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// Builds the programs of tests/recipes with the packages that their page names. They have no project in the
/// repository, so that no other build restores these packages. Disposal deletes the builds.
/// </summary>
internal sealed class RecipeBuilds : IDisposable
{
    private const string Hosting = "Microsoft.Extensions.Hosting";

    // The template's package, and the only other one that Quorum.Managed.Hosting brings. ASP.NET Core has both.
    private static readonly (string Name, string Version)[] WorkerPackages =
        [(Hosting, "11.0.1"), ("Microsoft.Extensions.Diagnostics.HealthChecks", "11.0.1")];

    private static readonly string Sources = Path.Combine(Repository.Root, "tests/recipes");

    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-recipes-").FullName;
    private readonly ConcurrentDictionary<string, Lazy<Task<string>>> _builds = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Returns the command that starts a program. Each program is built once.</summary>
    public Task<string[]> CommandOfAsync(string program) => CommandOfAsync(program, "", "");

    /// <summary>The same for a program in which a user has added a line, before the one that has a text.</summary>
    public async Task<string[]> CommandOfAsync(string program, string addedLine, string before)
    {
        List<string> source = [.. await File.ReadAllLinesAsync($"{Sources}/{program}.cs")];
        source.Insert(source.FindIndex(line => line.Contains(before, StringComparison.Ordinal)), addedLine);
        Lazy<Task<string>> build = _builds.GetOrAdd(program + addedLine, _ => new(() => BuildAsync(program, source)));
        return ["dotnet", await build.Value];
    }

    public void Dispose()
    {
        _turn.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ProjectOf(string program)
    {
        // A program that calls no work gets the page's own Work.cs, which is then compiled too.
        bool works = File.ReadAllText($"{Sources}/{program}.cs").Contains("Work.RunAsync", StringComparison.Ordinal);
        bool isWeb = program == "WhoLeads";
        // The scoped service stands for one that uses a database.
        IEnumerable<string> packages = (isWeb ? [] : WorkerPackages)
            .UnionBy(RecipePage.CommonPackages.Where(each => !isWeb || each.Name != Hosting), static each => each.Name)
            .Concat(RecipePage.PackagesOf(program == "ScopedServices" ? "DailyJob" : program))
            .Select(static package => $"""<PackageReference Include="{package.Name}" Version="{package.Version}" />""");
        return $"""
            <Project Sdk="Microsoft.NET.Sdk.{(isWeb ? "Web" : "Worker")}">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <RollForward>Major</RollForward>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="{Sources}/{(works ? "TestWork" : "Work")}.cs" />
                <Reference Include="{Path.GetDirectoryName(Recipe.Sample("Leader")[1])}/Quorum.Managed*.dll" />
                {string.Concat(packages)}
              </ItemGroup>
            </Project>
            """;
    }

    private async Task<string> BuildAsync(string program, List<string> source)
    {
        string project = Directory.CreateDirectory(Path.Combine(_folder, Path.GetRandomFileName())).FullName;
        await File.WriteAllLinesAsync(Path.Combine(project, "Program.cs"), source);
        await File.WriteAllTextAsync(Path.Combine(project, "Billing.csproj"), ProjectOf(program));
        // Several compilers at once would hold up the leaders of the tests that already run.
        await _turn.WaitAsync();
        try
        {
            await using NodeProcess build = NodeProcess.Start(
                ["dotnet", "build", project, "-c", "Release", "-nologo", "-m:1", "-o", $"{project}/out"]);
            CommandResult result = await build.WaitAsync(Wait.BuildBound);
            Assert.That(result.ExitCode, Is.Zero, result.ToString());
            Assert.That(result.Output, Does.Not.Contain("warning CS"));
            return $"{project}/out/Billing.dll";
        }
        finally
        {
            _turn.Release();
        }
    }
}
