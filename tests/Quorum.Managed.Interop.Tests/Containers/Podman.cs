using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// The container engine in a node. Without the node's namespaces podman would change the machine's network, so nothing
/// here runs outside a node. Disposal removes the containers and the store.
/// </summary>
internal sealed class Podman : IAsyncDisposable
{
    /// <summary>An image that holds the statically linked command, with deploy/Containerfile's health check.</summary>
    public const string Image = "localhost/quorum:test";

    // Root in a container may not raise its limits, and podman would by default. A node may be unable to write to /etc.
    private const string Engine =
        """
        engine() {
            command podman --root "$0/store" --runroot "$0/run" --network-config-dir "$0/networks" --runtime runc \
                --log-level=fatal "$@"
        }
        limits=(--pull=never --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)"
                --ulimit "nproc=$(cat /proc/sys/kernel/pid_max):$(cat /proc/sys/kernel/pid_max)")

        """;

    // The engine as an ordinary user of the node, who has subordinate ids. The node's /etc gets this user by mounts,
    // which end with the node. "$0" is the store.
    private const string RootlessEngine =
        """
        engine() {
            (cd "$0" && setpriv --reuid 1000 --regid 1000 --init-groups \
                env HOME="$0/home" XDG_RUNTIME_DIR="$0/xdg" podman --runtime runc --log-level=fatal "$@")
        }
        limits=(--pull=never)

        """;

    private const string User =
        """
        set -eu
        mkdir -p "$0"/{home/.config/containers,xdg,etc}
        printf '[storage]\ndriver = "overlay"\n' >"$0/home/.config/containers/storage.conf"
        { echo 'quorum-test:x:1000:1000::/nonexistent:/bin/sh'; cat /etc/passwd; } |
            awk -F: '!seen[$3]++' >"$0/etc/passwd"
        { echo 'quorum-test:x:1000:'; cat /etc/group; } | awk -F: '!seen[$3]++' >"$0/etc/group"
        echo quorum-test:100000:65536 | tee "$0/etc/subuid" >"$0/etc/subgid"
        for file in passwd group subuid subgid; do
            [[ -e /etc/$file ]] || : >"/etc/$file"
            mount --bind "$0/etc/$file" "/etc/$file"
        done
        chown -R 1000:1000 "$0"
        chmod 700 "$0/xdg"
        """;

    // An ordinary user cannot lay an overlay over the node's whole root. This one has the runtime and its libraries.
    private const string DotnetRoot =
        """
        set -eu
        runtime=$(dirname "$(readlink -f "$(command -v dotnet)")")
        mkdir -p "$0"/{etc,proc,sys,dev,tmp,usr/bin}
        files=("$runtime"/{dotnet,host,shared/Microsoft.NETCore.App})
        find "${files[@]}" -type f '(' -name dotnet -o -name '*.so' ')' -exec ldd {} + |
            grep -oE '/[^ ]+ [(]0x' | cut -d ' ' -f 1 | sort -u | xargs tar -chP "${files[@]}" | tar -x -C "$0"
        ln -s "$runtime/dotnet" "$0/usr/bin/dotnet"
        """;

    private static int _created;

    private readonly CorosyncNode _node;
    private readonly bool _rootless;
    private readonly string _store = string.Create(
        CultureInfo.InvariantCulture,
        $"/var/tmp/quorum-podman-{Environment.ProcessId}-{Interlocked.Increment(ref _created)}");

    private Podman(CorosyncNode node, bool rootless)
    {
        _node = node;
        _rootless = rootless;
    }

