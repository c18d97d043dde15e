using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Builder;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The image that containers.md makes without a Dockerfile, run on a node as that page says.</summary>
[Parallelizable]
[Category("Corosync"), Category(Lane.Slow), Category(Lane.Rare)]
public sealed class PublishContainerTests
{
    private const string Name = "localhost/billing";

    // The libraries that .NET needs. .NET itself is mounted, which keeps the image small.
    private const string MakeBase =
        """
        set -e
        mkdir "$0/base"
        cp --parents -L $(ldd "$1/dotnet" "$2/libcoreclr.so" | grep -o '/[^ ]* (' | tr -d '(' | sort -u) "$0/base"
        tar -C "$0/base" -cf "$0/base.tar" .
        """;

    // podman with a store and a /run of its own. Root in a container may not raise its limits, and podman would by
    // default.
    private const string Podman =
        """
        #!/bin/bash
        [[ $1 != run ]] || set -- run --pull=never --rm -v "$DOTNET:$DOTNET:ro" --ulimit "nofile=$(ulimit -Hn)" \
            --ulimit "nproc=$(cat /proc/sys/kernel/pid_max)" "${@:2}"
        PATH=${PATH#*:} exec unshare --mount sh -c 'mount -t tmpfs run /run && exec podman "$@"' - \
            --root "$0.store" --runroot /run/sample --network-config-dir "$0.networks" \
            --storage-driver vfs --runtime runc --log-level=fatal "$@"
        """;

    [Test]
    public async Task Image_runs_as_user_1654_and_follows_quorum()
    {
        string? missing = Array.Find(["podman", "runc", "catatonit"], static each => !Corosync.IsInstalled(each));
        Requirement.Check(missing is null ? null : $"{missing} is not installed", Assert.Ignore, Assert.Fail);
        Corosync.Require(Assert.Ignore, Assert.Fail);
        string project = await PackageFeed.WriteProjectAsync(
            "Image", PackageFeed.Read("samples/Quickstart/Program.cs"), PackageFeed.Reference("Quorum.Managed"));
        string runtime = RuntimeEnvironment.GetRuntimeDirectory();
        string dotnet = Path.GetFullPath(runtime + "../../..");
        await PackageFeed.RunAsync("bash", "-c", MakeBase, project, dotnet, runtime);

        string tools = Directory.CreateDirectory(project + "-tools").FullName;
        await PackageFeed.RunAsync("bash", "-c", """echo "$1" >"$0" && chmod +x "$0" """, $"{tools}/podman", Podman);
        string[] withPodman =
            ["env", "-C", project, $"PATH={tools}:{Environment.GetEnvironmentVariable("PATH")}", $"DOTNET={dotnet}"];

        // The SDK must not find this machine's Docker.
        await using WebApplication registry =
            await BaseImageRegistry.StartAsync(await File.ReadAllBytesAsync($"{project}/base.tar"), dotnet);
        string address = new Uri(registry.Urls.Single()).Authority;
        await PackageFeed.RunAsync(
        [
            .. withPodman, $"TMPDIR={tools}", $"DOCKER_CONFIG={tools}", $"DOCKER_HOST=unix://{tools}/none",
            "no_proxy=127.0.0.1", $"DOTNET_CONTAINER_INSECURE_REGISTRIES={address}",
            .. LineOf("dotnet publish -t:").Split(' '), $"-p:ContainerBaseImage={address}/runtime:11.0",
        ]);
        Assert.That(
            await PackageFeed.RunAsync([.. withPodman, "podman", "inspect", "--format={{.Config.User}}", Name]),
            Is.EqualTo("1654\n"));

        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2, Uids = [1654] });
        string run = LineOf("podman run --init").Replace("IMAGE", Name, StringComparison.Ordinal);
        await using NodeProcess image = cluster.Node(1).StartUrgent([.. withPodman, .. run.Split(' ')]);
        await ReadAsync("Quorate = True");
        await cluster.PartitionAsync("1", "2");
        await ReadAsync("Quorate = False");
        await cluster.KillAsync(1);
        await image.WaitAsync(Wait.Bound);

        Task ReadAsync(string text) =>
            image.ReadUntilAsync(line => line.Contains(text, StringComparison.Ordinal), Wait.Bound);
    }

    private static string LineOf(string start) => PackageFeed.Read("docs/containers.md").Split('\n')
        .First(line => line.StartsWith(start, StringComparison.Ordinal));
}
