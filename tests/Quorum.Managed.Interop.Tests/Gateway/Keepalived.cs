using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A real keepalived (Debian: keepalived) in a node, with the configuration that users copy from docs/keepalived.md.
/// </summary>
internal static class Keepalived
{
    /// <summary>The address that the configuration moves.</summary>
    public const string Address = "10.77.0.200";

    /// <summary>The state file that it tracks. Each node has a /run of its own.</summary>
    public const string StateFile = "/run/keepalived-quorum/state";

    private const string Heading = "\n## Hold an address only while quorate\n";

    /// <summary>Ignores the test where keepalived or systemd-tmpfiles is missing. On CI it fails.</summary>
    public static void Require()
    {
        string[] missing =
            [.. new[] { "keepalived", "systemd-tmpfiles" }.Where(static name => !Corosync.IsInstalled(name))];
        Requirement.Check(
            missing.Length > 0 ? $"not installed: {string.Join(", ", missing)}" : null, Assert.Ignore, Assert.Fail);
    }

    /// <summary>Does what systemd does with our file before it starts any service.</summary>
    public static async Task BootAsync(CorosyncNode node)
    {
        CommandResult result = await node.RunAsync(
            "systemd-tmpfiles", "--create", Path.Combine(Repository.Root, "deploy/tmpfiles.d/quorum-gateway.conf"));
        Assert.That(result.ExitCode, Is.Zero, result.Error);
    }

    /// <summary>Starts keepalived. Its log is on standard error.</summary>
    public static NodeProcess Start(CorosyncNode node, string folder, int priority = 100)
    {
        string configuration = Path.Combine(folder, $"{node.Id}.conf");
        File.WriteAllText(
            configuration, Configuration().Replace("priority 100", $"priority {priority}", StringComparison.Ordinal));
        // As under SELinux, root cannot read every file.
        return node.Start(
            "setpriv", "--bounding-set=-dac_override,-dac_read_search",
            "keepalived", "--dont-fork", "--log-console", "--vrrp", $"--use-file={configuration}");
    }

    /// <summary>Whether the node has the address.</summary>
    public static async Task<bool> HasAddressAsync(CorosyncNode node) =>
        (await node.RunAsync("ip", "-4", "addr", "show", "dev", "eth0")).Output
        .Contains($" {Address}/", StringComparison.Ordinal);

    // The first indented block below the page's heading.
    private static string Configuration()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs/keepalived.md"));
        int start = page.IndexOf(Heading, StringComparison.Ordinal) + Heading.Length;
        string[] block =
        [
            .. page[start..].Split('\n').SkipWhile(static line => !line.StartsWith(' '))
                .TakeWhile(static line => line.StartsWith(' ')),
        ];
        Assert.That(block, Has.Some.Contains(StateFile).And.Some.Contains(Address).And.Some.Contains("priority 100"));
        return string.Join('\n', block) + "\n";
    }
}
