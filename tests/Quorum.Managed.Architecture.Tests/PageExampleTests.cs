using System.Text.RegularExpressions;
using System.Xml.Linq;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The whole programs and tests of the pages run in new projects that have only what the page names. SnippetTests
/// cannot notice a missing package or class, because its project has all of them. The first service, the recipes, the
/// codec and the transport have such tests of their own.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
[Category(Lane.Rare)]
public sealed partial class PageExampleTests
{
    private const string TestingGuide = "docs/testing.md";

    [TestCase("README.md", "samples/Quickstart/", "QuorumChanged { Quorate = True")]
    [TestCase("README.md", "ReadmeLeader.cs", "writing with fencing token")]
    [TestCase("docs/connection.md", "samples/Callbacks/", "quorate True")]
    [TestCase("docs/monitor.md", "samples/Monitor/", "step 1:")]
    [TestCase("docs/leader.md", "samples/Leader/", "A step with token")]
    [TestCase("docs/services.md", "ClusterPages.cs", "link 0 to node 2 is connected")]
    public async Task Program_runs_with_what_its_page_names(string page, string source, string expected)
    {
        // A page that names no package relies on the one that the README installs.
        string project = await CreateProjectAsync("console", PackagesOf(page).DefaultIfEmpty("Quorum.Managed"));
        await File.WriteAllTextAsync(
            Path.Combine(project, "Program.cs"), PackageFeed.WithOwnElections(string.Concat(BlocksOf(page, source))));
        await PackageFeed.BuildAsync(project);

        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        await using NodeProcess program = NodeProcess.Start(
            Urgent.Command("dotnet", Path.Combine(project, "out/Example.dll")),
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await program.ReadUntilAsync(line => line.Contains(expected, StringComparison.Ordinal), Wait.Bound);
    }

    [Test]
    public async Task Election_without_a_host_says_that_corosync_refuses_its_user()
    {
        const int permissionDenied = 13;
        string project = await CreateProjectAsync("console", ["Quorum.Managed"]);
        string example = BlocksOf("docs/leader.md", "LeaderWithoutHost.cs").Single();
        await File.WriteAllTextAsync(
            Path.Combine(project, "Program.cs"),
            $$"""
            using System.Runtime.InteropServices;
            using Quorum.Managed;
            {{PackageFeed.WithOwnElections(example)}}
            static Task work(Leadership term, CancellationToken lost) => Task.Delay(Timeout.Infinite, lost);
            """);
        await PackageFeed.BuildAsync(project);

        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using IDisposable refusal = simulator.Inject(SimulatorFault.Refuse(permissionDenied));
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", Path.Combine(project, "out/Example.dll")],
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await Wait.UntilAsync(
            () => program.HasExited || program.Error.Contains("refused", StringComparison.Ordinal), "the refusal");
        Assert.That(program.HasExited, Is.False, program.Error);
    }

    [Test]
    public async Task Tests_of_the_guide_pass_with_what_the_guide_names()
    {
        string text = PackageFeed.Read(TestingGuide);
        string project = await CreateProjectAsync("nunit", PackagesOf(TestingGuide));
        foreach (string link in LinkedSource().Matches(text).Select(static match => match.Value))
        {
            File.Copy(Path.Combine(Repository.Root, "docs", link), Path.Combine(project, Path.GetFileName(link)));
        }

        string[] blocks = [.. BlocksOf(TestingGuide).Select(static block => UsingDirective().Replace(block, ""))];
        string[] classes = [.. blocks.Where(static block => block.Contains(" class ", StringComparison.Ordinal))];
        string[] tests =
            [.. blocks.Except(classes).Select(static (body, i) => $"[Test] public async Task Test{i}() {{\n{body}}}")];
        IEnumerable<string> usings = UsingDirective().Matches(text).Select(static match => match.Value).Distinct();
        await AssertPassAsync(project, [.. usings, "public class Tests {", .. tests, "}", .. classes], tests.Length);
    }

    [Test]
    public async Task Tests_of_the_package_readme_pass_with_the_service_that_it_links_to()
    {
        string project = await CreateProjectAsync("nunit", ["Quorum.Managed.Testing"]);
        string[] files = [.. BlocksOf("src/Quorum.Managed.Testing/README.md")];
        await File.WriteAllTextAsync(Path.Combine(project, "PartitionTests.cs"), files[1]);
        await AssertPassAsync(project, [files[0], .. BlocksOf(TestingGuide, "#Service")], files.Length);
    }

    private static async Task AssertPassAsync(string project, string[] code, int count)
    {
        await File.WriteAllLinesAsync(Path.Combine(project, "UnitTest1.cs"), code);
        string output = await PackageFeed.RunAsync("dotnet", "test", project, "-nologo");
        Assert.That(output, Does.Match($"Passed: +{count},"));
    }

    private static async Task<string> CreateProjectAsync(string template, IEnumerable<string> packages)
    {
        await PackageFeed.PackAsync();
        string project = Path.Combine(PackageFeed.Folder, $"page-{TestContext.CurrentContext.Test.ID}", "Example");
        await PackageFeed.RunAsync("dotnet", "new", template, "-o", project, "--no-restore");
        await PackageFeed.WriteSourcesAsync(project);
        foreach (string package in packages)
        {
            await PackageFeed.RunAsync(
                "dotnet", "add", project, "package", package, "--version", VersionOf(package), "--no-restore");
        }

        return project;
    }

    private static string VersionOf(string package) => PackageFeed.Ids.Contains(package)
        ? Build.Version
        : (string)XDocument.Parse(PackageFeed.Read("Directory.Packages.props")).Descendants("PackageVersion")
            .Single(each => (string?)each.Attribute("Include") == package).Attribute("Version")!;

    private static IEnumerable<string> PackagesOf(string page) =>
        NamedPackages().Matches(PackageFeed.Read(page)).SelectMany(static match => match.Groups["id"].Captures)
            .Select(static id => id.Value).Distinct();

    private static IEnumerable<string> BlocksOf(string page, string source = "") =>
        Block().Matches(PackageFeed.Read(page))
            .Where(block => block.Groups["source"].Value.Contains(source, StringComparison.Ordinal))
            .Select(static block => block.Groups["code"].Value);

    // "dotnet add package A.B", "the package A.B" and "the packages A.B and C.D"
    [GeneratedRegex(@"\bpackages? (?<id>\w+(\.\w+)+)( and (?<id>\w+(\.\w+)+))?")]
    private static partial Regex NamedPackages();

    [GeneratedRegex(@"<!-- (?<source>\S+) -->\n```csharp\n(?<code>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\busing [\w.]+;")]
    private static partial Regex UsingDirective();

    [GeneratedRegex(@"(?<=\]\()[^)]+\.cs(?=\))")]
    private static partial Regex LinkedSource();
}
