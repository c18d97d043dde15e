using System.Text.Json;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>What is written about the metrics, beside what a gateway serves.</summary>
[Category(Lane.Rare)]
public sealed partial class DashboardTests : SimulatedFixture
{
    [Test]
    public async Task Dashboard_uses_metrics_that_exist()
    {
        string text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "deploy/grafana/quorum.json"));
        string[] used =
        [
            .. Expressions(JsonElement.Parse(text))
                .SelectMany(static expression => Names().Matches(expression))
                .Select(static match => match.Value)
                .Distinct(StringComparer.Ordinal),
        ];
        Assert.That(used, Has.Length.GreaterThan(10));
        Assert.That(used, Is.SubsetOf(await ServedAsync()));
    }

    [Test]
    public async Task Each_metric_is_described_and_no_other()
    {
        string text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/prometheus.md"));
        string[] described = [.. Rows().Matches(text).Select(static match => match.Groups["name"].Value)];
        Assert.That(described, Is.EquivalentTo(await ServedAsync()));
    }

    private async Task<string[]> ServedAsync()
    {
        FakeCrmMon pacemaker = new(
            Folder, PacemakerMetricsTests.Answer, constraints: PacemakerMetricsTests.Constraints);
        string[] command = [GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint];
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [.. command, "--assurance", "live", "--interval", "200ms", "--leader", "billing"],
            pacemaker.ForGateway));
        await gateway.UntilAsync("quorate");
        GatewayAnswer answer = await gateway.GetUntilAsync(
            "/metrics",
            static each => each.Body.Contains("# TYPE quorum_link_up", StringComparison.Ordinal)
                && each.Body.Contains("# TYPE quorum_cluster_info", StringComparison.Ordinal)
                && each.Body.Contains("# TYPE quorum_votes_to_spare", StringComparison.Ordinal)
                && each.Body.Contains("# TYPE ha_cluster_pacemaker_nodes", StringComparison.Ordinal),
            "the links, the names, the votes and Pacemaker's answer");
        return [.. Types().Matches(answer.Body).Select(static match => match.Groups["name"].Value)];
    }

    private static IEnumerable<string> Expressions(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(static property => property.Name == "expr"
            ? [property.Value.GetString()!]
            : Expressions(property.Value)),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(Expressions),
        _ => [],
    };

    [GeneratedRegex(@"\b(quorum|ha_cluster)_[a-z_]+\b", RegexOptions.ExplicitCapture)]
    private static partial Regex Names();

    [GeneratedRegex("^# TYPE (?<name>[a-z_]+) ", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Types();

    [GeneratedRegex(
        @"^\| `(?<name>(quorum|ha_cluster)_[a-z_]+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Rows();
}
