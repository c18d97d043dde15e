using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The C# that the manual of 0.11.1 shows compiles with the packages of this build. It comes from the git history, so
/// no later change can adapt it. See tests/compatibility/README.md.
/// </summary>
[Category(Lane.Rare)]
[Category(Lane.Former)]
public sealed partial class PromisedProgramTests
{
    // The commit of 0.11.1. It does not move with later releases.
    private const string Promised = "edd190ab";

    private const string Pages = "tests/Quorum.Managed.Hosting.Tests/Pages";

    private static readonly string Folder = Path.Combine(PackageFeed.Folder, "promised");
    private static readonly string Checkout = Path.Combine(Folder, "checkout");

    // What "dotnet new worker" names, and the package that the pages add to it.
    private static readonly string WorkerPackages = PackageFeed.Reference("Microsoft.Extensions.Hosting", "11.0.0")
        + PackageFeed.Reference("Quorum.Managed.Hosting");

    // Without the repository's own build files, which would replace the packages with the sources of 0.11.1.
    [OneTimeSetUp]
    public async Task CheckOutAndPack()
    {
        await PackageFeed.PackAsync();
        Directory.CreateDirectory(Checkout);
        await PackageFeed.WriteSourcesAsync(Folder);
        await PackageFeed.RunAsync(
            "bash", "-o", "pipefail", "-c",
            """git -C "$0" archive "$1" | tar -x -C "$2" --exclude='Directory.*' --exclude=.editorconfig""",
            Repository.Root, Promised, Checkout);
    }

    // Users upgrade a copied sample by changing the version in its project file.
    [Test]
    public async Task Samples_compile()
    {
        string[] projects = Directory.GetFiles($"{Checkout}/samples", "*.csproj", SearchOption.AllDirectories);
        foreach (string project in projects)
        {
            string text = await File.ReadAllTextAsync(project);
            Assert.That(text, Does.Match(OurVersion()), $"the version of our packages in {project}");
            await File.WriteAllTextAsync(project, OurVersion().Replace(text, Build.Version));
        }

        await BuildAsync("Samples", projects, count: 10);
    }

    // Each block of a page names its file in a comment. The other tests take the files of samples and tests/recipes.
    [Test]
    public async Task Code_of_the_pages_compiles()
    {
        const string Strict = $"{Pages}/StrictWorker.cs";
        string[] shown =
        [
            .. Directory.GetFiles(Checkout, "*.md", SearchOption.AllDirectories)
                .SelectMany(static page => ShownFile().Matches(File.ReadAllText(page)))
                .Select(static comment => comment.Groups["file"].Value)
                .Where(static file => file.StartsWith(Pages, StringComparison.Ordinal) && file != Strict).Distinct(),
        ];
        Assert.That(shown, Has.Length.EqualTo(17));
        string items = WorkerPackages
            + PackageFeed.Reference("Quorum.Managed.AspNetCore")
            + PackageFeed.Reference("Quorum.Managed.OpenTelemetry")
            + PackageFeed.Reference("Quorum.Managed.Testing")
            + PackageFeed.Reference("OpenTelemetry.Extensions.Hosting", "1.22.0")
            + PackageFeed.Reference("NUnit", "5.1.0")
            + """<Using Include="NUnit.Framework" />""";
        string[] projects =
        [
            WriteProject("Pages", "Microsoft.NET.Sdk.Web", "Library", items, [.. shown, "tests/shared/Lane.cs"]),
            // Its class takes the place of another one.
            WriteProject("Strict", "Microsoft.NET.Sdk.Worker", "Library", WorkerPackages, Strict),
        ];
        await BuildAsync("Pages", projects, count: 2);
    }

    // These two pages have whole programs, which stand in no other file.
    [Test]
    public async Task Programs_of_the_codec_and_the_transport_compile()
    {
        List<string> projects = [];
        foreach (string package in (string[])["Quorum.Managed.Protocol", "Quorum.Managed.Ipc"])
        {
            foreach (string block in Read($"src/{package}/README.md").Split("```csharp\n")[1..])
            {
                string name = $"Readme{projects.Count}";
                await File.WriteAllTextAsync($"{Checkout}/{name}.cs", block.Split("```")[0]);
                projects.Add(
                    WriteProject(name, "Microsoft.NET.Sdk", "Exe", PackageFeed.Reference(package), $"{name}.cs"));
            }
        }

        await BuildAsync("Readmes", projects, count: 3);
    }

    [Test]
    public async Task Recipes_compile_with_the_packages_that_their_page_names()
    {
        const string Work = "tests/recipes/Work.cs";
        List<string> projects = [];
        foreach (string section in Read("docs/recipes.md").Split("\n#"))
        {
            string file = ShownFile().Match(section).Groups["file"].Value;
            if (!file.StartsWith("tests/recipes/", StringComparison.Ordinal) || file == Work)
            {
                continue;
            }

            bool isWeb = section.Contains("`dotnet new web`", StringComparison.Ordinal);
            IEnumerable<string> added = AddedPackage().Matches(section)
                .Select(static line => PackageFeed.Reference(line.Groups["id"].Value, line.Groups["version"].Value));
            projects.Add(WriteProject(
                $"Recipe{Path.GetFileNameWithoutExtension(file)}",
                isWeb ? "Microsoft.NET.Sdk.Web" : "Microsoft.NET.Sdk.Worker",
                "Exe",
                (isWeb ? PackageFeed.Reference("Quorum.Managed.Hosting") : WorkerPackages) + string.Concat(added),
                file,
                Work));
        }

        await BuildAsync("Recipes", projects, count: 8);
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Checkout, file));

    private static string WriteProject(string name, string sdk, string output, string items, params string[] sources)
    {
        string project = Path.Combine(Directory.CreateDirectory(Path.Combine(Folder, name)).FullName, $"{name}.csproj");
        File.WriteAllText(
            project,
            $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>{output}</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="{string.Join(';', sources.Select(static source => $"../checkout/{source}"))}" />
                {items}
              </ItemGroup>
            </Project>
            """);
        return project;
    }

    // The count shows that no program was overlooked.
    private static async Task BuildAsync(string name, IReadOnlyList<string> projects, int count)
    {
        Assert.That(projects, Has.Exactly(count).Items);
        string solution = Path.Combine(Folder, $"{name}.slnx");
        IEnumerable<string> entries =
            projects.Select(static project => $"<Project Path=\"{Path.GetRelativePath(Folder, project)}\" />");
        await File.WriteAllTextAsync(solution, $"<Solution>{string.Concat(entries)}</Solution>");
        await PackageFeed.RunAsync(PackageFeed.BuildOf(solution));
    }

    [GeneratedRegex("""(?<=Include="Quorum\.Managed[^"]*" Version=")[^"]+""")]
    private static partial Regex OurVersion();

    [GeneratedRegex(@"<!-- (?<file>\S+\.cs)\b")]
    private static partial Regex ShownFile();

    [GeneratedRegex(@"dotnet add package (?<id>\S+) --version (?<version>\S+)")]
    private static partial Regex AddedPackage();
}
