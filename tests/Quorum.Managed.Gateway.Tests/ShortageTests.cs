using System.Globalization;
using System.Net.Sockets;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Clients that take all that they can get, and a .NET that is replaced under the running gateway.</summary>
[Category(Lane.Rare)]
public sealed class ShortageTests : SimulatedFixture
{
    private static readonly string[] Paths = ["/livez", "/readyz", "/status", "/metrics", "/"];

    // .NET remembers that an assembly could not be loaded, and would never serve again.
    [Test]
    public async Task Clients_that_hold_every_connection_harm_nobody_afterwards()
    {
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                "sh", "-c", "ulimit -n 300; exec \"$@\"", "sh",
                GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint, "--assurance", "live",
            ],
            []));
        List<Stream> idle = [];
        try
        {
            for (int i = 0; i < 600; i++)
            {
                idle.Add(await gateway.ConnectAsync());
            }

            // There is room for a daemon that comes back, whoever is connected.
            Simulator.Cluster.Kill(1);
            await gateway.UntilLoggedAsync("unknown");
            Simulator.Cluster.Join(1);
            await Wait.UntilAsync(
                () => gateway.Process.Error.TrimEnd().Split('\n')[^1].Contains("is quorate", StringComparison.Ordinal),
                "the daemon that came back",
                GatewayProcess.Bound);
        }
        finally
        {
            idle.ForEach(static stream => stream.Dispose());
        }

        foreach (string path in Paths)
        {
            using CancellationTokenSource limit = new(GatewayProcess.Bound);
            while (!await IsServedAsync(gateway, path))
            {
                Assert.That(limit.IsCancellationRequested, Is.False, path + gateway.Process.Error);
            }
        }
    }

    // Until a thread gets to them, the clients that come during the start would take every descriptor.
    [Test]
    public async Task Clients_that_come_as_soon_as_it_listens_do_not_end_it()
    {
        string path = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString("N"));
        await using NodeProcess gateway = NodeProcess.Start(
            [
                "sh", "-c", "ulimit -n 300; exec \"$@\"", "sh",
                GatewayProcess.Program, "--listen", "unix:" + path, "--endpoint", Simulator.Endpoint,
            ],
            []);
        List<Socket> idle = [];
        try
        {
            await Wait.UntilAsync(() => File.Exists(path) || gateway.HasExited, "its socket", GatewayProcess.Bound);
            using CancellationTokenSource limit = new(GatewayProcess.Bound);
            while (idle.Count < 600)
            {
                Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), limit.Token);
                    idle.Add(socket);
                }
                catch (SocketException)
                {
                    // It does not listen yet.
                    socket.Dispose();
                    limit.Token.ThrowIfCancellationRequested();
                }
            }

            await Wait.UntilAsync(
                () => gateway.Error.Contains("Listening", StringComparison.Ordinal), "the start", GatewayProcess.Bound);
        }
        finally
        {
            idle.ForEach(static socket => socket.Dispose());
        }

        gateway.Signal(NodeProcess.Terminate);
        Assert.That((await gateway.WaitAsync(GatewayProcess.Bound)).ExitCode, Is.Zero, gateway.Error);
    }

    // An upgrade of .NET removes the files of the running one. What was not loaded by then cannot be loaded any more.
    [Test]
    public async Task All_that_the_paths_need_is_loaded_at_the_start()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        string[] before = Loaded(gateway);
        foreach (string path in Paths)
        {
            Assert.That((await gateway.GetAsync(path)).Code, Is.AnyOf(200, 503), path);
        }

        await gateway.GetAsync("/readyz?x=1");
        Assert.That(Loaded(gateway), Is.EqualTo(before));
    }

    // A lease takes some seconds, so the command first runs long after the start.
    [Test]
    public async Task All_that_the_command_of_a_change_needs_is_loaded_at_the_start()
    {
        await using GatewayProcess gateway =
            await StartLeasedAsync("--on-change", "sleep 60", "--on-change-timeout", "100ms");
        string[] before = Loaded(gateway);
        await gateway.UntilLoggedAsync("was killed");
        Assert.That(Loaded(gateway), Is.EqualTo(before));
    }

    private static async Task<bool> IsServedAsync(GatewayProcess gateway, string path)
    {
        try
        {
            return (await gateway.GetAsync(path)).Code is 200 or 503;
        }
        catch (HttpRequestException)
        {
            // The gateway has not yet noticed that the others have gone.
            return false;
        }
    }

    private static string[] Loaded(GatewayProcess gateway) =>
    [
        .. File.ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{gateway.Process.Pid}/maps"))
            .Select(static line => line.Split(' ')[^1])
            .Where(static file => file.EndsWith(".dll", StringComparison.Ordinal)
                || file.Contains(".so", StringComparison.Ordinal))
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];
}
