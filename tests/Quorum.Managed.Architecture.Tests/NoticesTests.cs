using System.Text.Json;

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
}
