using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Gateways on three simulated nodes, and an elected leader on node 1.</summary>
public sealed class LeaderTests
{
    private SimulatorGroup _nodes = null!;
    private string _folder = null!;
    private string _name = null!;

    [SetUp]
    public void Start()
    {
        _nodes = SimulatorGroup.Start(3);
        _folder = Directory.CreateTempSubdirectory("quorum-gateway-").FullName;
        _name = "test-" + Guid.NewGuid().ToString("N");
    }

    [TearDown]
    public async Task StopAsync()
    {
        await _nodes.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
        File.Delete("/dev/shm/quorum_managed.election." + _name);
    }

    [Test]
    public async Task Gateway_beside_the_leader_says_yes_and_others_name_its_node()
    {
        await using GatewayProcess first = await StartAsync(1, "--assurance", "live", "--max-staleness", "10m");
        await using GatewayProcess second = await StartAsync(2, "--assurance", "live", "--max-staleness", "10m");
        await first.UntilAsync("quorate");
        GatewayAnswer nobody = await first.GetAsync(Path());
        Assert.That(nobody.Code, Is.EqualTo(503), nobody.Body);
        Assert.That(Leader(nobody).GetProperty("node").ValueKind, Is.EqualTo(JsonValueKind.Null));

        await using LeaderElection election = Election(1);
        using CancellationTokenSource stop = new();
        Task work = LeadAsync(election, stop.Token);
        await UntilEventAsync(first, leadsHere: true);
        GatewayAnswer leads = await first.GetAsync(Path());
        Assert.That(leads.Code, Is.EqualTo(200), leads.Body);
        await UntilFileAsync(1, "0\n");

        GatewayAnswer other = await second.GetUntilAsync(
            Path(),
            static answer => Leader(answer).GetProperty("node").ValueKind == JsonValueKind.Number,
            "the leader's node");
        Assert.Multiple(() =>
        {
            Assert.That(other.Code, Is.EqualTo(503), other.Body);
            Assert.That(other.Text("state"), Is.EqualTo("quorate"));
            Assert.That(Leader(other).GetProperty("node").GetInt32(), Is.EqualTo(1));
            Assert.That(Leader(other).GetProperty("name").GetString(), Is.EqualTo("node1"));
            Assert.That(Leader(other).GetProperty("value").GetString(), Is.EqualTo("http://node1:8080"));
            Assert.That(FileOf(2), Is.EqualTo("1\n"));
        });
        Assert.That((await second.GetAsync("/readyz")).Code, Is.EqualTo(200), "readiness without a leader's name");
        string metric = $"quorum_leader{{election=\"{_name}\"}} ";
        Assert.That((await first.GetAsync("/metrics")).Body, Does.Contain(metric + "1\n"));
        Assert.That((await second.GetAsync("/metrics")).Body, Does.Contain(metric + "0\n"));

        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => work);
        await UntilEventAsync(first, leadsHere: false);
        Assert.That((await first.GetAsync(Path())).Code, Is.EqualTo(503));
        await UntilFileAsync(1, "1\n");
    }

    // Such a node hears of no other leader.
    [Test]
    public async Task Node_that_is_cut_off_does_not_say_that_it_leads()
    {
        await using GatewayProcess gateway = await StartAsync(1);
        await using LeaderElection election = Election(1);
        using CancellationTokenSource stop = new();
        Task work = LeadAsync(election, stop.Token);
        await UntilFileAsync(1, "0\n");
        _nodes.Cluster.Partition([1], [2, 3]);
        await UntilFileAsync(1, "1\n");
        await gateway.GetUntilAsync(Path(), static answer => answer.Code == 503, "no");
        Assert.That((await gateway.GetAsync(Path() + "&inquorate=200&unknown=200")).Code, Is.EqualTo(503));
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => work);
    }

    // Its corosync still has the key, and Pacemaker may name another node on the other side.
    [Test]
    public async Task Node_that_Pacemaker_has_named_does_not_say_that_it_leads_when_it_is_cut_off()
    {
        _nodes[1].SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        await using GatewayProcess gateway = await StartAsync(1, "--assurance", "live", "--max-staleness", "10m");
        await UntilFileAsync(1, "0\n");
        _nodes.Cluster.Partition([1], [2, 3]);
        await gateway.UntilAsync("inquorate");
        GatewayAnswer answer = await gateway.GetAsync(Path() + "&inquorate=200&unknown=200");
        Assert.That((answer.Code, Leader(answer).GetProperty("leadsHere").GetBoolean()), Is.EqualTo((503, false)));
        Assert.That(
            (await gateway.GetAsync("/metrics")).Body, Does.Contain($"quorum_leader{{election=\"{_name}\"}} 0\n"));
        await UntilFileAsync(1, "1\n");
    }

    // The margin leaves the first gateway no lease. The second one needs none, and shows when a yes would have come.
    [Test]
    public async Task File_of_an_elected_leader_says_not_without_a_lease()
    {
        await using GatewayProcess gateway = await StartAsync(1, "--lease-margin", "60s");
        await using LeaderElection election = Election(1);
        using CancellationTokenSource stop = new();
        Task work = LeadAsync(election, stop.Token);
        await gateway.GetUntilAsync(Path(), static answer => answer.Code == 200, "the lead");
        await using GatewayProcess live = await GatewayProcess.StartAsync(
            "--endpoint", Endpoint(1), "--leader", _name, "--state-file", $"{_folder}/0", "--assurance", "live");
        await UntilFileAsync(0, "0\n");
        string content = FileOf(1);
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => work);
        Assert.That(content, Is.EqualTo("1\n"));
    }

    // It has no lease, and Pacemaker has fenced the other one.
    [Test]
    public async Task Last_of_two_nodes_leads_when_Pacemaker_names_it()
    {
        SimulatedCluster cluster = new(2) { Quorum = new() { TwoNode = true } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(
            "--endpoint", simulator.Endpoint, "--leader", _name, "--state-file", $"{_folder}/1",
            "--max-staleness", "10m");
        await Wait.UntilAsync(() => File.ReadAllText($"{_folder}/1") == "0\n", "a lease", GatewayProcess.Bound);
        cluster.Partition([1], [2]);
        await Wait.UntilAsync(() => File.ReadAllText($"{_folder}/1") == "1\n", "no lease", GatewayProcess.Bound);
        Assert.That(FileOf(1), Is.EqualTo("1\n"));
        simulator.SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        await UntilFileAsync(1, "0\n");
        Assert.That((await gateway.GetAsync(Path())).Code, Is.EqualTo(200));
        simulator.SetKey("quorum_managed.leader." + _name, null);
        await UntilFileAsync(1, "1\n");
    }

    [Test]
    public async Task Standbys_of_an_elected_leader_are_counted_without_a_join_or_a_message()
    {
        string group = "quorum_managed.election." + _name;
        await using GatewayProcess gateway = await StartAsync(3, "--assurance", "live", "--interval", "200ms");
        await using CpgConnection leader = await JoinAsync(1, group);
        await using CpgConnection board = await JoinAsync(1, "quorum_managed.leaders." + _name);
        await Wait.UntilAsync(
            () => board.GetMembers("quorum_managed.leaders." + _name).Count == 2, "the gateway", GatewayProcess.Bound);
        await board.SendAsync("source=Election\ntoken=7\nsince=1\n\n"u8.ToArray());
        await UntilDetailsAsync(gateway, program: 1, standbys: 0);

        await using CpgConnection standby = await JoinAsync(2, group);
        await UntilDetailsAsync(gateway, program: 1, standbys: 1, elsewhere: 1);
        await using CpgConnection beside = await JoinAsync(1, group);
        await UntilDetailsAsync(gateway, program: 1, standbys: 2, elsewhere: 1);
        await standby.LeaveAsync();
        await UntilDetailsAsync(gateway, program: 1, standbys: 1, elsewhere: 0);

        await leader.SendAsync(new byte[1]);
        Assert.That(
            await leader.ReadNotificationsAsync().TakeWhile(static one => one is not CpgMessage { Data.Length: 1 })
                .CountAsync(static one => one is CpgGroupChanged or CpgMessage),
            Is.EqualTo(4),
            "its own join, the joins of the standbys, and one leave");
    }

    [Test]
    public async Task Chosen_node_without_a_program_is_told_apart_and_still_leads()
    {
        _nodes[1].SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        await using GatewayProcess gateway =
            await StartAsync(1, "--assurance", "live", "--max-staleness", "10m", "--interval", "200ms");
        await UntilDetailsAsync(gateway, program: 0, standbys: null);
        Assert.That((await gateway.GetAsync(Path())).Code, Is.EqualTo(200));

        await using CpgConnection program = await JoinAsync(1, "quorum_managed.leader." + _name);
        await UntilDetailsAsync(gateway, program: 1, standbys: null);
    }

    [Test]
    public async Task Elected_leader_is_named_although_Pacemaker_has_chosen_an_idle_node_since()
    {
        _nodes[1].SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=9 since=1"));
        await using GatewayProcess idle = await StartAsync(1, "--assurance", "live", "--max-staleness", "10m");
        await using GatewayProcess working = await StartAsync(3, "--assurance", "live", "--max-staleness", "10m");
        await UntilFileAsync(1, "0\n");
        await using CpgConnection board = await JoinAsync(3, "quorum_managed.leaders." + _name);
        await Wait.UntilAsync(
            () => board.GetMembers("quorum_managed.leaders." + _name).Count == 3, "the gateways", GatewayProcess.Bound);

        await board.SendAsync("source=Election\ntoken=7\nsince=1\n\n"u8.ToArray());

        await UntilFileAsync(1, "1\n");
        await UntilFileAsync(3, "0\n");
        Assert.That(
            ((await idle.GetAsync(Path())).Code, (await working.GetAsync(Path())).Code), Is.EqualTo((503, 200)));
    }

    private async Task UntilDetailsAsync(GatewayProcess gateway, int program, int? standbys, int elsewhere = 0)
    {
        string fields = $"\"programLeads\":{(program == 1 ? "true" : "false")},"
            + (standbys is null
                ? "\"standbys\":null,\"standbysElsewhere\":null}"
                : $"\"standbys\":{standbys},\"standbysElsewhere\":{elsewhere}}}");
        await gateway.GetUntilAsync("/status", each => each.Body.Contains(fields, StringComparison.Ordinal), fields);
        string[] series =
        [
            $"quorum_leader_program{{election=\"{_name}\"}} {program}",
            .. standbys is null ? [] : (string[])
            [
                $"quorum_leader_standbys_elsewhere{{election=\"{_name}\"}} {elsewhere}",
                $"quorum_leader_standbys{{election=\"{_name}\"}} {standbys}",
            ],
        ];
        await gateway.GetUntilAsync(
            "/metrics",
            answer => answer.Body.Split('\n')
                .Where(static line => line.StartsWith("quorum_leader_", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal).SequenceEqual(series),
            string.Join(", ", series));
    }

    private async Task<CpgConnection> JoinAsync(int node, string group)
    {
        CpgConnection member = await CpgConnection.ConnectAsync(new()
        {
            Endpoint = QuorumEndpoint.Parse(Endpoint(node)),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        });
        await member.JoinAsync(group);
        return member;
    }

    private static JsonElement Leader(GatewayAnswer answer) => answer.Json.GetProperty("leader");

    private static Task<bool> LeadAsync(LeaderElection election, CancellationToken stop) =>
        election.RunWhileLeaderAsync(
            static (_, lost) => Task.Delay(Timeout.InfiniteTimeSpan, lost), cancellationToken: stop);

    private string Path() => "/readyz?leader=" + _name;

    private string Endpoint(int node) => _nodes.Simulators.Single(each => each.Node == node).Endpoint;

    private LeaderElection Election(int node) => new(_name, new()
    {
        Source = LeaderSource.Election,
        Connection = new() { Endpoint = QuorumEndpoint.Parse(Endpoint(node)) },
        Value = $"http://node{node}:8080",
    });

    private Task<GatewayProcess> StartAsync(int node, params string[] arguments) => GatewayProcess.StartAsync(
        ["--endpoint", Endpoint(node), "--leader", _name, "--state-file", $"{_folder}/{node}", .. arguments]);

    private string FileOf(int node) => File.ReadAllText($"{_folder}/{node}.{_name}");

    private Task UntilFileAsync(int node, string content) =>
        Wait.UntilAsync(() => FileOf(node) == content, $"{content} in the leader's file", GatewayProcess.Bound);

    private static async Task UntilEventAsync(GatewayProcess gateway, bool leadsHere) => await Wait.ForAsync(
        gateway.EventsAsync(),
        each => each.Name == "status"
            && each.Data.GetProperty("leaders")[0].GetProperty("leadsHere").GetBoolean() == leadsHere,
        $"an event with leadsHere: {leadsHere}",
        GatewayProcess.Bound);
}
