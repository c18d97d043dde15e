using System.Globalization;
using System.Text.RegularExpressions;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>
/// The gateway beside ha_cluster_exporter on a real cluster (Debian: prometheus-hacluster-exporter): the same series
/// with the same values, whatever happens to nodes and resources. docs/prometheus.md has the differences, which are
/// left out here.
/// </summary>
[Category("Corosync")]
[Category(Lane.Gateways), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "Their root directories have no Pacemaker.")]
public sealed partial class ExporterTests
{
    private const string Fetch =
        "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read().decode())";

    private static readonly string[] Resources =
    [
        """
        <group id="grp">
          <primitive id="g1" class="ocf" provider="pacemaker" type="Dummy"/>
          <primitive id="g2" class="ocf" provider="pacemaker" type="Dummy"/>
        </group>
        """,
        """<clone id="cl"><primitive id="c1" class="ocf" provider="pacemaker" type="Dummy"/></clone>""",
        """
        <clone id="pr">
          <meta_attributes id="pr-m"><nvpair id="pr-p" name="promotable" value="true"/></meta_attributes>
          <primitive id="s1" class="ocf" provider="pacemaker" type="Stateful"/>
        </clone>
        """,
    ];

    // What dashboards ask for: the coordinator, and from its node the nodes, the resources and their faults.
    private static readonly (string Query, string Value)[] Queries =
    [
        ("count(ha_cluster_pacemaker_nodes{status='dc'} == 1)", "1"),
        ("sum(ha_cluster_pacemaker_nodes{status='online'}) / count(ha_cluster_pacemaker_nodes{status='online'})", "1"),
        ("count(ha_cluster_pacemaker_resources{status='active', clone='pr', role='promoted'} == 1)", "1"),
        ("count(count by (node) (ha_cluster_pacemaker_resources{clone='cl', status='active'} == 1))", "3"),
        ("sum(ha_cluster_pacemaker_fail_count{resource='g1'})", "0"),
        ("min(ha_cluster_pacemaker_migration_threshold)", "1000000"),
        ("ha_cluster_pacemaker_node_attributes{node='node1', name='color', value='blue'}", "1"),
        ("clamp_max(ha_cluster_pacemaker_location_constraints{resource='grp'}, 7)", "7"),
        ("ha_cluster_pacemaker_stonith_enabled", "1"),
        ("time() - ha_cluster_pacemaker_config_last_change < bool 3600", "1"),
        ("min(ha_cluster_scrape_success)", "1"),
        ("ha_cluster_corosync_quorate", "1"),
    ];

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private PacemakerCluster _cluster = null!;

    [Test]
    public async Task Series_are_those_of_the_exporter_through_the_life_of_a_cluster()
    {
        PacemakerCluster.Require();
        Requirement.Check(
            Corosync.IsInstalled("ha_cluster_exporter") ? null : "not installed: ha_cluster_exporter",
            Assert.Ignore,
            Assert.Fail);
        await using PacemakerCluster cluster = await PacemakerCluster.StartAsync(3);
        _cluster = cluster;
        await using NodeProcess exporter = cluster.Script(
            "exec", "1", "ha_cluster_exporter", "--web.listen-address=127.0.0.1:9664");
        await using NodeProcess gateway = cluster.Script(
            "exec", "1", "env", "QUORUM_GATEWAY_SHOW_PACEMAKER=1", GatewayProcess.Program, "--listen", "9764");

        foreach (string resource in Resources)
        {
            await OnNodeAsync($"cibadmin --create --scope resources --xml-text '{resource}'");
        }

        await OnNodeAsync("cibadmin --create --scope constraints --xml-text "
            + "'<rsc_location id=\"l1\" rsc=\"grp\" node=\"node2\" score=\"INFINITY\"/>'");
        await OnNodeAsync("crm_attribute -N node1 --name color --update blue");
        await SameAsync("role=promoted,status=active} 1", "resource=g2,role=started,status=active} 1", "value=blue} 1");
        await AskPrometheusAsync();

        await OnNodeAsync("crm_standby -N node2 -v on");
        await SameAsync("node=node2,status=standby,type=member} 1", "node=node3,resource=g1,role=started,status=active} 1");
        await OnNodeAsync("crm_standby -N node2 -D");

        await OnNodeAsync("crm_attribute --name maintenance-mode --update true");
        await SameAsync("managed=false");
        Assert.That(await FetchAsync(9764), Does.Contain("\nha_cluster_pacemaker_maintenance_mode_enabled 1\n"));
        await OnNodeAsync("crm_attribute --name maintenance-mode --update false");

        await OnNodeAsync("until crm_resource --fail -r c1 -N node3; do sleep 0.5; done");
        await SameAsync("fail_count{node=node3,resource=c1} [1-9]");

        // Fenced, and not switched on again.
        await cluster.RunAsync("switch", "reboot=no");
        await cluster.RunAsync("off", "3");
        await SameAsync("node=node3,status=online,type=member} 0", "node=node3,status=unclean,type=member} 0", "corosync_quorate{} 1");

        await cluster.RunAsync("stop", "2");
        await SameAsync("node=node2,status=online,type=member} 0", "corosync_quorate{} 0");
    }

