using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Libquorum;

/// <summary>The commands of samples/Libquorum, as written. Only the library is not compiled again.</summary>
[Category(Lane.Libquorum)]
[NotWith(Surroundings.OtherReleases, "It compares with this machine's libquorum and its programs.")]
[Category(Lane.Rare)]
public sealed class LibquorumSampleTests : CorosyncFixture
{
    private const string Sample = "samples/Libquorum/";

    // The script copies the library that is there, and the base image has this machine's C library.
    private const string Prepare =
        """
        mkdir -p deploy base
        printf '#!/bin/sh\ninstall -D -t "$1" libquorum.so.5\n' >deploy/libquorum.sh
        chmod +x deploy/libquorum.sh
        cp --parents -L /usr/lib/"$(gcc -dumpmachine)"/{libc.so.6,libm.so.6,ld-linux-*} base
        cp --parents /usr/share/doc/libc6/copyright base
        tar -C base -c . | podman import - docker.io/library/debian:stable-slim >/dev/null

        """;

    [Test]
    public async Task Image_with_only_the_C_library_follows_quorum()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2 });
        await using Podman podman = await Podman.CreateAsync(cluster.Node(1));
        string folder = podman.MakeFolder("sample", Sample + "Containerfile", Sample + "follow.c");
        File.Copy(LibquorumFiles.Library, Path.Combine(folder, "libquorum.so.5"));
        IEnumerable<string> commands = File.ReadLines(Path.Combine(Repository.Root, Sample, "README.md"))
            .SkipWhile(static line => !line.StartsWith(' '))
            .TakeWhile(static line => line.Length > 0);
        await using NodeProcess process = podman.StartScript(Prepare + string.Join('\n', commands), folder);
        await process.ReadUntilAsync(static line => line.StartsWith("quorate 1,", StringComparison.Ordinal), Patience);
        await cluster.PartitionAsync("1", "2");
        await process.ReadUntilAsync(static line => line.StartsWith("quorate 0,", StringComparison.Ordinal), Patience);
        await cluster.KillAsync(1);
        Assert.That((await process.WaitAsync(Patience)).Error, Does.Contain("follow: error 2."));
    }
}
