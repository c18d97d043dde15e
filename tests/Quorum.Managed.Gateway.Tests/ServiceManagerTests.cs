using System.Net.Sockets;
using System.Text;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>The gateway under a service manager, which these tests play: they own the socket of sd_notify(3).</summary>
public sealed class ServiceManagerTests : SimulatedFixture
{
    [Test]
    public async Task Manager_is_notified_of_readiness_status_watchdog_and_end()
    {
        using Socket manager = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        string path = Path.Combine(Folder, "notify");
        manager.Bind(new UnixDomainSocketEndPoint(path));
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint, "--assurance", "live",
                "--state-file", Path.Combine(Folder, "state"), "--on-change", "true", "--on-change-timeout", "1m",
            ],
            [new("NOTIFY_SOCKET", path), new("WATCHDOG_USEC", "30000000")]));
        string ready = await UntilAsync("READY=1\nSTATUS=");
        // It serves when it says so.
        Assert.That((await gateway.GetAsync("/livez")).Code, Is.EqualTo(200));
        if (!ready.Contains("STATUS=quorate", StringComparison.Ordinal))
        {
            await UntilAsync("STATUS=quorate");
        }

        await UntilAsync("WATCHDOG=1");
        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync("STATUS=inquorate");
        Simulator.Cluster.Kill(1);
        await UntilAsync("STATUS=unknown");
        await UntilAsync("WATCHDOG=1");
        gateway.Process.Signal(NodeProcess.Terminate);
        Assert.That(await UntilAsync("STOPPING=1"), Does.EndWith("\nEXTEND_TIMEOUT_USEC=130000000"), "for two calls");
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero);

        async Task<string> UntilAsync(string start)
        {
            byte[] buffer = new byte[4096];
            List<string> seen = [];
            while (seen is not [.., var last] || !last.Contains(start, StringComparison.Ordinal))
            {
                int count = await Wait.ForAsync(
                    manager.ReceiveAsync(buffer), $"{start} after {string.Join(" / ", seen)}");
                Assert.That(seen, Has.Count.LessThan(100), $"{start} after {string.Join(" / ", seen)}");
                seen.Add(Encoding.UTF8.GetString(buffer, 0, count));
            }

            return seen[^1];
        }
    }

    // systemctl status shows it to who can change the gateway's options, and not the library's.
    [Test]
    public async Task Status_in_words_names_the_options_of_the_gateway()
    {
        using Socket manager = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        string path = Path.Combine(Folder, "notify");
        manager.Bind(new UnixDomainSocketEndPoint(path));
        using RawOldDaemon daemon = new(is2x: false);
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [GatewayProcess.Program, "--listen", "0", "--endpoint", daemon.Endpoint, "--assurance", "leased"],
            [new("NOTIFY_SOCKET", path)]));
        byte[] buffer = new byte[4096];
        string status = "";
        while (!status.Contains("There is no lease", StringComparison.Ordinal))
        {
            status = Encoding.UTF8.GetString(buffer, 0, await Wait.ForAsync(manager.ReceiveAsync(buffer), status));
        }

        Assert.That(status, Does.Contain("or give --assurance live").And.Not.Contain("QuorumAssurance"));
    }

    // systemd kills a service whose signs of life are further apart than its limit. Without a daemon nothing else wakes
    // the gateway's loop. The loop also sends heartbeats, every 5 s.
    [Test]
    public async Task Short_watchdog_is_notified_more_often_than_once_a_second()
    {
        using Socket manager = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        string path = Path.Combine(Folder, "notify");
        manager.Bind(new UnixDomainSocketEndPoint(path));
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [GatewayProcess.Program, "--listen", "0", "--endpoint", "abstract:no-such-daemon"],
            [new("NOTIFY_SOCKET", path), new("WATCHDOG_USEC", "100000")]));
        int signs = 0;

        // A busy machine can hold the gateway up between two heartbeats, but it cannot make it faster.
        Task often = Wait.ForAsync(
            gateway.EventsAsync(),
            each => each.Name == "heartbeat" && Interlocked.Exchange(ref signs, 0) > 15,
            "more than 15 signs of life between two heartbeats");
        byte[] buffer = new byte[4096];
        while (!often.IsCompleted)
        {
            int count = await Wait.ForAsync(manager.ReceiveAsync(buffer));
            Interlocked.Add(ref signs, Encoding.UTF8.GetString(buffer, 0, count) == "WATCHDOG=1" ? 1 : 0);
        }

        await often;
    }

    [Test]
    public async Task Lines_for_the_journal_begin_with_their_priority()
    {
        // The journal's stream is known by its inode, and here it is the pipe of this test.
        const string program = "JOURNAL_STREAM=$(stat -L -c %d:%i /proc/self/fd/2) exec \"$0\" \"$@\"";
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                "sh", "-c", program, GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint,
                "--state-file", "/proc/version",
            ]));
        await gateway.UntilLoggedAsync("cannot be written");
        string[] lines = gateway.Process.Error.Split('\n');
        Assert.That(lines, Has.Some.StartsWith("<6>").And.Some.Contains("Listening on"));
        Assert.That(lines, Has.Some.StartsWith("<3>").And.Contain("cannot be written"));

        await using NodeProcess refused = NodeProcess.Start(
            ["sh", "-c", program, GatewayProcess.Program, "--listen", "192.0.2.1:80", "--allow-remote"]);
        Assert.That(
            (await refused.WaitAsync(Wait.Bound)).Error.Split('\n'),
            Has.Some.StartsWith("<3>quorum-gateway: cannot listen"));
    }
}
