using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The packages as users get them. They are packed from this build and restored from a folder into a fresh project,
/// which runs.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PackageTests
{
    private const string Consumer =
        """
        using Quorum.Managed;
        using Quorum.Managed.Hosting;
        using Quorum.Managed.Testing;
        using Microsoft.Extensions.DependencyInjection;

        await using QuorumSimulator? simulator = args is ["simulator"] ? QuorumSimulator.Start() : null;
        ServiceCollection services = new();
        services.AddLogging();
        services.AddQuorumMonitor(settings => settings.Endpoint = simulator?.Endpoint ?? "automatic");
        await using ServiceProvider provider = services.BuildServiceProvider();
        QuorumMonitor monitor = provider.GetRequiredService<QuorumMonitor>();
        monitor.Start();
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(1));
        Console.WriteLine(await monitor.WaitForQuorumAsync(limit.Token));
        """;

    // The kind of custom debug information that holds a source file. Portable PDB specification.
    private static readonly Guid EmbeddedSource = new("0E8A571B-6926-466E-B4AD-8AB04611F5FE");

    private static IEnumerable<string> Ids => PackageFeed.Ids;

    [OneTimeSetUp]
    public Task Pack() => PackageFeed.PackAsync();

    [TestCaseSource(nameof(Ids))]
    public void Package_has_readme_license_icon_documentation_symbols_and_repository(string id)
    {
        string path = Path.Combine(PackageFeed.Packages, $"{id}.{Build.Version}.nupkg");
        using ZipArchive package = ZipFile.OpenRead(path);
        string[] names = [.. package.Entries.Select(entry => entry.FullName)];
        string assembly = id switch
        {
            "Quorum.Managed.Cli" => "quorum",
            "Quorum.Managed.Gateway" => "quorum-gateway",
            _ => id,
        };
        Assert.That(names, Does.Contain("README.md").And.Contain("LICENSE").And.Contain("icon.png"));
        Assert.That(names, Has.Some.EndsWith($"/{assembly}.dll"));
        if (id == "Quorum.Managed")
        {
            Assert.That(names, Does.Contain("analyzers/dotnet/cs/Quorum.Managed.Analyzers.dll"));
            Assert.That(names, Does.Contain("analyzers/dotnet/cs/Quorum.Managed.CodeFixes.dll"));
        }

        // Only the tools contain assemblies of other projects.
        Assert.That(names.Contains("THIRD-PARTY-NOTICES.txt"), Is.EqualTo(assembly != id));
        if (assembly == id)
        {
            Assert.That(names, Has.Some.EndsWith($"/{assembly}.xml"));
        }

        using Stream nuspec = package.GetEntry(id + ".nuspec")!.Open();
        XElement metadata = XDocument.Load(nuspec).Root!.Elements().Single();
        XElement Field(string name) => metadata.Elements().Single(element => element.Name.LocalName == name);
        Assert.That(Field("license").Value, Is.EqualTo("MIT"));
        Assert.That(Field("readme").Value, Is.EqualTo("README.md"));
        Assert.That(Field("repository").Attribute("type")!.Value, Is.EqualTo("git"));
        // Until the project has an address, nothing leads to one. ReleaseTests have a package with an address.
        Assert.That((string?)Field("repository").Attribute("url"), Is.EqualTo(Build.RepositoryUrl));
        Assert.That(
            metadata.Elements().Any(static element => element.Name.LocalName is "projectUrl" or "releaseNotes"),
            Is.EqualTo(Build.RepositoryUrl is not null));
        using StreamReader readme = new(package.GetEntry("README.md")!.Open());
        string text = readme.ReadToEnd();
        Assert.That(text, Does.StartWith("# ").And.Contain(id), "the package's own README");
        // Relative links are dead on nuget.org.
        Assert.That(text, Does.Not.Match(@"\]\((?!https://|#)"));

        // The packages of a release use each other's internals, so NuGet must not combine releases.
        string[] own =
        [
            .. metadata.Descendants().Where(static each => each.Name.LocalName == "dependency")
                .Where(static each => each.Attribute("id")!.Value.StartsWith("Quorum.", StringComparison.Ordinal))
                .Select(static each => each.Attribute("version")!.Value),
        ];
        Assert.That(own, Is.All.EqualTo($"[{Build.Version}]"));
        bool isAlone = id == "Quorum.Managed.Protocol" || assembly != id;
        Assert.That(own, isAlone ? Is.Empty : Is.Not.Empty);

        using ZipArchive symbols = ZipFile.OpenRead(Path.ChangeExtension(path, "snupkg"));
        Assert.That(symbols.Entries.Select(entry => entry.Name), Does.Contain(assembly + ".pdb"));
    }

    [Test]
    public async Task Packages_restore_into_a_fresh_project_that_runs_against_the_simulator_and_a_real_daemon()
    {
        string project = await WriteProjectAsync("consumer", Consumer, warningsAreErrors: true);
        await PackageFeed.BuildAsync(project);
        string program = Path.Combine(project, "out/consumer.dll");
        Assert.That(await PackageFeed.RunAsync("dotnet", program, "simulator"), Does.StartWith("quorate, ring"));

        if (Corosync.IsAvailable)
        {
            await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
            CommandResult real = await cluster.Node(1).RunAsync("dotnet", program);
            Assert.That(real.Output, Does.StartWith("quorate, ring"), real.Error);
        }
    }

    [Test]
    public async Task Analyzer_comes_with_the_package_and_reports_mistakes()
    {
        string project = await WriteProjectAsync(
            "mistake",
            "Quorum.Managed.QuorumConnection connection = Quorum.Managed.QuorumConnection.Connect(); "
                + "Console.WriteLine(connection.GetQuorate());",
            warningsAreErrors: false);
        string output = await PackageFeed.BuildAsync(project);
        Assert.That(output, Does.Contain("warning QM0002"));
    }

    [Test]
    [Category(Lane.Rare)]
    public async Task Script_sample_takes_the_published_library_and_answers_by_its_exit_code()
    {
        string folder = Path.Combine(PackageFeed.Folder, "script");
        await PackageFeed.RunAsync(
            "dotnet", "publish", Path.Combine(Repository.Root, "src/Quorum.Managed"), "-c", Build.Configuration,
            "--no-build", "-o", Path.Combine(folder, "bin"));
        string script = Path.Combine(folder, "quorum.fsx");
        File.Copy(Path.Combine(Repository.Root, "samples/Script/quorum.fsx"), script);
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        string[] command = Urgent.Command("dotnet", "fsi", script, simulator.Endpoint);
        string output = await PackageFeed.RunAsync(command);
        Assert.That(output, Does.Contain("quorate"));
        simulator.Cluster.Partition([1], [2, 3]);
        CommandResult inquorate = await PackageFeed.EndAsync(command);
        Assert.That((inquorate.ExitCode, inquorate.Output.Trim()), Is.EqualTo((1, "not quorate")), inquorate.Error);
    }

    // A debugger looks for symbols in the assembly and beside it, and NuGet puts none there.
    [Test]
    [Category(Lane.Rare)]
    public async Task Library_from_the_script_has_its_symbols_and_sources_in_the_assembly()
    {
        const string Id = "Quorum.Managed.Protocol";
        string folder = Path.Combine(PackageFeed.Folder, "by-script");
        await using NodeProcess pack = NodeProcess.Start(
            ["bash", Path.Combine(Repository.Root, "deploy/pack.sh"), folder, Id],
            [new("MSBUILDDISABLENODEREUSE", "1"), new("RunAnalyzers", "false")]);
        CommandResult result = await pack.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        await ZipFile.ExtractToDirectoryAsync(Directory.GetFiles(folder).Single(), folder);
        using PEReader assembly = new(File.OpenRead(Path.Combine(folder, $"lib/net11.0/{Id}.dll")));
        using MetadataReaderProvider symbols = assembly.ReadEmbeddedPortablePdbDebugDirectoryData(
            assembly.ReadDebugDirectory().Single(
                static entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb));
        MetadataReader reader = symbols.GetMetadataReader();
        int sources = reader.CustomDebugInformation.Select(reader.GetCustomDebugInformation)
            .Count(each => reader.GetGuid(each.Kind) == EmbeddedSource);
        Assert.That(sources, Is.GreaterThan(10).And.EqualTo(reader.Documents.Count));
    }

    // The highest version of all sources wins otherwise, and anybody can publish one.
    [Test]
    [Category(Lane.Rare)]
    public async Task Package_of_the_same_name_in_another_source_is_not_taken()
    {
        string project = Directory.CreateDirectory(Path.Combine(PackageFeed.Folder, "Wary")).FullName;
        await PackageFeed.WriteSourcesAsync(project);
        string stranger = Directory.CreateDirectory(Path.Combine(project, "stranger")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(project, "Wary.csproj"),
            """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageReference Include="Quorum.Managed" Version="*" /></ItemGroup>
            </Project>
            """);
        await PackageFeed.RunAsync(
            "dotnet", "pack", Path.Combine(Repository.Root, "src/Quorum.Managed"), "-c", Build.Configuration,
            "--no-build", "-nologo", "-v", "quiet", "-p:PackageVersion=9.9.9", "-o", stranger);
        string config = Path.Combine(project, "nuget.config");
        await PackageFeed.RunAsync(
            "dotnet", "nuget", "add", "source", stranger, "--name", "stranger", "--configfile", config);
        string mapped = await File.ReadAllTextAsync(config);
        const string Others = "<packageSource key=\"nuget.org\">";
        Assert.That(mapped, Does.Contain(Others));
        await File.WriteAllTextAsync(
            config,
            mapped.Replace(
                Others,
                $"<packageSource key=\"stranger\"><package pattern=\"*\" /></packageSource>{Others}",
                StringComparison.Ordinal));

        await PackageFeed.RunAsync("dotnet", "restore", project);
        string taken = await File.ReadAllTextAsync(Path.Combine(project, "obj/project.assets.json"));
        Assert.That(taken, Does.Contain($"\"Quorum.Managed/{Build.Version}\"").And.Not.Contain("9.9.9"));
    }

    [Test]
    public async Task Tool_installs_by_the_line_of_its_readme_and_runs()
    {
        string home = Directory.CreateDirectory(Path.Combine(PackageFeed.Folder, "home")).FullName;
        await PackageFeed.WriteSourcesAsync(home);
        await PackageFeed.RunLineAsync("src/Quorum.Managed.Cli/README.md", "dotnet tool install", home);
        string help = await PackageFeed.RunAsync(Path.Combine(home, ".dotnet/tools/quorum"), "exec", "--help");
        Assert.That(help, Does.Contain("--grace"));
    }

    // With the state file, because the program then starts itself once more.
    [Test]
    public async Task Gateway_installs_by_the_line_of_its_readme_and_serves()
    {
        string home = Directory.CreateDirectory(Path.Combine(PackageFeed.Folder, "gateway")).FullName;
        await PackageFeed.WriteSourcesAsync(home);
        await PackageFeed.RunLineAsync("src/Quorum.Managed.Gateway/README.md", "dotnet tool install", home);
        await GatewayStart.AssertServesAsync(
            Path.Combine(home, ".dotnet/tools/quorum-gateway"), Path.Combine(home, "state"));
    }

    // With the first patch: a package that asked for a newer one would fail here (NU1605).
    private static Task<string> WriteProjectAsync(string name, string program, bool warningsAreErrors) =>
        PackageFeed.WriteProjectAsync(
            name,
            program,
            PackageFeed.Reference("Quorum.Managed.Hosting")
                + PackageFeed.Reference("Quorum.Managed.Testing")
                + PackageFeed.Reference("Microsoft.Extensions.Logging", "11.0.0"),
            warningsAreErrors);
}
