using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>The shipped alert and dashboard in a real Prometheus (Debian: prometheus) that scrapes two nodes.</summary>
[Category(Lane.Rare)]
public sealed partial class AlertTests : SimulatedFixture
{
    [OneTimeSetUp]
    public static void RequirePrometheus() => Requirement.Check(
        Corosync.IsInstalled("prometheus") ? null : "not installed: prometheus", Assert.Ignore, Assert.Fail);

    [Test]
    public async Task Dead_node_raises_the_alert_and_is_not_shown_as_quorate()
    {
        await using GatewayProcess living = await StartLiveAsync();
        await using GatewayProcess dead = await StartLiveAsync();
        await living.UntilAsync("quorate");
        await dead.UntilAsync("quorate");
        string rules = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "deploy/prometheus/quorum.rules.yml"));
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "rules.yml"), rules.Replace("for: 30s", "for: 0s", StringComparison.Ordinal));
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "prometheus.yml"),
            $$"""
            global: { scrape_interval: 200ms, evaluation_interval: 200ms }
            rule_files: [rules.yml]
            scrape_configs:
              - job_name: quorum
                static_configs: [{ targets: ["{{Instance(living)}}", "{{Instance(dead)}}"] }]
            """);
        await using NodeProcess prometheus = NodeProcess.Start(
            [
                "prometheus", $"--config.file={Folder}/prometheus.yml", $"--storage.tsdb.path={Folder}/data",
                "--web.listen-address=127.0.0.1:0",
            ]);
        await Wait.UntilAsync(
            () => prometheus.Error.Contains("Server is ready", StringComparison.Ordinal) || prometheus.HasExited,
            "Prometheus");
        using HttpClient client = new()
        {
            BaseAddress = new Uri("http://" + ListeningLine().Match(prometheus.Error).Groups["address"].Value),
        };

        const string firing = "ALERTS{alertstate=\"firing\"}";
        string state = await ExpressionAsync("State");
        await UntilAsync(state, $"{Instance(living)} 2", $"{Instance(dead)} 2");
        await UntilAsync(firing);
        foreach (string query in (await PanelsAsync()).SelectMany(Queries))
        {
            // A query that Prometheus cannot read is answered with 400.
            await client.GetStringAsync(QueryUri(query));
        }

        string table = await ExpressionAsync("Which node sees which");
        await UntilAsync($"sum by (instance) ({table})", $"{Instance(living)} 2", $"{Instance(dead)} 2");
        Simulator.Cluster.SetLink(3, 0, connected: false);
        dead.Process.Signal(NodeProcess.Kill);
        await UntilAsync(firing, $"{Instance(dead)} 1");
        await UntilAsync(state, $"{Instance(living)} 2", $"{Instance(dead)} -1");
        await UntilAsync(
            $"label_join({table}, 'instance', '>', 'from', 'node')",
            "node1>node2 1",
            "node1>node3 0",
            $"{Instance(dead)}>(no report) -1");

        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync(firing, $"{Instance(living)} 1", $"{Instance(dead)} 1");
        await UntilAsync(state, $"{Instance(living)} 1", $"{Instance(dead)} -1");

        // Another program takes the dead gateway's port, and answers without the gateway's metrics.
        using TcpListener other = new(IPAddress.Loopback, new Uri(dead.Address).Port);
        other.Start();
        Task answering = AnswerWithNothingAsync(other);
        await UntilAsync("up", $"{Instance(living)} 1", $"{Instance(dead)} 1");
        // The rules have run since.
        await UntilAsync(
            $"{firing} and on (instance) min_over_time(up[2s]) == 1", $"{Instance(living)} 1", $"{Instance(dead)} 1");
        await UntilAsync(state, $"{Instance(living)} 1", $"{Instance(dead)} -1");
        Assert.That(answering.IsCompleted, Is.False);

        // Each instance with its value.
        async Task UntilAsync(string query, params string[] expected)
        {
            using CancellationTokenSource limit = new(Wait.Bound);
            using PeriodicTimer pause = new(TimeSpan.FromMilliseconds(50));
            string[] found;
            do
            {
                await pause.WaitForNextTickAsync();
                string answer = await client.GetStringAsync(QueryUri(query));
                found =
                [
                    .. JsonElement.Parse(answer).GetProperty("data").GetProperty("result")
                        .EnumerateArray()
                        .Select(static each => $"{InstanceOf(each)} {each.GetProperty("value")[1].GetString()}"),
                ];
                Assert.That(
                    limit.IsCancellationRequested,
                    Is.False,
                    $"{query} is {string.Join(", ", found)}: {prometheus.Error}");
            }
            while (!found.Order(StringComparer.Ordinal).SequenceEqual(expected.Order(StringComparer.Ordinal)));
        }
    }

    // A query over a range shows what a node said last, for as long as the range is.
    [Test]
    public async Task Panels_of_the_present_ask_for_the_present()
    {
        foreach (JsonElement panel in await PanelsAsync())
        {
            if (panel.GetProperty("type").GetString() == "stat")
            {
                Assert.That(
                    panel.GetProperty("targets").EnumerateArray().Select(static target =>
                        target.TryGetProperty("instant", out JsonElement instant) && instant.GetBoolean()),
                    Is.All.True,
                    panel.GetProperty("title").GetString());
            }
        }
    }

    // HttpListener.Start throws if a client connects at that very moment.
    private static async Task AnswerWithNothingAsync(TcpListener listener)
    {
        while (true)
        {
            using TcpClient client = await listener.AcceptTcpClientAsync();
            using StreamReader request = new(client.GetStream());
            try
            {
                while (await request.ReadLineAsync() is { Length: > 0 })
                {
                    // An empty line ends the request.
                }

                await request.BaseStream.WriteAsync("HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\n"u8.ToArray());
            }
            catch (IOException)
            {
                // This scrape has timed out.
            }
        }
    }

    // An alert of what is absent has none: it fires until Prometheus has asked the gateways for the first time.
    private static string? InstanceOf(JsonElement result) =>
        result.GetProperty("metric").TryGetProperty("instance", out JsonElement instance) ? instance.GetString() : null;

    private static string Instance(GatewayProcess gateway) => new Uri(gateway.Address).Authority;

    private static async Task<IEnumerable<JsonElement>> PanelsAsync()
    {
        string text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "deploy/grafana/quorum.json"));
        return JsonElement.Parse(text).GetProperty("panels").EnumerateArray();
    }

    private static async Task<string> ExpressionAsync(string title) =>
        Queries((await PanelsAsync()).Single(panel => panel.GetProperty("title").GetString() == title)).Single();

    // The queries of a panel with "All" for its variables.
    private static IEnumerable<string> Queries(JsonElement panel) => panel.GetProperty("targets").EnumerateArray()
        .Select(static target => Variables().Replace(target.GetProperty("expr").GetString()!, ".*"));

    private static Uri QueryUri(string query) =>
        new("/api/v1/query?query=" + Uri.EscapeDataString(query), UriKind.Relative);

    [GeneratedRegex("msg=\"Listening on\" address=(?<address>[0-9.:]+)", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningLine();

    [GeneratedRegex(@"\$[a-z]+")]
    private static partial Regex Variables();
}
