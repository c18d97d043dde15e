using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The notices of the projects whose code is in our programs.</summary>
public sealed class NoticesTests
{
    private const string Components = "deploy/notices/components.txt";

    // These only take part in the build.
    private static readonly string[] BuildTools = ["Meziantou.Analyzer", "Microsoft.NET.ILLink.Tasks"];

    [TestCase("Quorum.Managed.Cli", "quorum")]
    [TestCase("Quorum.Managed.Gateway", "quorum-gateway")]
    [TestCase("Quorum.Managed.Native", "libquorum.so.5")]
    public void Each_package_that_a_program_uses_has_a_notice(string project, string program)
    {
        using JsonDocument record = JsonDocument.Parse(PackageFeed.Read($"src/{project}/packages.lock.json"));
        string[] used =
        [
            .. record.RootElement.GetProperty("dependencies").EnumerateObject()
                .SelectMany(static framework => framework.Value.EnumerateObject())
                .Where(static package => package.Value.GetProperty("type").GetString() != "Project")
                .Select(static package => package.Name).Except(BuildTools),
        ];
        // The lines read "PACKAGE, with PACKAGE: in PROGRAM and PROGRAM".
        IEnumerable<string> named = PackageFeed.Read(Components).Split('\n')
            .Select(static line => line.Split(": in "))
            .Where(parts => parts is [_, string programs] && programs.Split(' ', ',').Contains(program))
            .SelectMany(static parts => parts[0].Split(' ', ','));
        Assert.That(used, Is.Not.Empty);
        Assert.That(used.Except(named), Is.Empty, $"Read their licences, and add their notices to {Components}.");
    }

    [Test]
    public async Task Notices_name_the_runtime_that_is_compiled_in()
    {
        string pack = Directory.CreateDirectory(Path.Combine(PackageFeed.Folder, "runtime-pack/11.0.7")).FullName;
        await File.WriteAllTextAsync(Path.Combine(pack, "THIRD-PARTY-NOTICES.TXT"), "");
        Assert.That(
            await PackageFeed.RunAsync("bash", Path.Combine(Repository.Root, "deploy/notices/write.sh"), pack),
            Does.Contain("\nRuntime: .NET 11.0.7\n"));
    }

    // The stand-in for GitHub has no release, and ends the script by refusing to create one.
    [Test]
    public async Task Notes_of_a_release_name_the_runtime_of_its_programs()
    {
        const string Script =
            """
            cd "$0" && touch SHA256SUMS && echo 'Runtime: .NET 11.0.7' | tee {quorum,gateway}.licences.txt >/dev/null
            gh() { echo "$*"; false; }
            export -f gh
            "$1" v1.0.0 . published
            """;
        string files = Directory.CreateDirectory(Path.Combine(PackageFeed.Folder, "notes")).FullName;
        CommandResult end =
            await PackageFeed.EndAsync("bash", "-c", Script, files, Path.Combine(Repository.Root, "deploy/attach.sh"));
        Assert.That(end.Output, Does.EndWith("--notes See CHANGELOG.md. The native programs contain .NET 11.0.7.\n"));
    }
}
