using System.Net;
using System.Net.Sockets;
using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// What the health checks of the manual's two examples for HAProxy do to a running request. The test plays the gateway,
/// the program and the client itself, so that it decides the order of events. The node only gives it a network.
/// </summary>
[TestFixture("recipes.md")]
[TestFixture("gateway.md")]
public sealed class HaproxyCheckTests(string page) : JobFixture
{
    private const string LoseOneCheck =
        """
        table ip once { chain in { type filter hook input priority 0;
        tcp dport 9764 tcp flags & (syn | ack) == syn limit rate 1/day burst 1 packets counter drop; }; }
        """;

    // gateway.md shows only a backend.
    private const string UsersOwnSections =
        """
        defaults
            mode http
            timeout connect 5s
            timeout client 1h
            timeout server 1h
        frontend in
            bind :8000
            default_backend nodes

        """;

    [OneTimeSetUp]
    public void RequireNftables() =>
        Requirement.Check(Corosync.IsInstalled("nft") ? null : "not installed: nft", Assert.Ignore, Assert.Fail);

    [Test]
    public Task Running_request_gets_its_answer_although_a_check_loses_a_packet() =>
        DuringRequestAsync(Does.StartWith("HTTP/1.1 200"), static async (node, gateway, _) =>
        {
            CommandResult result = await node.RunAsync("nft", LoseOneCheck);
            Assert.That(result.ExitCode, Is.Zero, result.Error);
            using CancellationTokenSource limit = new(Wait.Bound);
            do
            {
                result = await node.RunAsync("nft", "list table ip once");
                Assert.That(limit.IsCancellationRequested, Is.False, $"no packet was lost: {result}");
            }
            while (!result.Output.Contains("counter packets 1 ", StringComparison.Ordinal)
                && await Wait.BeforeAskingAgainAsync());

            // HAProxy sends one check at a time, so it has judged the lost one when the next one arrives.
            await gateway.UntilNextCheckAsync();
        });

    [Test]
    public Task Running_request_is_aborted_if_its_node_may_no_longer_act() =>
        DuringRequestAsync(Does.Not.StartWith("HTTP/1.1 200"), static (_, gateway, answer) =>
        {
            gateway.MayAct = false;
            return Wait.ForAsync(answer, "the end of the request");
        });

    // Returns the first line, or nothing if the connection ends before it.
    private static async Task<string> ReadHeadAsync(TcpClient peer)
    {
        try
        {
            using StreamReader reader = new(peer.GetStream(), leaveOpen: true);
            string first = await reader.ReadLineAsync() ?? "";
            while (await reader.ReadLineAsync() is { Length: > 0 })
            {
            }

            return first;
        }
        catch (IOException)
        {
            return "";
        }
    }

    private static async Task AnswerAsync(TcpClient peer, string status, string body)
    {
        try
        {
            await peer.Client.SendAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        }
        catch (SocketException)
        {
            // HAProxy has ended the connection. The test judges by what the client gets.
        }
    }

    private static TcpListener Listen(CorosyncNode node, int port) => node.Network.Run(() =>
    {
        TcpListener listener = new(IPAddress.Loopback, port);
        listener.Start();
        return listener;
    });

    // The program answers only after the fault, which gets the task that reads the client's answer.
    private async Task DuringRequestAsync(
        NUnit.Framework.Constraints.IResolveConstraint expected, Func<CorosyncNode, FakeGateway, Task, Task> fault)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 1 });
        CorosyncNode node = cluster.Node(1);
        await using FakeGateway gateway = new(Listen(node, 9764));
        using TcpListener program = Listen(node, 8080);
        await using NodeProcess proxy = node.StartUrgent(
            "sh", "-c", """printf '%s\n' "$0" >/run/haproxy.cfg && exec haproxy -db -f /run/haproxy.cfg""", Example());

        // At its start, HAProxy gives up a server after one failed check, whatever "fall" says.
        await gateway.UntilNextCheckAsync();
        await gateway.UntilNextCheckAsync();
        using TcpClient client = node.Network.Run(static () => new TcpClient("127.0.0.1", 8000));
        await client.Client.SendAsync("GET / HTTP/1.1\r\nHost: billing\r\n\r\n"u8.ToArray());
        using TcpClient request = await Wait.ForAsync(program.AcceptTcpClientAsync(), "the request");
        await Wait.ForAsync(ReadHeadAsync(request), "the request's head");
        Task<string> answer = ReadHeadAsync(client);

        await fault(node, gateway, answer);
        await AnswerAsync(request, "200 OK", "done");
        Assert.That(await Wait.ForAsync(answer, "the answer"), expected, proxy.Error);
    }

    // The page's example, with only its first server.
    private string Example()
    {
        string example = page == "recipes.md"
            ? RecipePage.Block("haproxy")
            : UsersOwnSections + string.Join(
                '\n',
                File.ReadLines(Path.Combine(Repository.Root, "docs", page))
                    .SkipWhile(static line => line != "    backend nodes").TakeWhile(static line => line.Length > 0));
        return string.Join(
            '\n',
            example.Replace("10.0.0.1:", "127.0.0.1:", StringComparison.Ordinal).Split('\n')
                .Where(static line => !line.Contains("10.0.0.", StringComparison.Ordinal)));
    }

    private sealed class FakeGateway : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly TcpListener _listener;
        private readonly Task _serving;
        private volatile bool _mayAct = true;
        private int _checks;

        public FakeGateway(TcpListener listener)
        {
            _listener = listener;
            _serving = ServeAsync();
        }

        public bool MayAct
        {
            get => _mayAct;
            set => _mayAct = value;
        }

        public Task UntilNextCheckAsync()
        {
            int before = Volatile.Read(ref _checks);
            return Wait.UntilAsync(() => Volatile.Read(ref _checks) > before, "HAProxy's next check");
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _listener.Dispose();
            _stop.Dispose();
        }

        private async Task ServeAsync()
        {
            while (true)
            {
                using TcpClient check = await _listener.AcceptTcpClientAsync(_stop.Token);
                await ReadHeadAsync(check);
                Interlocked.Increment(ref _checks);
                await AnswerAsync(check, MayAct ? "200 OK" : "503 Service Unavailable", """{"quorate":true}""");
            }
        }
    }
}
