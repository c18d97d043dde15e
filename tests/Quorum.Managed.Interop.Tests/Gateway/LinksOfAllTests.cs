using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>quorum links --all, with real gateways in the nodes of a cluster.</summary>
[Category(Lane.Gateways), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "The gateway reaches corosync only through the library.")]
public sealed partial class LinksOfAllTests : CorosyncFixture
{
    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-gateway-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Table_shows_a_loss_in_one_direction_and_names_the_nodes_that_did_not_answer()
    {
        // During the loss corosync forms ring after ring. With a short token timeout it answers nobody in between.
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true });
        string[] everywhere = ["--listen", "0.0.0.0:9764", "--allow-remote"];
        await using GatewayProcess second = await NodeGateway.StartAsync(cluster, 2, _folder, everywhere);
        CommandResult result = await UntilAsync(1, "1m", "node2 up - up node1 node2 node3", "node3 ? ? - ?");
        Assert.That(result.ExitCode, Is.EqualTo(2));
        Assert.That(result.Error, Does.StartWith("quorum: node3: nothing listens").And.Contain("--allow-remote"));

        // Something else has the port in node 3, and never ends its answer.
        using (TcpListener other = await cluster.Node(3).Network.RunAsync(static () => Listen(9764)))
        {
            Task flood = FloodAsync(other);
            result = await UntilAsync(1, "1m", "node3 ? ? - ?");
            Assert.That(result.Error, Does.StartWith("quorum: node3: the answer on port 9764 is not a gateway's"));
            await flood;
        }

        await using GatewayProcess third = await NodeGateway.StartAsync(cluster, 3, _folder, everywhere);
        result = await UntilAsync(1, "1m", "node1 - up up node1 node2 node3", "node3 up up - node1 node2 node3");
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((0, "")));

        // What node 3 sends to node 1 is lost. Node 2 still reaches node 3, and shows both ends.
        await cluster.DropAsync([3], [1]);
        result = await UntilAsync(2, "1m", "node2 up - up", "node3 down up -");
        Assert.That(result.ExitCode, Is.EqualTo(1));
        result = await UntilAsync(1, "6s", "node1 - up down", "node3 ? ? - ?");
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain("node3: no answer on port 9764").And.Contain("one direction"));

        // The gateways read their links a moment after corosync knows them.
        async Task<CommandResult> UntilAsync(int node, string timeout, params string[] rows)
        {
            using CancellationTokenSource limit = new(Wait.Bound);
            while (true)
            {
                CommandResult now =
                    await QuorumCli.RunAsync(cluster.Node(node), "links", "--all", "--timeout", timeout);
                if (rows.All(row => Blanks().Replace(now.Output, " ").Contains("\n" + row, StringComparison.Ordinal)))
                {
                    return now;
                }

                Assert.That(limit.IsCancellationRequested, Is.False, now.ToString());
                await Wait.BeforeAskingAgainAsync();
            }
        }
    }

    private static TcpListener Listen(int port)
    {
        TcpListener listener = new(IPAddress.Any, port);
        listener.Start();
        return listener;
    }

    private static async Task FloodAsync(TcpListener listener)
    {
        using Socket client = await listener.AcceptSocketAsync();
        byte[] blanks = new byte[64 * 1024];
        try
        {
            while (await client.SendAsync(blanks) > 0)
            {
                // The command closes the connection at its limit.
            }
        }
        catch (SocketException)
        {
            // It has.
        }
    }

    [GeneratedRegex(" +")]
    private static partial Regex Blanks();
}
