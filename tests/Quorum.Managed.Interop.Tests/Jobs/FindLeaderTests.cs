using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// docs/recipes.md, "Send requests to the leader", "Ask whether this process leads" and "Choose or move the leader",
/// and docs/prometheus.md, "Alert when nobody leads", with HAProxy and Prometheus.
/// </summary>
public sealed class FindLeaderTests : JobFixture
{
    private const string Leads = "This process leads";
    private const string Program = "http://127.0.0.1:8080/";
    private const string Proxy = "http://127.0.0.1:8000/";

    [Test]
    public async Task Requests_follow_the_leader_through_a_cut_and_a_deployment()
    {
        string[] program = await ProgramAsync();
        await using JobCluster nodes = await JobCluster.StartAsync();
        nodes.StartGateways();
        nodes.StartProgram(1, program);
        await UntilLeaderAsync(nodes, 1);
        JobProcess second = nodes.StartProgram(2, program);
        await UntilFollowerAsync(nodes, 2, "node1");
        string config = Path.Combine(nodes.Folder, "haproxy.cfg");
        await File.WriteAllTextAsync(config, nodes.WithOwnAddresses(RecipePage.Block("haproxy")));
        // HAProxy takes a server for healthy until it has checked it.
        NodeProcess proxy = await nodes.StartServerAsync("node2 is DOWN", "haproxy", "-db", "-f", config);
        await AssertRequestsReachAsync(1);

        await nodes.CutOffAsync(1);
        await AssertRequestsReachAsync(2);
        await nodes.AskUntilAsync(1, Get(Program), static answer => answer == "The leader is not known");
        await nodes.HealAsync();

        await second.StopAsync();
        await AssertRequestsReachAsync(1);

        // The fencing token in the answer tells the leaders apart.
        async Task AssertRequestsReachAsync(int node)
        {
            string expected = await UntilLeaderAsync(nodes, node);
            await nodes.AskUntilAsync(3, Get(Proxy), answer => answer == expected);
            CommandResult answers = await nodes.Cluster.Node(3).RunAsync(Get(Proxy + "?[1-6]"));
            Assert.That(QuorumCli.Lines(answers), Is.EqualTo(Enumerable.Repeat(expected, 6)), proxy.Error);
        }
    }

    [Test]
    public async Task Leadership_moves_to_the_only_candidate_and_stays_when_the_others_return()
    {
        string[] program = await ProgramAsync();
        await using JobCluster nodes = await JobCluster.StartAsync();
        JobProcess first = nodes.StartProgram(1, program);
        await UntilLeaderAsync(nodes, 1);
        JobProcess second = nodes.StartProgram(2, program);
        nodes.StartProgram(3, program);
        await UntilFollowerAsync(nodes, 2, "node1");
        await UntilFollowerAsync(nodes, 3, "node1");

        await second.StopAsync();
        await first.StopAsync();
        string term = await UntilLeaderAsync(nodes, 3);

        nodes.StartProgram(1, program);
        nodes.StartProgram(2, program);
        await UntilFollowerAsync(nodes, 1, "node3");
        await UntilFollowerAsync(nodes, 2, "node3");
        await nodes.AskUntilAsync(
            1,
            QuorumCli.Command("leaders", "billing"),
            static leaders => leaders.Contains("node3", StringComparison.Ordinal));
        Assert.That(await UntilLeaderAsync(nodes, 3), Is.EqualTo(term));
    }

    [Test]
    public async Task Alert_fires_while_nobody_leads()
    {
        string rules = Path.Combine(Repository.Root, "deploy/prometheus/quorum.rules.yml");
        string page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/prometheus.md"));
        string shown = page.Split("```yaml\n")[1].Split("```")[0];
        Assert.That(
            await File.ReadAllTextAsync(rules),
            Does.Contain(shown.TrimEnd().Replace("\n", "\n      ", StringComparison.Ordinal)));
        string[] program = await ProgramAsync();
        await using JobCluster nodes = await JobCluster.StartAsync();
        nodes.StartGateways();
        JobProcess leader = nodes.StartProgram(1, program);
        string config = Path.Combine(nodes.Folder, "prometheus.yml");
        await File.WriteAllTextAsync(
            config,
            nodes.WithOwnAddresses(
                $$"""
                global: { scrape_interval: 1s, evaluation_interval: 1s }
                rule_files: ["{{rules}}"]
                scrape_configs:
                  - job_name: quorum
                    static_configs: [{ targets: ["10.0.0.1:9764", "10.0.0.2:9764", "10.0.0.3:9764"] }]
                """));
        await nodes.StartServerAsync(
            "Server is ready", "prometheus", $"--config.file={config}", $"--storage.tsdb.path={nodes.Folder}/data");
        const string quiet = """count(quorum_leader) == 3 unless on () ALERTS{alertname="QuorumNobodyLeads"}""";
        await UntilLeaderAsync(nodes, 1);
        await UntilAsync($"({quiet}) and sum(quorum_leader) == 1");

        await leader.StopAsync();
        await UntilAsync("""ALERTS{alertname="QuorumNobodyLeads", election="billing", alertstate="firing"}""");

        nodes.StartProgram(2, program);
        await UntilAsync(quiet);

        Task UntilAsync(string query) => nodes.AskUntilAsync(
            3,
            [.. Get("http://127.0.0.1:9090/api/v1/query"), "--data-urlencode", "query=" + query],
            static answer => answer.Contains("\"value\"", StringComparison.Ordinal));
    }

    private static string[] Get(string url) => ["curl", "--silent", "--noproxy", "*", url];

    private static Task<string> UntilLeaderAsync(JobCluster nodes, int node) =>
        nodes.AskUntilAsync(node, Get(Program), static answer => answer.StartsWith(Leads, StringComparison.Ordinal));

    private static Task<string> UntilFollowerAsync(JobCluster nodes, int node, string leader) =>
        nodes.AskUntilAsync(node, Get(Program), answer => answer == $"The leader is {leader}");

    // The template's appsettings.json keeps requests out of the log too.
    private async Task<string[]> ProgramAsync() =>
    [
        .. await Builds.CommandOfAsync("WhoLeads"),
        "--urls", "http://*:8080", "--Logging:LogLevel:Microsoft.AspNetCore=Warning",
    ];
}
