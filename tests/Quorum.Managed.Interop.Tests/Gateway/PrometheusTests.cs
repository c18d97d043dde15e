using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.Interop.Tests.Recipes;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The metrics as Prometheus' own programs take them (Debian: prometheus).</summary>
[Category(Lane.Gateways)]
[NotWith(Surroundings.OtherReleases, "The gateway reaches corosync only through the library.")]
public sealed class PrometheusTests : CorosyncFixture
{
    private string _folder = null!;

    [SetUp]
    public void CreateFolder()
    {
        string[] missing = [.. new[] { "prometheus", "promtool" }.Where(static name => !Corosync.IsInstalled(name))];
        Requirement.Check(
            missing.Length > 0 ? $"not installed: {string.Join(", ", missing)}" : null, Assert.Ignore, Assert.Fail);
        _folder = Directory.CreateTempSubdirectory("quorum-prometheus-").FullName;
    }

    [TearDown]
    public void DeleteFolder()
    {
        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Test]
    public async Task Prometheus_finds_no_fault_scrapes_them_and_sees_a_partition()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3 });
        CorosyncNode node = cluster.Node(1);
        await using GatewayProcess gateway =
            await NodeGateway.StartAsync(
                cluster, 1, _folder, "--listen", "127.0.0.1:9764", "--assurance", "live");
        await gateway.UntilAsync("quorate");
        await AssertLintAsync(gateway);

        await using NodeProcess prometheus = await StartAsync(node, "127.0.0.1:9764");
        await UntilAsync("up{job=\"quorum\"}", "1");
        await UntilAsync("quorum_state{state=\"quorate\"}", "1");
        await UntilAsync("sum(ha_cluster_corosync_member_votes)", "3");
        await UntilAsync("ha_cluster_corosync_ring_errors", "0");

        await cluster.PartitionAsync("1", "2 3");
        await UntilAsync("quorum_state{state=\"inquorate\"}", "1");
        await UntilAsync("ha_cluster_corosync_quorate", "0");
        await UntilAsync("count(ha_cluster_corosync_member_votes)", "1");
        await UntilAsync("ha_cluster_corosync_ring_errors", "0");
        await AssertLintAsync(gateway);

        await cluster.KillAsync(1);
        await UntilAsync("quorum_state{state=\"unknown\"}", "1");
        await UntilAsync("up{job=\"quorum\"}", "1");
        await AssertLintAsync(gateway);

        Task UntilAsync(string query, string value) => QueryUntilAsync(node, prometheus, query, value);
    }

    // The next test shows that a pending alert fires.
    [Test, Category(Lane.Rare)]
    public async Task Alert_about_settings_is_pending_only_while_a_running_node_has_another_token_timeout()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 2, DefaultTiming = true });
        string[] listen = ["--listen", "0.0.0.0:9764", "--allow-remote", "--assurance", "live"];
        await using GatewayProcess first = await NodeGateway.StartAsync(cluster, 1, _folder, listen);
        await using GatewayProcess second = await NodeGateway.StartAsync(cluster, 2, _folder, listen);
        GatewayAnswer status = await first.GetUntilAsync(
            "/status", static answer => answer.Body.Contains("settingsHash", StringComparison.Ordinal), "the hash");
        IEnumerable<string> targets = (await File.ReadAllLinesAsync(cluster.FileOf(1)))
            .Where(static line => line.Contains("ring0_addr", StringComparison.Ordinal))
            .Select(static line => $"{line.Split(' ')[^1]}:9764");
        await using NodeProcess prometheus = await StartAsync(cluster.Node(1), [.. targets]);
        const string Alerts = "count(ALERTS{alertname='QuorumSettingsDiffer'}) or vector(0)";
        await UntilAsync(
            $"count(quorum_settings_hash == {QuorumCli.Parse(status.Body).GetProperty("settingsHash")})", "2");

        await SetTokenAsync(1, 5000);
        await UntilAsync(Alerts, "1");
        await SetTokenAsync(2, 5000);
        await UntilAsync(Alerts, "0");
        await SetTokenAsync(1, 6000);
        await UntilAsync(Alerts, "1");
        await cluster.StopAsync(2);
        await UntilAsync(Alerts, "0");

        Task UntilAsync(string query, string value) => QueryUntilAsync(cluster.Node(1), prometheus, query, value);

        async Task SetTokenAsync(int node, int token)
        {
            await cluster.EditAsync([node], $"/^token:/d; /version: 2/a token: {token}");
            await cluster.Node(node).SucceedAsync("corosync-cfgtool", "-R");
        }
    }

    [Test]
    public Task Alert_about_settings_fires_after_15_minutes_and_only_within_one_cluster() =>
        AssertRulesAsync("settings-alert.yml");

    [Test]
    public Task Alerts_about_a_missing_standby_or_program_do_not_fire_at_a_rolling_restart() =>
        AssertRulesAsync("leader-alerts.yml");

    private static async Task AssertRulesAsync(string file)
    {
        string cases = Path.Combine(Repository.Root, "tests/Quorum.Managed.Interop.Tests/Gateway", file);
        await using NodeProcess test = NodeProcess.Start(["promtool", "test", "rules", cases]);
        CommandResult result = await test.WaitAsync(Wait.Bound);
        Assert.That(result.ExitCode, Is.Zero, result.ToString());
    }

    private static async Task QueryUntilAsync(CorosyncNode node, NodeProcess prometheus, string query, string value)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        string answer;
        do
        {
            Assert.That(limit.IsCancellationRequested, Is.False, $"{query} is not {value}: {prometheus.Error}");
            answer = (await node.RunAsync("promtool", "query", "instant", "http://127.0.0.1:9990", query)).Output;
        }
        while (!answer.Contains($"=> {value} @", StringComparison.Ordinal) && await Wait.BeforeAskingAgainAsync());
    }

    private async Task<NodeProcess> StartAsync(CorosyncNode node, params string[] targets)
    {
        File.Copy(Path.Combine(Repository.Root, "deploy/prometheus/quorum.rules.yml"), $"{_folder}/quorum.rules.yml");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "prometheus.yml"),
            $$"""
            global: { scrape_interval: 200ms, evaluation_interval: 200ms }
            rule_files: [quorum.rules.yml]
            scrape_configs:
              - job_name: quorum
                static_configs: [{ targets: ["{{string.Join("\", \"", targets)}}"] }]
            """);
        return node.Start(
            "prometheus",
            $"--config.file={_folder}/prometheus.yml",
            $"--storage.tsdb.path={_folder}/data",
            "--web.listen-address=127.0.0.1:9990");
    }

    private async Task AssertLintAsync(GatewayProcess gateway)
    {
        string file = Path.Combine(_folder, "metrics");
        await File.WriteAllTextAsync(file, (await gateway.GetAsync("/metrics")).Body);
        await using NodeProcess lint = NodeProcess.Start(["bash", "-c", $"promtool check metrics <{file}"]);
        CommandResult result = await lint.WaitAsync(Wait.Bound);
        Assert.That((result.ExitCode, result.Output + result.Error), Is.EqualTo((0, "")));
    }
}
