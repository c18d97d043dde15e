using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Starts that fail or are interrupted. What had begun by then must end in order.</summary>
[Category(Lane.Dotnet)]
public sealed class StartTests
{
    // Whether the parts still run when the start fails is a matter of chance.
    private const int Attempts = 8;

    private string _folder = null!;

    private string StateFile => Path.Combine(_folder, "state");

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-gateway-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    // The state file is written before the gateway listens.
    [Test]
    public async Task Signal_during_the_start_ends_it_with_0()
    {
        for (int i = 0; i < Attempts; i++)
        {
            await using NodeProcess gateway = Start("--listen", "0");
            await Wait.UntilAsync(() => File.Exists(StateFile), "the state file");
            gateway.Signal(NodeProcess.Terminate);
            CommandResult result = await gateway.WaitAsync(Wait.Bound);
            Assert.That(result.ExitCode, Is.Zero, result.ToString());
            Assert.That(result.Error, Does.Not.Contain("   at "));
            File.Delete(StateFile);
        }
    }

    // The gateway reads no files from either.
    [Test]
    public async Task Missing_working_directory_and_content_root_do_not_matter()
    {
        string gone = Path.Combine(_folder, "gone");
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                "sh", "-c", "mkdir $0 && cd $0 && rmdir $0 && exec \"$@\"", gone,
                GatewayProcess.Program, "--endpoint", "abstract:no-such-daemon", "--listen", "0",
            ],
            new Dictionary<string, string> { ["ASPNETCORE_CONTENTROOT"] = gone, ["DOTNET_CONTENTROOT"] = gone }));
        Assert.That((await gateway.GetAsync("/livez")).Code, Is.EqualTo(200));
    }

    // With the usual umask, who may connect is for the socket's folder to say. A stricter one keeps others out.
    [TestCase("022", "666")]
    [TestCase("077", "700")]
    [TestCase("027", "750")]
    public async Task Socket_file_can_be_used_by_everybody_unless_the_umask_is_strict(string umask, string mode)
    {
        string socket = Path.Combine(_folder, "socket");
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                "sh", "-c", "umask $0; exec \"$@\"", umask,
                GatewayProcess.Program, "--endpoint", "abstract:no-such-daemon", "--listen", "unix:" + socket,
            ],
            []));
        Assert.That(Convert.ToString((int)new FileInfo(socket).UnixFileMode, 8), Is.EqualTo(mode));
    }

    // .NET cannot write it at a place, and a disk would lose its first bytes.
    [Test]
    public async Task State_file_that_is_no_plain_file_is_refused()
    {
        string pipe = Path.Combine(_folder, "pipe");
        await using NodeProcess make = NodeProcess.Start(["mkfifo", pipe]);
        await make.WaitAsync(Wait.Bound);
        foreach (string path in (string[])[pipe, _folder, "/dev/null", "/dev/stderr", "/proc/self/fd/1"])
        {
            await using NodeProcess gateway = NodeProcess.Start(
                [GatewayProcess.Program, "--listen", "0", "--state-file", path]);
            CommandResult result = await gateway.WaitAsync(Wait.Bound);
            Assert.That(result.ExitCode, Is.EqualTo(64), path + result);
            Assert.That(result.Error, Does.Contain(path).And.Contain("is not a regular file"));
        }
    }

    private NodeProcess Start(params string[] arguments) => NodeProcess.Start(
        [GatewayProcess.Program, "--endpoint", "abstract:no-such-daemon", "--state-file", StateFile, .. arguments]);
}
