using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// The commands of the pages about containers, as written. Only the compilation is not repeated: deploy/build.sh copies
/// the static binary that this process has made.
/// </summary>
[Category(Lane.StaticBinary)]
[NotWith(Surroundings.OtherReleases, "It tests what is around the client, not the daemon.")]
public sealed class ContainerPagesTests : CorosyncFixture
{
    [Test]
    public async Task Guide_builds_an_image_that_reports_the_status()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync();
        await using Podman podman = await Podman.CreateAsync(cluster.Node(1));
        string folder = await PrepareAsync(podman, "deploy/Containerfile");
        await using NodeProcess process = podman.StartScript(Commands("docs/containers.md"), folder);
        CommandResult result = await process.WaitAsync(Patience);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        Assert.That(result.Output, Does.Match(@"quorate\s+yes"));
    }

    private static async Task<string> PrepareAsync(Podman podman, params string[] files)
    {
        string folder = podman.MakeFolder("page", files);
        File.Copy(await StaticFile.PathAsync(), Path.Combine(folder, "quorum"));
        string build = Path.Combine(folder, "deploy/build.sh");
        Directory.CreateDirectory(Path.GetDirectoryName(build)!);
        await File.WriteAllTextAsync(build, "#!/bin/sh\nmkdir -p \"$1\" && cp quorum \"$1\"\n");
        return folder;
    }

    // The lines of a page's first block of commands.
    private static string Commands(string page)
    {
        string[] commands =
        [
            .. File.ReadLines(Path.Combine(Repository.Root, page))
                .Select(static line => line.Trim())
                .SkipWhile(static line => !line.StartsWith("deploy/build.sh", StringComparison.Ordinal))
                .TakeWhile(static line => line.Length > 0 && line != "```"),
        ];
        Assert.That(commands, Has.Length.EqualTo(3));
        return $"chmod +x deploy/build.sh\n{string.Join('\n', commands)}";
    }
}