    /// <summary>
    /// Builds the image in the node's own store. Rootless is as an ordinary user, whose uid is 1000 in the node and 0
    /// in a container; a container's uid 1000 is 100999 in the node.
    /// </summary>
    public static async Task<Podman> CreateAsync(CorosyncNode node, bool rootless = false)
    {
        string? missing = new[] { "podman", "runc", rootless ? "newuidmap" : "runc" }
            .FirstOrDefault(static program => !Corosync.IsInstalled(program));
        Requirement.Check(missing is null ? null : $"{missing} is not installed", Assert.Ignore, Assert.Fail);
        string file = await StaticFile.PathAsync();
        Podman podman = new(node, rootless);
        try
        {
            if (rootless)
            {
                await node.SucceedAsync("bash", "-c", User, podman._store);
            }

            await podman.BuildAsync(file);
            return podman;
        }
        catch
        {
            await podman.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a script that calls podman, in a folder of the store, which all nodes see.</summary>
    public NodeProcess StartScript(string script, string folder) => _node.Start(Script(
        """
        podman() {
            if [[ $1 == run ]]; then engine run "${limits[@]}" "${@:2}"; else engine "$@"; fi
        }
        set -e
        cd "$1"

        """ + script,
        [folder]));

    /// <summary>Makes a folder below the store, and copies files of the repository into it.</summary>
    public string MakeFolder(string name, params string[] files)
    {
        string folder = Path.Combine(_store, name);
        foreach (string file in files)
        {
            string copy = Path.Combine(folder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(Path.Combine(Repository.Root, file), copy);
        }

        return folder;
    }

    private async Task BuildAsync(string file)
    {
        // A node with socket files has a /tmp of its own, where the checkout may be. It sees /var/tmp.
        // Podman counts its own start of a health check against the timeout, and on busy processors that takes seconds.
        string context = await CopyAsync(
            "context",
            "install -D \"$1\" \"$0/quorum\" && sed 's/--timeout=3s/--timeout=1m/' \"$2\" >\"$0/Containerfile\"",
            file,
            Path.Combine(Repository.Root, "deploy", "Containerfile"));
        string recipe = Path.Combine(context, "Containerfile");
        await ExpectAsync("build", "--format", "docker", "-t", Image, "-f", recipe, context);
    }

    /// <summary>
    /// The last arguments of podman run, up to the command's own. The image's files are in the store, which every node
    /// sees.
    /// </summary>
    public async Task<string[]> ImageAsync(PodmanImage image)
    {
        switch (image)
        {
            case PodmanImage.Dotnet:
                string programs = await CopyAsync("programs", "cp -a \"$1\" \"$0\"", AppContext.BaseDirectory);
                string root = _rootless ? await CopyAsync("dotnet", DotnetRoot) : "/";
                return ["-e", "DOTNET_EnableDiagnostics=0", "-v", $"{programs}:/q:ro", "--rootfs", root + ":O",
                    "dotnet", "/q/quorum.dll"];
            case PodmanImage.Musl:
                string musl = await CopyAsync("musl", "cp -a \"$1\" \"$0\"", await MuslRoot.PathAsync());
                return ["--rootfs", musl + ":O", "/q/quorum"];
            default:
                return [Image];
        }
    }

    // Makes a folder of the store by a script, once. It belongs to who runs the containers.
    private async Task<string> CopyAsync(string name, string script, params string[] arguments)
    {
        string target = Path.Combine(_store, name);
        if (!Directory.Exists(target))
        {
            string owner = _rootless ? "1000:1000" : "0:0";
            await using NodeProcess copy = NodeProcess.Start(
                ["bash", "-c", $"{script} && chown -R {owner} \"$0\"", target, .. arguments]);
            CommandResult result = await copy.WaitAsync(TimeSpan.FromMinutes(1));
            Assert.That(result.ExitCode, Is.Zero, result.Error);
        }

        return target;
    }

    /// <summary>Runs a container to its end. The arguments are options of podman run, the image, its command.</summary>
    public Task<CommandResult> RunAsync(params string[] arguments) =>
        _node.RunAsync(Script("engine run --rm \"${limits[@]}\" \"$@\"", arguments));

    /// <summary>Starts a container in the foreground.</summary>
    public NodeProcess Start(params string[] arguments) =>
        _node.Start(Script("engine run --rm \"${limits[@]}\" \"$@\"", arguments));

    /// <summary>Starts a container in the background.</summary>
    public Task<string> StartDetachedAsync(string name, params string[] arguments) =>
        ExpectScriptAsync(
            "engine run -d --log-driver k8s-file --name \"$1\" \"${limits[@]}\" \"${@:2}\"", [name, .. arguments]);

    /// <summary>Runs another command of podman. It must succeed. Returns its output.</summary>
    public async Task<string> ExpectAsync(params string[] arguments)
    {
        CommandResult result = await CommandAsync(arguments);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        return result.Output;
    }

    /// <summary>Runs another command of podman.</summary>
    public Task<CommandResult> CommandAsync(params string[] arguments) =>
        _node.RunAsync(Script("engine \"$@\"", arguments));

    public async ValueTask DisposeAsync()
    {
        _ = await CommandAsync("rm", "-fa", "-t", "0");
        _ = await CommandAsync("rmi", "-fa");
        _ = await _node.RunAsync("rm", "-rf", _store);
    }

    private async Task<string> ExpectScriptAsync(string script, string[] arguments)
    {
        CommandResult result = await _node.RunAsync(Script(script, arguments));
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        return result.Output.Trim();
    }

    private string[] Script(string script, string[] arguments) =>
        ["bash", "-c", (_rootless ? RootlessEngine : Engine) + script, _store, .. arguments];
}
