using System.Text.RegularExpressions;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;
using static Quorum.Managed.Interop.Tests.Libquorum.LibquorumFiles;

namespace Quorum.Managed.Interop.Tests.Libquorum;

/// <summary>Unchanged programs print the same with our libquorum.so.5 as with corosync's.</summary>
[Category(Lane.Libquorum)]
[NotWith(Surroundings.OtherReleases, "It compares with this machine's libquorum and its programs.")]
public sealed partial class LibquorumTests : CorosyncFixture
{
    private static readonly ClusterIpc[] Transports = [ClusterIpc.SharedMemory, ClusterIpc.Socket];

    [Test]
    public async Task File_exports_what_corosyncs_does_and_needs_only_the_C_library()
    {
        const string Exports = "nm -D --defined-only \"$0\" | grep -v ' A ' | cut -d ' ' -f 2- | sort";
        const string Names = "objdump -p \"$0\" | awk '/NEEDED|SONAME/ && !/ld-linux/ { print $2 }'";
        string native = (await ExpectAsync("gcc", "-print-file-name=libquorum.so.5")).Trim();
        Assert.That(
            await ExpectAsync("sh", "-c", Exports, Library),
            Is.EqualTo("T cs_strerror\n" + await ExpectAsync("sh", "-c", Exports, native))
                .And.Contain("quorum_dispatch@@"));
        Assert.That(
            await ExpectAsync("sh", "-c", Names, Library),
            Is.EqualTo("libm.so.6\nlibc.so.6\nlibquorum.so.5\n"));
        Assert.That(await ExpectAsync(WithOurs("ldd", Calls)), Does.Contain(Library).And.Not.Contain("libqb"));
    }

    [Test]
    public async Task File_imports_only_functions_that_are_known_to_be_harmless()
    {
        string[] known = [.. File.ReadLines(Source("libquorum_imports.txt")).SelectMany(Words)];
        string imports = await ExpectAsync("nm", "--dynamic", "--undefined-only", "--format=just-symbols", Library);
        Assert.That(imports, Does.Contain("connect@"));
        Assert.That(imports.Trim().Split('\n').Select(static name => name.Split('@')[0]).Except(known), Is.Empty);

        static string[] Words(string line) => line.Split('#')[0].Split(' ');
    }

    [Test]
    public async Task File_carries_the_licences_of_the_runtime() => Assert.That(
        await ExpectAsync(Path.Combine(Repository.Root, "deploy/notices.sh"), Library),
        Does.Contain("Quorum.Managed authors").And.Contain(".NET Foundation").And.Contain("License notice for"));

    [Test]
    public async Task Debugger_finds_the_symbols_beside_the_file()
    {
        const string Line = "addr2line -e \"$0\" $(nm -D \"$0\" | awk '/quorum_trackstop/ { print $1 }')";
        Assert.That(await ExpectAsync("sh", "-c", Line, Library), Does.Contain("Boundary/functions.c:"));
    }

    [Test]
    [Category(Lane.Rare)]
    public async Task Check_of_a_release_passes_the_file_and_refuses_a_library_that_does_not_work()
    {
        string script = Path.Combine(Repository.Root, "deploy/check-libquorum.sh");
        string quorum = Path.Combine(AppContext.BaseDirectory, "quorum");
        Assert.That(await ExpectAsync(script, Library, quorum), Does.Contain("no_address_space_left: ok"));

        // Each function returns CS_ERR_LIBRARY.
        const string Broken =
            """
            nm -D --defined-only "$0" | sed -n 's/.* T \([a-z_]*\).*/int \1() { return 2; }/p' |
                gcc -shared -Wl,-soname,libquorum.so.5 -x c - -o "$0.broken"
            ! "$1" "$0.broken" "$2" 2>&1
            """;
        Assert.That(
            await ExpectAsync("bash", "-c", Broken, Library, script, quorum), Does.Contain("fails the case signals"));
    }

    [Test]
    public async Task Program_that_asks_for_the_name_without_a_number_gets_ours()
    {
        const string Script = "import ctypes; ctypes.CDLL('libquorum.so'); print(open('/proc/self/maps').read())";
        string maps = await ExpectAsync(WithOurs("python3", "-c", Script));
        Assert.That(maps, Does.Contain(Library).And.Not.Contain("libqb"));
    }

    [Test]
    public async Task Null_pointer_gives_the_same_and_an_error_where_corosyncs_library_crashes()
    {
        CorosyncNode node = (await SharedClusters.GetAsync()).Node(1);
        string native = (await node.RunAsync(Calls, "nulls")).Output;
        Assert.That(native, Does.Contain("quorum_initialize(&handle, NULL, NULL) = 1\n").And.Contain(" crashes"));
        Assert.That(
            (await node.RunAsync(WithOurs(Calls, "nulls"))).Output,
            Is.EqualTo(native.Replace(" crashes", " = 7", StringComparison.Ordinal)));
    }

