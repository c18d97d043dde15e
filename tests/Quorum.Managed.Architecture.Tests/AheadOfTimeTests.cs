using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Xml.Linq;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>Native AOT and trimming: a program that holds all of the libraries, and the tool.</summary>
[NonParallelizable]
[Category(Lane.Rare)]
public sealed class AheadOfTimeTests
{
    // The first bytes of a native program.
    private static readonly byte[] Elf = [0x7f, (byte)'E', (byte)'L', (byte)'F'];

    private string _folder = null!;

    [OneTimeSetUp]
    public void CreateFolder()
    {
        Requirement.Check(
            Corosync.IsInstalled("clang") && Corosync.IsInstalled("ld.lld") ? null : "clang or lld is not installed",
            Assert.Ignore,
            Assert.Fail);
        _folder = Directory.CreateTempSubdirectory("quorum-ahead-").FullName;
    }

    [OneTimeTearDown]
    public void DeleteFolder()
    {
        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    // Warnings are errors, so that one of trimming or of the compiler fails the build.
    [Test]
    public async Task Program_with_all_libraries_compiles_ahead_without_a_warning_and_runs()
    {
        await CompileAsync(
            "publish", "tests/Quorum.Managed.AotSmoke", _folder, "-r", RuntimeInformation.RuntimeIdentifier);
        string output = await RunAsync(Path.Combine(_folder, "Quorum.Managed.AotSmoke"));
        Assert.That(output, Does.EndWith("compiled ahead: True\n"));
    }

    [Test]
    public async Task Tool_of_this_platform_is_a_native_program_and_that_of_any_other_needs_dotnet()
    {
        string packages = Path.Combine(_folder, "packages");
        await RunAsync("bash", Path.Combine(Repository.Root, "deploy/pack.sh"), packages, "Quorum.Managed.Cli");
        string tool = await InstallAsync("Quorum.Managed.Cli");
        Assert.That(await RunAsync(tool, "check", "--help"), Does.Contain("--endpoint"));
        // A demonstration in which there is a loss of quorum and its return.
        string demo = await RunAsync(tool, "demo", "--speed", "100");
        Assert.That(demo, Does.Contain("quorum: not quorate"));
        Assert.That(await FirstBytesAsync(tool), Is.EqualTo(Elf));
        FileSystemInfo? program = File.ResolveLinkTarget(tool, returnFinalTarget: true);
        Assert.That(program, Is.Not.Null, "The package for any platform was installed, which needs .NET.");
        string[] files = Directory.GetFiles(Path.GetDirectoryName(program!.FullName)!);
        Assert.That(files.Select(Path.GetFileName), Is.EquivalentTo(["quorum", "DotnetToolSettings.xml"]));
        string notices = await NoticesAsync(program.FullName);
        Assert.That(notices, Does.Contain("Source package: glibc (= 2.").And.Contain("GNU LESSER GENERAL PUBLIC"));
        string installed = Path.Combine(Path.GetDirectoryName(program.FullName)!, "../../../THIRD-PARTY-NOTICES.txt");
        Assert.That(await File.ReadAllTextAsync(installed), Does.Contain(notices));

        string fallback = await InstallAsync("Quorum.Managed.Cli.any");
        Assert.That(await RunAsync(fallback, "check", "--help"), Does.Contain("--endpoint"));
        Assert.That(Directory.GetFiles(_folder, "quorum.dll", SearchOption.AllDirectories), Has.Some.Contains("/any/"));

        async Task<string> InstallAsync(string id)
        {
            string tools = Path.Combine(_folder, id);
            await RunAsync(
                "dotnet", "tool", "install", id, "--version", Build.Version, "--tool-path", tools,
                "--source", packages);
            return Path.Combine(tools, "quorum");
        }
    }

    [Test]
    public async Task Gateway_becomes_one_file_by_its_script_and_serves()
    {
        string target = Path.Combine(_folder, "gateway");
        await RunAsync("bash", Path.Combine(Repository.Root, "deploy/build-gateway.sh"), target);
        string program = Directory.GetFiles(target).Single();
        Assert.That(await FirstBytesAsync(program), Is.EqualTo(Elf));
        string notices = await NoticesAsync(program);
        Assert.That(notices, Does.Contain("within microsoft.aspnetcore").And.Not.Contain("glibc ("));
        Assert.That(await RunAsync("grep", "-a", "^Runtime: ", program), Does.Match(@"^Runtime: \.NET [\d.]+\n$"));
        await GatewayStart.AssertServesAsync(program, Path.Combine(_folder, "state"));
    }

    // Needs no compiler, because this package holds no program.
    [Test]
    public async Task Tool_names_a_package_for_each_platform()
    {
        string packages = Path.Combine(_folder, "names");
        await CompileAsync("pack", "src/Quorum.Managed.Cli", packages, "-p:PlatformPackages=linux-x64+linux-arm64");
        using ZipArchive package = ZipFile.OpenRead($"{packages}/Quorum.Managed.Cli.{Build.Version}.nupkg");
        ZipArchiveEntry settings = package.Entries.Single(static entry => entry.Name == "DotnetToolSettings.xml");
        await using Stream content = await settings.OpenAsync();
        XDocument names = await XDocument.LoadAsync(content, LoadOptions.None, CancellationToken.None);
        Assert.That(
            names.Descendants("RuntimeIdentifierPackage").Select(static name => (string?)name.Attribute("Id")),
            Is.EqualTo(["Quorum.Managed.Cli.linux-x64", "Quorum.Managed.Cli.linux-arm64", "Quorum.Managed.Cli.any"]));
    }

    private Task<string> NoticesAsync(string program) =>
        RunAsync(Path.Combine(Repository.Root, "deploy/notices.sh"), program);

    private static async Task<byte[]> FirstBytesAsync(string path)
    {
        byte[] bytes = new byte[Elf.Length];
        await using FileStream file = File.OpenRead(path);
        await file.ReadExactlyAsync(bytes);
        return bytes;
    }

    // Where the scripts of deploy compile, who take turns there.
    private async Task CompileAsync(string command, string project, string output, params string[] arguments)
    {
        string artifacts = Directory.CreateDirectory(Path.Combine(Repository.Root, "artifacts")).FullName;
        await RunAsync(
        [
            "flock", "-o", artifacts, "dotnet", command, Path.Combine(Repository.Root, project), "-c", "Release",
            "-nologo", "-v", "quiet", "-o", output, "--artifacts-path", Path.Combine(artifacts, "ahead"), .. arguments,
        ]);
    }

    private async Task<string> RunAsync(params string[] command)
    {
        // Builds read the packages where they are. What is installed goes into a cache of this test.
        KeyValuePair<string, string>[] cache = [new("NUGET_PACKAGES", Path.Combine(_folder, "cache"))];
        // The build that these tests belong to has run the analyzers.
        KeyValuePair<string, string>[] environment =
        [
            new("MSBUILDDISABLENODEREUSE", "1"), new("RunAnalyzers", "false"),
            .. command is ["dotnet", "tool", ..] ? cache : [],
        ];
        await using NodeProcess process = NodeProcess.Start(command, environment);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, $"{string.Join(' ', command)}: {result.Output}{result.Error}");
        return result.Output;
    }
}
