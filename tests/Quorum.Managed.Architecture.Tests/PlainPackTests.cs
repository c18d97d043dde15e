using System.IO.Compression;
using System.Xml.Linq;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The packages from the commands that install.md gives for Windows and macOS, and what a user's tools make of them.
/// The commands run in a copy of the sources, because they would replace the assemblies that other tests use.
/// </summary>
[Parallelizable]
[Category(Lane.Rare)]
public sealed class PlainPackTests
{
    private const string UserTests =
        """
        using NUnit.Framework;
        using Quorum.Managed;
        using Quorum.Managed.Testing;

        public class UserTests
        {
            [Test]
            public void Fake()
            {
                using FakeQuorumMonitor monitor = new();
                monitor.SetQuorate([1, 2, 3]);
                Assert.That(monitor.Current.IsQuorate);
            }

            [Test]
            public void Trace() => Assert.That(
                Assert.Catch(() => QuorumEndpoint.Parse("no endpoint")).StackTrace,
                Does.Match(@" in /_/src/Quorum\.Managed/.*\.cs:line \d+"));
        }
        """;

    private static readonly string Root = Path.Combine(PackageFeed.Folder, "plain");
    private static readonly string Clone = Path.Combine(Root, "the clone");
    private static readonly string Service = Path.Combine(Root, "my service");
    private static readonly string Feed = Path.Combine(Service, "quorum-packages");

    /// <summary>The two commands of the page.</summary>
    internal static string Commands =>
        PackageFeed.Read("docs/install.md").Split("### On Windows and macOS")[1].Split("```")[1].Split('\n', 2)[1];

    [OneTimeSetUp]
    public async Task RunTheCommands()
    {
        Directory.CreateDirectory(Clone);
        Directory.CreateDirectory(Service);
        await PackageFeed.RunAsync(
            "env", "-C", Repository.Root, "-u", "CI", "-u", "QUORUM_CHECKS", "bash", "-ec",
            $"""
            tar -c --exclude bin --exclude obj *.sln *.props global.json LICENSE assets deploy src | tar -xC "$0"
            cd "$0"
            {Commands}
            """,
            Clone);
    }

    [Test]
    public void Feed_has_a_package_for_each_library_and_none_of_symbols() => Assert.That(
        Directory.GetFiles(Feed, "*nupkg").Select(Path.GetFileName),
        Is.EquivalentTo(
            PackageFeed.Ids.Except(["Quorum.Managed.Cli", "Quorum.Managed.Gateway"])
                .Select(static id => $"{id}.{Build.Version}.nupkg")));

    // So the other tests of this class hold for the script's packages too.
    [Test]
    public async Task Package_has_the_same_files_as_that_of_the_script()
    {
        const string Id = "Quorum.Managed";
        string folder = Path.Combine(Root, "by-script");
        await PackageFeed.RunAsync("env", "-u", "CI", "-u", "QUORUM_CHECKS", $"{Clone}/deploy/pack.sh", folder, Id);
        Assert.That(FilesOf(Feed), Is.EquivalentTo(FilesOf(folder)).And.Some.Contains("analyzers/"));

        // NuGet gives the file of these properties a random name.
        static IEnumerable<string> FilesOf(string feed) => FilesIn(Path.Combine(feed, $"{Id}.{Build.Version}.nupkg"))
            .Where(static file => Path.GetExtension(file) is not (".psmdcp" or ".rels"));
    }

    [Test]
    public async Task Coverage_of_a_user_has_none_of_our_code_and_a_stack_trace_has_our_lines()
    {
        await WriteTestsAsync(Service, PackageFeed.Reference("Quorum.Managed.Testing"));
        Assert.That(await MeasureAsync(Service, "UserTests"), Is.EqualTo(["User"]));
    }

