using System.IO.Compression;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// Programs written for earlier commits go on to work: see tests/compatibility. A folder there has the name of a
/// commit, a program that was written for it, the reference assemblies of its libraries, and the samples as they were.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class CompatibilityTests
{
    private static readonly string Old = Path.Combine(Repository.Root, "tests/compatibility");
    private static readonly string Projects = Path.Combine(PackageFeed.Folder, "compatibility");

    private static readonly string Today = string.Concat(
        new[] { "AspNetCore", "Hosting", "OpenTelemetry", "Testing" }.Select(static name =>
            $"""<PackageReference Include="Quorum.Managed.{name}" Version="{Architecture.Tests.Build.Version}" />"""));

    // What the build of all projects has said.
    private string _output = "";

    private static IEnumerable<string> Commits =>
        Directory.GetDirectories(Old).Where(static path => Directory.Exists(Path.Combine(path, "api")))
            .Select(static path => Path.GetFileName(path)!);

    // A sample that did not change between two commits is built once.
    private static IEnumerable<string> Samples =>
        from sample in Directory.GetDirectories(Old, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        where Path.GetFileName(Path.GetDirectoryName(sample)) == "samples"
        group sample by string.Concat(Directory.GetFiles(sample).Order(StringComparer.Ordinal).Select(Upgraded))
        into same
        select Path.GetRelativePath(Old, same.First());

    // Each program twice: with the packages of this build, and with the libraries of its commit. Then the samples. One
    // build for all, because each start of the build takes seconds. It goes on after a project that fails.
    [OneTimeSetUp]
    public async Task Build()
    {
        await PackageFeed.PackAsync();
        List<string> projects = [];
        foreach (string commit in Commits)
        {
            projects.Add(await WriteProjectAsync(commit, "today", Today));
            projects.Add(await WriteProjectAsync(
                commit, "then", $"""<Reference Include="{Old}/{commit}/api/*.dll" Private="false" />"""));
        }

        foreach (string sample in Samples)
        {
            projects.Add(await CopySampleAsync(sample));
        }

        await PackageFeed.WriteSourcesAsync(Projects);
        string solution = Path.Combine(Projects, "Old.slnx");
        string list = string.Concat(projects.Select(static project => $"<Project Path=\"{project}\" />"));
        await File.WriteAllTextAsync(solution, $"<Solution>{list}</Solution>");
        _output = (await PackageFeed.EndAsync(PackageFeed.BuildOf(solution))).Output;
    }

    [TestCaseSource(nameof(Commits))]
    public async Task Program_compiles_with_these_packages_and_runs(string commit) =>
        Assert.That(
            await PackageFeed.RunAsync("dotnet", Path.Combine(Output(commit, "today"), $"today{commit}.dll")),
            Does.EndWith("all right\n"));

    [TestCaseSource(nameof(Commits))]
    public async Task Program_that_was_compiled_then_runs_with_these_libraries(string commit)
    {
        string folder = Output(commit, "today");
        string program = Path.Combine(folder, $"then{commit}.dll");
        File.Copy(Path.Combine(Output(commit, "then"), $"then{commit}.dll"), program);
        Assert.That(
            await PackageFeed.RunAsync(
                "dotnet", "exec",
                "--depsfile", Path.Combine(folder, $"today{commit}.deps.json"),
                "--runtimeconfig", Path.Combine(folder, $"today{commit}.runtimeconfig.json"),
                program),
            Does.EndWith("all right\n"));
    }

    [TestCaseSource(nameof(Samples))]
    public void Sample_that_was_copied_then_compiles_with_these_packages(string sample)
    {
        string project = ProjectOf(sample);
        string name = Path.GetFileNameWithoutExtension(project);
        string program = Path.Combine(Projects, sample, "bin/Release/net10.0", name + ".dll");
        IEnumerable<string> told =
            _output.Split('\n').Where(line => line.Contains(name, StringComparison.Ordinal));
        Assert.That(program, Does.Exist, string.Join('\n', told));
    }

    // A service was upgraded, and its tests were not. The old package asks for "0.2.1 or newer" of the others.
    [Test]
    [Category(Lane.Rare)]
    public async Task One_old_package_beside_new_ones_fails_the_build_with_its_name()
    {
        string folder = Path.Combine(Projects, "mixed");
        string packages = Directory.CreateDirectory(Path.Combine(folder, "old")).FullName;
        string path = Path.Combine(packages, "Quorum.Managed.Testing.0.2.1.nupkg");
        await using (ZipArchive old = await ZipFile.OpenAsync(path, ZipArchiveMode.Create))
        {
            await old.CreateEntryFromFileAsync(
                $"{Old}/44c8c3e/api/Quorum.Managed.Testing.dll", "lib/net10.0/Quorum.Managed.Testing.dll");
            await using Stream entry = await old.CreateEntry("Quorum.Managed.Testing.nuspec").OpenAsync();
            await using StreamWriter nuspec = new(entry);
            await nuspec.WriteAsync(
                """
                <package>
                  <metadata>
                    <id>Quorum.Managed.Testing</id>
                    <version>0.2.1</version>
                    <authors>The Quorum.Managed authors</authors>
                    <description>As it was.</description>
                    <dependencies>
                      <group targetFramework="net10.0"><dependency id="Quorum.Managed" version="0.2.1" /></group>
                    </dependencies>
                  </metadata>
                </package>
                """);
        }

        await File.WriteAllTextAsync(
            Path.Combine(folder, "nuget.config"),
            """
            <configuration>
              <packageSources><add key="old" value="old" /></packageSources>
              <packageSourceMapping>
                <packageSource key="old"><package pattern="Quorum.Managed.Testing" /></packageSource>
              </packageSourceMapping>
            </configuration>
            """);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Mixed.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Quorum.Managed.Hosting" Version="{Architecture.Tests.Build.Version}" />
                <PackageReference Include="Quorum.Managed.Testing" Version="0.2.1" />
              </ItemGroup>
            </Project>
            """);
        CommandResult result = await PackageFeed.EndAsync("dotnet", "build", folder, "-nologo");
        Assert.That(result.ExitCode, Is.Not.Zero, result.Output);
        Assert.That(result.Output, Does.Contain("Quorum.Managed.Testing 0.2.1 does not work with"));
    }

    // COMMIT/samples/NAME/NAME-COMMIT.csproj: the projects of a solution have different names.
    private static string ProjectOf(string sample) =>
        $"{sample}/{Path.GetFileName(sample)}-{sample.Split('/')[0]}.csproj";

    // As users do it: with another version in the project file. What one of them needs besides is an upgrade step.
    private static async Task<string> CopySampleAsync(string sample)
    {
        string copy = Directory.CreateDirectory(Path.Combine(Projects, sample)).FullName;
        foreach (string file in Directory.GetFiles(Path.Combine(Old, sample)))
        {
            await File.WriteAllTextAsync(
                file.EndsWith(".csproj", StringComparison.Ordinal)
                    ? Path.Combine(Projects, ProjectOf(sample))
                    : Path.Combine(copy, Path.GetFileName(file)),
                Upgraded(file));
        }

        if (sample == "44c8c3e/samples/Leader")
        {
            await File.WriteAllTextAsync(
                Path.Combine(copy, "Step.cs"),
                "global using Leadership = Quorum.Managed.Samples.Leader.Leadership;");
        }

        return ProjectOf(sample);
    }

    private static string Upgraded(string file) => Regex.Replace(
        File.ReadAllText(file),
        """(?<=Include="Quorum\.Managed[^"]*" Version=")[^"]+""",
        Architecture.Tests.Build.Version);

    private static string Output(string commit, string kind) =>
        Path.Combine(Projects, kind + commit, "bin/Release/net10.0");

    private static async Task<string> WriteProjectAsync(string commit, string kind, string references)
    {
        string name = kind + commit;
        Directory.CreateDirectory(Path.Combine(Projects, name));
        await File.WriteAllTextAsync(
            Path.Combine(Projects, name, "Program.cs"),
            PackageFeed.WithOwnElections(await File.ReadAllTextAsync($"{Old}/{commit}/Program.cs")));
        await File.WriteAllTextAsync(
            Path.Combine(Projects, name, name + ".csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <DefineConstants>{(kind == "then" ? "BINARY" : "")}</DefineConstants>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <PackageReference Include="OpenTelemetry.Extensions.Hosting" Version="1.21.0" />
                {references}
              </ItemGroup>
            </Project>
            """);
        return $"{name}/{name}.csproj";
    }
}
