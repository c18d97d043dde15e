using System.Text.RegularExpressions;
using System.Xml.Linq;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// What users have made with the previous release works with this one. That release is built from the git history: see
/// tests/compatibility/README.md.
/// </summary>
[Category(Lane.Rare)]
[Category(Lane.Former)]
public sealed partial class FormerReleaseTests
{
    private const string Host = "host";

    private static readonly string CompiledThen = Path.Combine(PackageFeed.Folder, "former-programs");
    private static readonly string CompiledToday = Path.Combine(PackageFeed.Folder, "former-host");

    private string _checkout = "";
    private string _version = "";

    [OneTimeSetUp]
    public async Task BuildReleaseAndPrograms()
    {
        _checkout = (await RunInRepositoryAsync($"{Repository.Root}/tests/compatibility/former.py")).Trim();
        _version = XDocument.Load($"{_checkout}/Directory.Build.props").Descendants("QuorumVersion").Single().Value;
        await PackageFeed.PackAsync();
        await EarlierPrograms.BuildAsync(CompiledThen, $"{_checkout}/artifacts/packages", _version);

        // An empty program, whose folder gets today's libraries and all that they depend on.
        await EarlierPrograms.WriteProjectAsync(CompiledToday, Host, "return;", Build.Version);
        await EarlierPrograms.BuildProjectsAsync(CompiledToday, PackageFeed.Packages);
    }

    // Older releases are covered only because each release was compared with the one before it.
    [Test]
    public void Comparison_skips_no_release() =>
        Assert.That(
            _version,
            Is.EqualTo(File.ReadLines($"{Repository.Root}/deploy/released.txt")
                .Select(static line => line.Split(' ')[0])
                .Last(static version => version != Build.Version && !version.Contains('-', StringComparison.Ordinal))),
            "set FORMER in tests/harness.py to the commit of the previous release");

    [Test]
    public Task Libraries_have_every_public_type_and_member_that_they_had() => RunInRepositoryAsync(
        "dotnet", "msbuild", $"{Repository.Root}/tests/compatibility/api.proj", "-nologo",
        $"-p:Former={_checkout}", $"-p:Built={Build.Configuration}");

    [TestCaseSource(typeof(EarlierPrograms), nameof(EarlierPrograms.Versions))]
    public async Task Program_that_was_compiled_then_runs_with_these_libraries(string version)
    {
        string host = EarlierPrograms.AssemblyOf(CompiledToday, Host);
        string compiled = EarlierPrograms.AssemblyOf(CompiledThen, version);
        string program = Path.Combine(Path.GetDirectoryName(host)!, Path.GetFileName(compiled));
        File.Copy(compiled, program);
        Assert.That(
            await PackageFeed.RunAsync(
                "dotnet", "exec",
                "--depsfile", Path.ChangeExtension(host, "deps.json"),
                "--runtimeconfig", Path.ChangeExtension(host, "runtimeconfig.json"),
                program),
            Does.EndWith(EarlierPrograms.Success));
    }

    // Users upgrade a copied sample by changing the version in its project file.
    [Test]
    public async Task Samples_that_were_copied_then_compile_with_these_packages()
    {
        string copies = Path.Combine(PackageFeed.Folder, "former-samples");
        string[] projects = Directory.GetFiles($"{_checkout}/samples", "*.csproj", SearchOption.AllDirectories);
        Assert.That(projects, Is.Not.Empty);
        foreach (FileInfo project in projects.Select(static path => new FileInfo(path)))
        {
            string copy = Directory.CreateDirectory(Path.Combine(copies, project.Directory!.Name)).FullName;
            foreach (FileInfo file in project.Directory.GetFiles())
            {
                file.CopyTo(Path.Combine(copy, file.Name));
            }

            string text = await File.ReadAllTextAsync(project.FullName);
            string upgraded = OurVersion().Replace(text, Build.Version);
            Assert.That(upgraded, Is.Not.EqualTo(text), $"the version of our packages in {project.Name}");
            await File.WriteAllTextAsync(Path.Combine(copy, project.Name), upgraded);
        }

        await EarlierPrograms.BuildProjectsAsync(copies, PackageFeed.Packages);
    }

    // PackageFeed.RunAsync would restore into a cache that ends with these tests, but this build is kept.
    private static async Task<string> RunInRepositoryAsync(params string[] command)
    {
        await using NodeProcess process =
            NodeProcess.Start(command, [new("MSBUILDDISABLENODEREUSE", "1")], keepOutput: true);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        return result.Output;
    }

    [GeneratedRegex("""(?<=Include="Quorum\.Managed[^"]*" Version=")[^"]+""")]
    private static partial Regex OurVersion();
}
