using System.Net.Sockets;
using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The script of protocol-docs/conformance, which others check their clients and servers with.</summary>
[Category("Corosync")]
public sealed class ConformanceKitTests
{
    private static readonly string Script =
        Path.Combine(Repository.Root, "protocol-docs/conformance/conformance.py");

    private static TimeSpan Patience => Wait.Bound;

    [OneTimeSetUp]
    public void RequirePython() => Requirement.Check(
        Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(static folder =>
            File.Exists(Path.Combine(folder, "python3")))
            ? null
            : "There is no python3.",
        Assert.Ignore,
        Assert.Fail);

    [TestCase(ClusterIpc.SharedMemory)]
    [TestCase(ClusterIpc.Socket)]
    [NotWith(Surroundings.Bullseye, "corosync 3.1.2 never answers cfg's TRACKSTOP, which is one of the steps.")]
    public async Task Real_corosync_takes_every_step_of_the_conversation(ClusterIpc ipc)
    {
        Corosync.RequireWithLibraries(Assert.Ignore, Assert.Fail);
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc });

        AssertEveryStep(await cluster.Node(1).RunAsync("python3", Script, "server"));
        AssertEveryStep(await cluster.Node(1).RunAsync("python3", Script, "server", "--only", "cpg"));
    }

    [TestCase(IpcConnectionType.SharedMemory)]
    [TestCase(IpcConnectionType.Socket)]
    public async Task Simulator_takes_every_step_of_the_conversation(IpcConnectionType transport)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3, transport);
        await using NodeProcess script = Start("server", "--address", nodes[1].Endpoint);
        await using NodeProcess groups = Start("server", "--address", nodes[1].Endpoint, "--only", "cpg");

        AssertEveryStep(await script.WaitAsync(Patience));
        AssertEveryStep(await groups.WaitAsync(Patience));
    }

    [Test]
    public async Task Decoder_of_the_script_reads_each_golden_message_as_the_files_say()
    {
        await using NodeProcess script = Start("messages");

        AssertEveryStep(await script.WaitAsync(Patience));
    }

    [Test]
    public async Task Played_server_finds_no_fault_with_this_library()
    {
        await using NodeProcess script = Start("client", "--once");
        string line = await script.ReadUntilAsync(
            static line => line.StartsWith("# listening", StringComparison.Ordinal), Patience);
        await using (QuorumConnection connection = await QuorumConnection.ConnectAsync(
            PatientOptions.At(QuorumEndpoint.Path(line.Split(' ')[^1]))))
        {
            await connection.TrackStartAsync(TrackFlags.Current | TrackFlags.Changes);
            Assert.That(await connection.GetQuorateAsync());
            await connection.TrackStopAsync();
        }

        CommandResult result = await script.WaitAsync(Patience);
        AssertEveryStep(result);
        foreach (string request in new[] { "model-gettype", "trackstart", "getquorate", "trackstop" })
        {
            Assert.That(result.Output, Does.Contain($"- quorum.{request}.request\n"));
        }
    }

    // What a client does that is being written: it reads a part of the answer, or sends a header without the padding.
    [Test]
    public async Task Played_server_outlives_the_mistakes_of_a_client()
    {
        await using NodeProcess script = Start("client");
        string line = await script.ReadUntilAsync(
            static line => line.StartsWith("# listening", StringComparison.Ordinal), Patience);
        UnixDomainSocketEndPoint service = new(line.Split(' ')[^1]);
        using (Socket hasty = ShakeHands(service))
        {
            hasty.Receive(new byte[24]);
        }

        await script.ReadUntilAsync(
            static line => line.EndsWith("the client ended the connection", StringComparison.Ordinal), Patience);
        using Socket setup = ShakeHands(service);
        byte[] answer = new byte[12328];
        for (int read = 0; read < answer.Length;)
        {
            read += setup.Receive(answer.AsSpan(read));
        }

        string name = Encoding.UTF8.GetString(answer, 4136, 4096).TrimEnd('\0');
        using Socket requests = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        requests.SendTo(new byte[8], RawAddress.Abstract(name + "-request"));
        Assert.That(
            await script.ReadUntilAsync(static line => line.Contains("request of", StringComparison.Ordinal), Patience),
            Does.Contain("8 bytes"));
        await InterruptAsync(script, service.ToString());

        static Socket ShakeHands(UnixDomainSocketEndPoint service)
        {
            Socket setup = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            setup.Connect(service);
            setup.Send(Convert.FromHexString("ffffffff0000000018000000000000000000010000000000"));
            return setup;
        }
    }

    [Test]
    public async Task Played_server_takes_every_step_of_the_conversation()
    {
        await using NodeProcess server = Start("client");
        string line = await server.ReadUntilAsync(
            static line => line.StartsWith("# listening", StringComparison.Ordinal), Patience);
        string address = line.Split(' ')[^1];
        await using NodeProcess script = Start("server", "--address", address);

        AssertEveryStep(await script.WaitAsync(Patience));
        await InterruptAsync(server, address);
    }

    [Test]
    public async Task Server_without_cmap_is_no_corosync_and_is_played_with()
    {
        await using NodeProcess server = Start("client");
        string line = await server.ReadUntilAsync(
            static line => line.StartsWith("# listening", StringComparison.Ordinal), Patience);
        string address = line.Split(' ')[^1];
        File.Delete(Path.Combine(Path.GetDirectoryName(address)!, "cmap"));
        await using NodeProcess script = Start("server", "--address", address, "--only", "quorum");

        CommandResult result = await script.WaitAsync(Patience);
        Assert.That(result.Output, Does.Match("(?m)^ok [0-9]+ - GETQUORATE: 0 or 1$"), result.ToString());
        await InterruptAsync(server, address);
    }

    private static NodeProcess Start(params string[] arguments) =>
        NodeProcess.Start(["python3", Script, .. arguments]);

    // As Ctrl-C does. It removes what it has made.
    private static async Task InterruptAsync(NodeProcess server, string address)
    {
        server.Signal(NodeProcess.Interrupt);
        await server.WaitAsync(Patience);
        Assert.That(Path.GetDirectoryName(address), Does.Not.Exist);
    }

    // The plan, the last line, tells how many steps there were: a script that ends early has none.
    private static void AssertEveryStep(CommandResult result)
    {
        Assert.That(result.ExitCode, Is.Zero, result.ToString());
        Assert.That(result.Output, Does.Not.Contain("not ok").And.Not.Contain("# SKIP"));
        Assert.That(result.Output, Does.Match("(?m)^1\\.\\.[1-9][0-9]*$"));
    }
}
