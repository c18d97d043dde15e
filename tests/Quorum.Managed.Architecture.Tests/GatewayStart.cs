using System.Text.RegularExpressions;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>Starts a quorum-gateway that was installed or built as users do it.</summary>
internal static partial class GatewayStart
{
    /// <summary>It says quorate by HTTP and in its state file, beside a simulated daemon.</summary>
    public static async Task AssertServesAsync(string program, string stateFile)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess gateway = NodeProcess.Start(
            [
                program, "--listen", "0", "--endpoint", simulator.Endpoint, "--assurance", "live",
                "--state-file", stateFile,
            ]);
        await Wait.UntilAsync(
            () => ListeningLine().IsMatch(gateway.Error) || gateway.HasExited, "the gateway listening");
        Assert.That(gateway.HasExited, Is.False, gateway.Error);
        await Wait.UntilAsync(() => File.ReadAllText(stateFile) == "0\n", "quorate in the state file");
        using HttpClient client = new();
        string address = ListeningLine().Match(gateway.Error).Groups["address"].Value;
        string ready = await client.GetStringAsync(new Uri(address + "/readyz"));
        Assert.That(ready, Does.StartWith("{\"state\":\"quorate\""));
    }

    [GeneratedRegex(@"Listening on (?<address>\S+)\n", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningLine();
}