    // After the packing, so its assemblies must not count as up to date.
    [Test]
    public async Task Coverage_of_a_build_from_the_sources_has_our_code()
    {
        string folder = Directory.CreateDirectory(Path.Combine(Root, "contributor")).FullName;
        string project = $"{Clone}/src/Quorum.Managed.Testing/Quorum.Managed.Testing.csproj";
        await WriteTestsAsync(folder, $"""<ProjectReference Include="{project}" />""");
        Assert.That(await MeasureAsync(folder, "Fake"), Does.Contain("Quorum.Managed"));
    }

    [TestCase("Quorum.Managed.Protocol", "--include-symbols", 1)]
    [TestCase("Libraries.slnf", "--include-symbols", 7)]
    [TestCase("Libraries.slnf", "--include-source", 7)]
    [TestCase("Packages.slnf", "--include-symbols", 9)]
    public async Task Pack_that_asks_for_symbols_makes_packages_of_symbols(string source, string option, int count)
    {
        string folder = Path.Combine(Root, source + option);
        await PackageFeed.RunAsync(
            "env", "-u", "CI", "-u", "QUORUM_CHECKS", "dotnet", "pack", $"{Clone}/src/{source}", option, "-o", folder);
        string[] packages = Directory.GetFiles(folder, "*.snupkg");
        Assert.That(packages, Has.Length.EqualTo(count));
        Assert.That(packages.Select(FilesIn), Has.All.Some.EndsWith(".pdb"));
    }

    // As the CI of a user does whose solution has our projects from a submodule. Some of them have no package.
    [TestCase("plain", "")]
    [TestCase("symbols", "--include-symbols")]
    public async Task Solution_of_a_user_that_has_all_our_projects_can_be_packed(string name, string option)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Root, "solution-" + name)).FullName;
        await PackageFeed.RunAsync(
            "env", "-C", folder, "-u", "CI", "-u", "QUORUM_CHECKS", "bash", "-ec",
            $"""
            dotnet new sln -n Mine
            dotnet sln add "$0"/src/*/*.csproj
            dotnet pack -o . {option}
            """,
            Clone);
        Assert.That(
            Directory.GetFiles(folder, "*.nupkg").Select(Path.GetFileName),
            Is.EquivalentTo(PackageFeed.Ids.Select(static id => $"{id}.{Build.Version}.nupkg")));
        Assert.That(
            FilesIn(Path.Combine(folder, $"Quorum.Managed.{Build.Version}.nupkg")),
            Does.Contain("README.md").And.Some.StartsWith("analyzers/"));
    }

    private static string[] FilesIn(string package)
    {
        using ZipArchive archive = ZipFile.OpenRead(package);
        return [.. archive.Entries.Select(static entry => entry.FullName)];
    }

    private static async Task WriteTestsAsync(string folder, string reference)
    {
        IEnumerable<string> runner = XDocument.Parse(PackageFeed.Read("Directory.Packages.props"))
            .Descendants("PackageVersion")
            .Select(static each => (Id: each.Attribute("Include")!.Value, Version: each.Attribute("Version")!.Value))
            .Where(static each => each.Id is "Microsoft.NET.Test.Sdk" or "NUnit" or "NUnit3TestAdapter")
            .Select(static each => PackageFeed.Reference(each.Id, each.Version));
        await File.WriteAllTextAsync(Path.Combine(folder, "UserTests.cs"), UserTests);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "User.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>{reference}{string.Concat(runner)}</ItemGroup>
            </Project>
            """);
    }

    // Returns the assemblies that Microsoft's collector reports. The cache of the other tests has other packages of
    // this version.
    private static async Task<string[]> MeasureAsync(string folder, string tests)
    {
        await PackageFeed.RunAsync(
            "env", "-u", "CI", "-u", "QUORUM_CHECKS", $"NUGET_PACKAGES={Root}/cache",
            "dotnet", "test", folder, "-c", "Release", "--filter", tests,
            "--collect", "Code Coverage;Format=cobertura");
        string report = Directory.GetFiles(folder, "*.cobertura.xml", SearchOption.AllDirectories)[0];
        return [.. XDocument.Load(report).Descendants("package").Select(static each => each.Attribute("name")!.Value)];
    }
}