    [Test]
    public async Task Every_function_and_flag_gives_the_same(
        [ValueSource(nameof(Transports))] ClusterIpc ipc, [Values] ClusterProvider provider)
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync(new() { Ipc = ipc, Provider = provider });
        string text = await CompareAsync(cluster.Node(1), Calls, "functions");
        Assert.That(text, Does.Contain("quorum: quorate 1").And.Contain("= 14\n").And.Contain("= 9\n"));
        Assert.That(text, Does.Contain("\n9: CS_ERR_BAD_HANDLE\n"), "cs_strerror");
    }

    [Test]
    public async Task Quorumtool_prints_the_same([ValueSource(nameof(Transports))] ClusterIpc ipc)
    {
        CorosyncNode node = (await SharedClusters.GetAsync(new() { Ipc = ipc })).Node(1);
        foreach (string options in new[] { "-s", "-l", "-si", "-sp" })
        {
            Assert.That(await CompareAsync(node, "corosync-quorumtool", options), Does.Contain("(local)"));
        }
    }

    [Test]
    public async Task Python_prints_the_same_and_may_unload_it([ValueSource(nameof(Transports))] ClusterIpc ipc)
    {
        CorosyncNode node = (await SharedClusters.GetAsync(new() { Ipc = ipc })).Node(1);
        Assert.That(await CompareAsync(node, "python3", Source("libquorum_ctypes.py")), Does.Contain("members [1]"));
    }

    [Test]
    public async Task User_who_is_not_allowed_gets_the_same_error()
    {
        CorosyncNode node = (await SharedClusters.GetAsync()).Node(1);
        string text = await CompareAsync(
            node, "setpriv", "--reuid=4321", "--regid=4321", "--clear-groups", Calls, "connect");
        Assert.That(text, Does.Contain("= 11, type 99, errno 13"));
    }

    [TestCase(Errno.EAGAIN, 6)]
    [TestCase(Errno.ENOMEM, 8)]
    [TestCase(Errno.ENOSPC, 15)]
    [TestCase(Errno.EMFILE, 2)]
    public async Task Refusal_of_the_daemon_gives_the_same_error_at_once(int errno, int error)
    {
        using PrivateNetwork network = new();
        using RawDaemon daemon = network.Inside.Run(static () => new RawDaemon("quorum"));
        foreach (string[] command in new[] { [Calls, "connect"], WithOurs(Calls, "connect") })
        {
            Task<string> run = ExpectAsync(["nsenter", "--net=" + network.Path, .. command]);
            await daemon.ServeAsync(peer => peer.Send(RawPeer.Refusal(-errno)));
            await daemon.ServeAsync(peer => peer.Send(RawPeer.Refusal(-errno)));
            Assert.That(await run, Is.EqualTo(
                $"initialize in way 0 = {error}, type 99, errno {errno}\n"
                + $"initialize in way 3 = {error}, type 99, errno {errno}\n"));
        }
    }

    // corosync 3.0 answers a request that it does not know with CS_ERR_INVALID_PARAM. Programs then try model V0.
    [Test]
    public async Task Daemon_without_model_V1_gives_the_error_of_an_unknown_model()
    {
        using RawDaemon daemon = new();
        Task<string> run = ExpectAsync(WithOurs("QUORUM_ENDPOINT=abstract:" + daemon.Name, Calls, "connect"));
        await daemon.ServeAsync(static peer => peer.AcceptSharedMemory().AnswerType());
        await daemon.ServeAsync(static peer =>
        {
            _ = peer.AcceptSharedMemory().ReadRequest();
            peer.Respond(RawPeer.Response(id: 0, size: 24, error: 7));
        });
        Assert.That(await run, Does.StartWith("initialize in way 0 = 1,").And.Contain("initialize in way 3 = 7,"));
    }

    // Both programs run at the same time, so that they see the same rings. SIGPIPE would end them.
    [Test]
    public async Task Cut_heal_hang_and_death_give_the_same([ValueSource(nameof(Transports))] ClusterIpc ipc)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2, Ipc = ipc });
        string[] command = ["env", "--default-signal=PIPE", Calls, "changes"];
        await using NodeProcess native = cluster.Node(1).Start(command);
        await using NodeProcess ours = cluster.Node(1).Start(WithOurs(command));
        List<string> lines = [];
        while (await native.ReadLineAsync(Patience) is { } line)
        {
            lines.Add(line);
            Assert.That(await ours.ReadLineAsync(Patience), Is.EqualTo(line), string.Join('\n', lines));
            await (line switch
            {
                "? cut" => cluster.PartitionAsync("1", "2"),
                "? heal" => cluster.HealAsync(),
                "? pause" => cluster.PauseAsync(1),
                "! continue" => cluster.ContinueAsync(1),
                "! kill" => cluster.KillAsync(1),
                _ => Task.CompletedTask,
            });
            if (line.StartsWith('?'))
            {
                await Task.WhenAll(native.WriteLineAsync(""), ours.WriteLineAsync(""));
            }
        }

        Assert.That(await ours.WaitAsync(Patience), Is.EqualTo(new CommandResult(0, "", "")));
        Assert.That(lines, Has.Some.Contains("left 2").And.Some.Contains("joined 2").And.Some.Contains("errno 111"));
    }

    // Runs a command with each library. Returns the output, which must be the same.
    private static async Task<string> CompareAsync(CorosyncNode node, params string[] command)
    {
        CommandResult native = WithoutDate(await node.RunAsync(command));
        CommandResult ours = WithoutDate(await node.RunAsync(WithOurs(command)));
        Assert.That(ours.Output, Is.EqualTo(native.Output));
        Assert.That((ours.ExitCode, ours.Error), Is.EqualTo((native.ExitCode, native.Error)));
        return ours.Output;

        static CommandResult WithoutDate(CommandResult result) =>
            result with { Output = Date().Replace(result.Output, "") };
    }

    [GeneratedRegex("^Date:.*", RegexOptions.Multiline)]
    private static partial Regex Date();
}
