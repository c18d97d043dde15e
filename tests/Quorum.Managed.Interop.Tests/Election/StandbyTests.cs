using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>What an operator learns about a leader and its standbys, and the recipes that rely on it.</summary>
[Category(Lane.Leaders)]
[NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
public sealed class StandbyTests : CorosyncFixture
{
    private const int Stop = 19;
    private const int Continue = 18;

    // The recipes run on node 1, which leads. Whatever would stop the leader is only printed. The other nodes are
    // skipped, and so is the check of the votes. A recipe that gives up prints "ends".
    private const string Stubs = """
        program=$0 limit=$1
        exec 2>&1
        trap 'echo ends' EXIT
        quorum() { [ "$1" = check ] || "$program" "${@/%[0-9]m/$limit}"; }
        systemctl() { echo "takes the leader down"; exit; }
        ssh() {
            case "$1 $2" in
                "node1 cat") echo boot ;;
                node1*) eval "${*:2}" ;;
            esac
        }

        """;

    private readonly List<NodeProcess> _candidates = [];
    private CorosyncCluster _cluster = null!;
    private string _folder = null!;

    [SetUp]
    public async Task StartAsync()
    {
        _folder = Directory.CreateTempSubdirectory("quorum-standby-").FullName;

        // Each node keeps the election's file in a /dev/shm of its own.
        _cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 3, DefaultTiming = true, PrivateSharedMemory = true });
    }

    [TearDown]
    public async Task StopAsync()
    {
        foreach (NodeProcess candidate in _candidates)
        {
            candidate.KillWithDescendants();
            await candidate.DisposeAsync();
        }

        _candidates.Clear();
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Test]
    public async Task Recipes_take_the_leader_down_only_if_a_standby_answers()
    {
        string[] recipes =
        [
            Block("docs/maintenance.md", "## Take the leader's node down"),
            Block("docs/leader.md", "## Deploy a new version"),
            Block("docs/maintenance.md", "## Restart all nodes"),
        ];
        await using GatewayProcess gateway = await StartGatewayAsync(3);
        StartCandidate(1);
        await UntilLeadersAsync(1, "No standby.");
        await UntilStandbysAsync(gateway, 0);
        await AssertRecipesRefuseAsync();

        NodeProcess standby = StartCandidate(2);
        await UntilLeadersAsync(1, "1 standby.");
        standby.Signal(Stop);
        await UntilLeadersAsync(1, "on node2: candidate, does not answer");
        await UntilStandbysAsync(gateway, 1);
        await AssertRecipesRefuseAsync();

        standby.Signal(Continue);
        foreach (string recipe in recipes)
        {
            await using NodeProcess run = Start(recipe, limit: "5m");
            Assert.That(await NextStepAsync(run), Is.EqualTo("takes the leader down"), recipe);
        }

        async Task AssertRecipesRefuseAsync()
        {
            foreach (string recipe in recipes)
            {
                await using NodeProcess run = Start(recipe, limit: "3s");
                Assert.That(await NextStepAsync(run), Is.EqualTo("ends"), recipe);
            }
        }
    }

    [Test]
    public async Task Minority_whose_quorum_was_forced_does_not_say_that_nobody_leads()
    {
        await using GatewayProcess gateway = await StartGatewayAsync(1);
        await gateway.GetUntilAsync("/status", NobodyLeads, "nobody, on a whole cluster");
        StartCandidate(2);
        await UntilStandbysAsync(gateway, 0);

        await _cluster.PartitionAsync("1", "2 3");
        await _cluster.WaitMembersAsync([1], quorate: false);
        await _cluster.Node(1).SucceedAsync("corosync-quorumtool", "-e", "1");
        await _cluster.WaitMembersAsync([1], quorate: true);
        await UntilLeadersAsync(3, "No standby.");
        await gateway.UntilAsync("quorate");

        // The command takes longer than the second for which the gateway waits for a leader.
        CommandResult result = await QuorumCli.RunAsync(_cluster.Node(1), "leaders", "billing");
        GatewayAnswer status =
            await gateway.GetUntilAsync("/status", static answer => answer.Text("state") == "quorate", "quorum");

        Assert.Multiple(() =>
        {
            Assert.That((result.ExitCode, result.Output), Is.EqualTo((2, "")), result.Error);
            Assert.That(result.Error, Does.Contain("cannot tell who leads billing").And.Contain("without a majority"));
            Assert.That(status.Body, Does.Contain("\"nobodyLeads\":false"));
        });

        static bool NobodyLeads(GatewayAnswer answer) =>
            answer.Body.Contains("\"nobodyLeads\":true", StringComparison.Ordinal);
    }

    private static string Block(string page, string heading) => File.ReadAllText(Path.Combine(Repository.Root, page))
        .Split($"\n{heading}\n")[1].Split("```bash\n")[1].Split("```")[0];

    private static Task<string> NextStepAsync(NodeProcess recipe) =>
        recipe.ReadUntilAsync(static line => line is "ends" or "takes the leader down", Wait.Bound);

    private static Task<GatewayAnswer> UntilStandbysAsync(GatewayProcess gateway, int count) => gateway.GetUntilAsync(
        "/status", answer => answer.Body.Contains($"\"standbys\":{count}", StringComparison.Ordinal), "the standbys");

    // limit: in place of the recipe's own --timeout.
    private NodeProcess Start(string recipe, string limit) =>
        _cluster.Node(1).Start("bash", "-c", Stubs + recipe, QuorumCli.Program, limit);

    private Task<GatewayProcess> StartGatewayAsync(int node) =>
        NodeGateway.StartAsync(_cluster, node, _folder, "--leader", "billing", "--max-staleness", "1m");

    private NodeProcess StartCandidate(int node)
    {
        _candidates.Add(_cluster.Node(node).StartUrgent(
            QuorumCli.Program, "exec", "--restart", "--leader", "billing", "--", "sleep", "infinity"));
        return _candidates[^1];
    }

    private async Task UntilLeadersAsync(int node, string words)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        CommandResult result;
        do
        {
            result = await QuorumCli.RunAsync(_cluster.Node(node), "leaders", "billing");
            Assert.That(limit.IsCancellationRequested, Is.False, $"'{words}' is not in {result}");
        }
        while (!(result.ExitCode == 0 && result.Error.Contains(words, StringComparison.Ordinal))
            && await Wait.BeforeAskingAgainAsync());
    }
}
