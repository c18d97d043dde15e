using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Interop.Tests.Libquorum.LibquorumFiles;

namespace Quorum.Managed.Interop.Tests.Libquorum;

/// <summary>
/// Our libquorum.so.5 is a good guest in a program that knows nothing of .NET. The cases are the functions of
/// tests/rigs/native/libquorum_guest.c.
/// </summary>
/// <remarks>With QUORUM_LONG=100, the test for leaks makes 100,000 connections and a million calls.</remarks>
[Category(Lane.Libquorum)]
[NotWith(Surroundings.OtherReleases, "It tests how the library behaves in its process, not the daemon.")]
public sealed class LibquorumGuestTests : CorosyncFixture
{
    private const int User = 1234;

    [TestCase("signals")]
    [TestCase("own_handlers")]
    [TestCase("call_from_handler")]
    [TestCase("longjmp_from_callback")]
    [TestCase("cancel")]
    [TestCase("fork_beside_threads")]
    [TestCase("small_stacks")]
    [TestCase("coroutine")]
    [TestCase("threads_on_one_handle")]
    [TestCase("exit_beside_threads")]
    [TestCase("finalize_in_destructors")]
    [TestCase("keeps_errno")]
    [TestCase("process_stays_as_it_was")]
    [TestCase("locked_memory")]
    [TestCase("little_address_space")]
    [TestCase("little_data")]
    [TestCase("no_address_space_left")]
    [TestCase("no_data_left")]
    public Task Program_is_not_harmed(string name) => ExpectOkAsync(ClusterIpc.SharedMemory, Guest, name);

    // Each amount is a test of its own. Beside the other lanes, all of them together can take longer than Wait.Bound.
    [Test]
    public Task Program_survives_the_end_of_memory_at_any_step_of_a_connect([Range(0, 384, 8)] int kilobytes) =>
        ExpectOkAsync(ClusterIpc.SharedMemory, Guest, "connect_with_little_memory", $"{kilobytes}");

    [Test]
    public Task Program_survives_the_first_call_of_each_function_with_a_full_heap([Range(0, 384, 8)] int kilobytes) =>
        ExpectOkAsync(ClusterIpc.SharedMemory, Guest, "first_calls_without_memory", $"{kilobytes}");

    [Test]
    public Task Library_recovers_if_its_first_failure_is_a_full_heap([Range(2, 30, 2)] int openHandles) =>
        ExpectOkAsync(ClusterIpc.SharedMemory, Guest, "first_failure_without_memory", $"{openHandles}");

    [Test]
    public Task Program_is_not_harmed_on_either_transport(
        [Values(
            "forks", "fork_shares_events", "becomes_daemon", "finalize_while_dispatching", "few_descriptors",
            "closed_descriptor")]
        string name,
        [Values] ClusterIpc ipc) => ExpectOkAsync(ipc, Guest, name);

    // Over sockets, because the rings of so many handles would take 340 MB. A daemon stays slower after so many
    // connections, so the test has its own.
    [Test]
    [Category(Lane.Rare)]
    public async Task Program_that_forgets_its_handles_gets_an_error_before_the_heap_is_full()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Ipc = ClusterIpc.Socket });
        await using NodeProcess program = cluster.Node(1).Start(Guest, "many_handles");
        Assert.That(await program.WaitAsync(Wait.BuildBound), Is.EqualTo(new CommandResult(0, "ok\n", "")));
    }

    [Test]
    public async Task AddressSanitizer_finds_no_leak()
    {
        string program = Guest + "-sanitized";
        await ExpectAsync(
            "gcc", "-fsanitize=address", "-o", program, Source("libquorum_guest.c"), Library, "-Wl,-rpath," + Folder);
        await ExpectOkAsync(ClusterIpc.SharedMemory, program, "finalize_in_destructors");
    }

    [Test]
    public Task Library_works_where_no_thread_can_be_started() =>
        ExpectOkAsync(ClusterIpc.SharedMemory, [.. As(User), Guest, "no_more_threads"]);

    [Test]
    public Task Library_works_without_proc_and_sys() => ExpectOkAsync(
        ClusterIpc.SharedMemory,
        "unshare", "--mount", "sh", "-ec",
        "mount -t tmpfs none /proc; mount -t tmpfs none /sys; $0 without_proc", Guest);

    [Test]
    [Category(Lane.Rare)]
    public async Task Connections_calls_and_threads_leave_no_memory([Values] ClusterIpc ipc)
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync(new() { Ipc = ipc, Uids = Users });
        await using NodeProcess program = cluster.Node(1).Start(Guest, "no_leak", $"{1000 * Rounds.Factor}");
        CommandResult result = await program.WaitAsync(Patience * Rounds.Factor);
        await TestContext.Out.WriteLineAsync(result.Error);
        Assert.That(result.Output, Is.EqualTo("ok\n"));
    }

    // With either of these, .NET would fail to start.
    [Test]
    public Task Variables_of_dotnet_are_ignored() => ExpectOkAsync(
        ClusterIpc.SharedMemory,
        "env", "DOTNET_GCHeapHardLimit=1000", "DOTNET_GCRegionRange=1000", Guest, "keeps_errno");

    [Test]
    public async Task Endpoint_variable_leads_to_the_simulator()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        string text = await ExpectAsync(WithOurs($"QUORUM_ENDPOINT={simulator.Endpoint}", Calls, "functions"));
        Assert.That(text, Does.Contain("members 1 2 3"));
        Assert.That(
            await ExpectAsync(WithOurs("QUORUM_ENDPOINT=nonsense", Calls, "connect")),
            Does.StartWith("initialize in way 0 = 7,"));
    }

    // Only the group of the user who starts the program may run it.
    [TestCase(0, User)]
    [TestCase(User, 0)]
    public async Task Setuid_program_connects_and_ignores_the_endpoint_variable(int owner, int caller)
    {
        string copy = $"{Guest}-of-{owner}";
        string[] start = ["env", "QUORUM_ENDPOINT=nonsense", .. As(caller)];
        await ExpectAsync("install", "-o", $"{owner}", "-g", $"{caller}", "-m", "4750", Guest, copy);
        await ExpectOkAsync(ClusterIpc.SharedMemory, [.. start, copy, "keeps_errno"]);
        CommandResult ordinary = await RunAsync(ClusterIpc.SharedMemory, [.. start, Guest, "keeps_errno"]);
        Assert.That(ordinary.Output, Does.Contain("try_open"));
    }

    // One list for all tests, because options are equal only if they have the same list.
    private static int[] Users { get; } = [User];

    private static string[] As(int user) => ["setpriv", $"--reuid={user}", $"--regid={user}", "--clear-groups"];

    private static async Task<CommandResult> RunAsync(ClusterIpc ipc, params string[] command) =>
        await (await SharedClusters.GetAsync(new() { Ipc = ipc, Uids = Users })).Node(1).RunAsync(command);

    private static async Task ExpectOkAsync(ClusterIpc ipc, params string[] command) =>
        Assert.That(await RunAsync(ipc, command), Is.EqualTo(new CommandResult(0, "ok\n", "")));
}