    // Waits until the exporter has series that match these, and the gateway the same series as the exporter.
    private async Task SameAsync(params string[] expected)
    {
        string difference = "";
        using CancellationTokenSource limit = new(Patience);
        while (!limit.IsCancellationRequested)
        {
            SortedSet<string> theirs = await ReadAsync(9664);
            SortedSet<string> ours = await ReadAsync(9764);
            if (expected.All(text => theirs.Any(series => Regex.IsMatch(series, text, RegexOptions.None, Patience)))
                && theirs.SetEquals(ours))
            {
                return;
            }

            difference = $"only the exporter:\n{string.Join('\n', theirs.Except(ours))}\n"
                + $"only the gateway:\n{string.Join('\n', ours.Except(theirs))}";
            await Wait.BeforeAskingAgainAsync();
        }

        Assert.Fail($"{string.Join(", ", expected)}: {difference}");
    }

    // Its files are in the node's /run, which ends with the node.
    private async Task AskPrometheusAsync()
    {
        await OnNodeAsync("""
            mkdir /run/prometheus && cat >/run/prometheus/prometheus.yml <<END
            global: { scrape_interval: 1s }
            scrape_configs: [{ job_name: cluster, static_configs: [{ targets: ["127.0.0.1:9764"] }] }]
            END
            """);
        await using NodeProcess prometheus = _cluster.Script(
            "exec",
            "1",
            "prometheus",
            "--config.file=/run/prometheus/prometheus.yml",
            "--storage.tsdb.path=/run/prometheus/data",
            "--web.listen-address=127.0.0.1:9990");
        foreach ((string query, string value) in Queries)
        {
            using CancellationTokenSource limit = new(Patience);
            string answer;
            while (!(answer = await AskAsync(query)).Contains($"=> {value} @", StringComparison.Ordinal))
            {
                Assert.That(limit.IsCancellationRequested, Is.False, $"{query} is not {value}: {answer}");
                await Wait.BeforeAskingAgainAsync();
            }
        }
    }

    private Task<string> AskAsync(string query) => _cluster.RunAsync(
        "exec", "1", "sh", "-c", "promtool query instant http://127.0.0.1:9990 \"$0\" 2>&1 || :", query);

    private Task<string> FetchAsync(int port) =>
        _cluster.RunAsync("exec", "1", "python3", "-c", Fetch, $"http://127.0.0.1:{port}/metrics");

    // Each series with its value, without quotation marks, its labels in the order of the alphabet.
    private async Task<SortedSet<string>> ReadAsync(int port)
    {
        string text = await FetchAsync(port);
        return new SortedSet<string>(
            Lines().Matches(text).Select(static line => string.Create(
                CultureInfo.InvariantCulture,
                $"{line.Groups["name"].Value}{{{string.Join(',', Labels().Matches(line.Groups["labels"].Value)
                    .Select(static label => $"{label.Groups["name"].Value}={label.Groups["value"].Value}")
                    .Order(StringComparer.Ordinal))}}} {Value(line.Groups["value"].Value)}")),
            StringComparer.Ordinal);
    }

    // Go writes +Inf, and .NET Infinity. Prometheus reads both.
    private static double Value(string text) => double.Parse(
        text.Replace("Infinity", "Inf", StringComparison.Ordinal).Replace("Inf", "Infinity", StringComparison.Ordinal),
        CultureInfo.InvariantCulture);

    private Task<string> OnNodeAsync(string script) => _cluster.RunAsync("exec", "1", "sh", "-c", script);

    // The exporter finds no rings with corosync 3.1, and each measures its own time. Debian has a version
    // without the series of maintenance mode.
    [GeneratedRegex(
        @"^(?<name>ha_cluster_(?!corosync_rings\b|scrape_duration|pacemaker_maintenance_mode)[a-z_]+)"
            + @"(\{(?<labels>.*)\})? (?<value>\S+)$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Lines();

    [GeneratedRegex(@"(?<name>[a-z_]+)=""(?<value>([^""\\]|\\.)*)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Labels();
}
