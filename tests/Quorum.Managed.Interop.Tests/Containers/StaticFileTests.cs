using System.Diagnostics;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The statically linked command where there is nothing else: no library, no /proc, no other file.</summary>
[Category(Lane.StaticBinary)]
[NotWith(Surroundings.OtherReleases, "It tests what is around the client, not the daemon.")]
public sealed class StaticFileTests : CorosyncFixture
{
    private static readonly string Root = $"/var/tmp/quorum-empty-{Environment.ProcessId}";

    private CorosyncCluster _cluster = null!;

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        string file = await StaticFile.PathAsync();
        Directory.CreateDirectory(Path.Combine(Root, "dev", "shm"));
        File.Copy(file, Path.Combine(Root, "quorum"), overwrite: true);
        _cluster = await SharedClusters.GetAsync();
    }

    [OneTimeTearDown]
    public void Delete()
    {
        if (Directory.Exists(Root))
        {
            Directory.Delete(Root, recursive: true);
        }
    }

    [TestCase("status")]
    [TestCase("check")]
    [TestCase("wait", "--timeout", "1m")]
    public async Task An_answer_comes_in_an_empty_root_directory(params string[] command)
    {
        await using NodeProcess process = StartInRoot(command);
        process.CloseInput();
        CommandResult result = await process.WaitAsync(Patience);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
    }

    [Test]
    public async Task Watch_follows_in_an_empty_root_directory_and_ends_on_a_signal()
    {
        await using NodeProcess watch = StartInRoot("watch", "--json");
        await watch.ExpectAsync(Patience, "connected", "Q 1 [1]");
        watch.Signal(NodeProcess.Terminate);
        Assert.That((await watch.WaitAsync(Patience)).ExitCode, Is.Zero);
    }

    // There is no /dev/urandom either.
    [Test]
    public async Task User_who_is_refused_in_an_empty_root_directory_is_named()
    {
        await using NodeProcess check = StartInRootAs("1000:1000", "", "check");
        check.CloseInput();
        CommandResult result = await check.WaitAsync(Patience);
        Assert.That(result.ExitCode, Is.EqualTo(2), result.Error);
        Assert.That(result.Error, Does.Contain("uid: 1000"));
    }

    // There is no /dev/null to open in the place of what is closed. 128 and more is the end by a signal.
    [Test]
    public async Task Closed_descriptors_in_an_empty_root_directory_do_not_become_the_runtimes()
    {
        await using NodeProcess watch = StartInRootAs("0:0", "<&- >&- 2>&-", "watch");
        Assert.That((await watch.WaitAsync(Patience)).ExitCode, Is.LessThan(128));
    }

    // A static program that loads a library, such as OpenSSL, also loads a second C library. Its thread-local data lie
    // over those of the runtime, among them the end of the memory that a thread may use for new objects: gdb shows it.
    // So two threads write to the same memory. Such a build refused 24 of 414 first clients. While another thread made
    // objects, it failed 547 of 1,500. Without OpenSSL the same build served 1,500 of 1,500.
    [Test]
    public async Task Nothing_in_the_file_loads_openssl()
    {
        byte[] content = await File.ReadAllBytesAsync(await StaticFile.PathAsync());
        Assert.That(content.AsSpan().IndexOf("libssl"u8), Is.Negative);
    }

    [Test]
    [Category(Lane.Rare)]
    public async Task A_thousand_simulators_serve_their_first_clients()
    {
        string file = await StaticFile.PathAsync();
        for (int i = 0; i < 1000; i++)
        {
            string name = $"first-{Environment.ProcessId}-{i}";
            await using NodeProcess simulator = NodeProcess.Start([file, "simulate", "--endpoint", "abstract:" + name]);
            // At the same time, as the monitor's two connections.
            await Task.WhenAll(Task.Run(() => ConnectAsFirst(name)), Task.Run(() => ConnectAsFirst(name + "-cmap")));
            Assert.That(await File.ReadAllTextAsync($"/proc/{simulator.Pid}/maps"), Does.Not.Contain(".so"));
        }
    }

    // Tries again until somebody listens. Any other failure is one.
    private static void ConnectAsFirst(string name)
    {
        IpcConnectionOptions options = new() { Addresses = [IpcAddress.Abstract(name)], ConnectTimeout = Wait.Bound };
        for (Stopwatch waited = Stopwatch.StartNew(); ;)
        {
            try
            {
                IpcConnection.Connect(options).Dispose();
                return;
            }
            catch (IpcException e) when (e.Errno == Errno.ECONNREFUSED && waited.Elapsed < Wait.Bound)
            {
                Thread.Yield();
            }
        }
    }

    private NodeProcess StartInRoot(params string[] command) => StartInRootAs("0:0", "", command);

    // User: uid and gid. Redirections: of the shell.
    private NodeProcess StartInRootAs(string user, string redirections, params string[] command) =>
        _cluster.Node(1).Start(
            [
                "unshare", "--mount", "sh", "-c",
                $"mount --bind /dev/shm {Root}/dev/shm && exec chroot --userspec={user} {Root} \"$@\" {redirections}",
                "sh", "/quorum", .. PatientCommand.Arguments(command),
            ]);
}
