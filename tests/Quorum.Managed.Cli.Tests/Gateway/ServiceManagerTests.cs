using System.CommandLine;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Quorum.Managed.Gateway;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The gateway's messages to systemd, in an order that a test of the process cannot force.</summary>
public sealed class ServiceManagerTests
{
    [Test]
    public void No_watchdog_message_follows_the_beginning_of_the_stop()
    {
        string name = Guid.NewGuid().ToString("N");
        using Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint("\0" + name));
        Dictionary<string, string> environment =
            new(StringComparer.Ordinal) { ["NOTIFY_SOCKET"] = "@" + name, ["WATCHDOG_USEC"] = "15000000" };
        RootCommand root = GatewayArguments.CreateRoot(out GatewayArguments arguments);
        ApplicationLifetime lifetime = new(NullLogger<ApplicationLifetime>.Instance);
        using ServiceManager manager = new(
            lifetime,
            arguments.Read(root.Parse([])),
            new OutputProblems(),
            NullLogger<ServiceManager>.Instance,
            environment.GetValueOrDefault);

        manager.ShowLife();
        lifetime.StopApplication();
        manager.ShowLife();

        List<string> messages = [];
        byte[] buffer = new byte[256];
        while (systemd.Available > 0)
        {
            messages.Add(Encoding.UTF8.GetString(buffer, 0, systemd.Receive(buffer)));
        }

        Assert.That(messages, Is.EqualTo((string[])["WATCHDOG=1", "STOPPING=1"]));
    }
}
