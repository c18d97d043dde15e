using System.Globalization;
using System.Text.Json;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Gateway.Tests;

public sealed class PathTests : SimulatedFixture
{
    [Test]
    public async Task Readyz_follows_the_state_and_its_codes_can_be_chosen()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        GatewayAnswer answer = await gateway.UntilAsync("quorate");
        Assert.That(answer.Code, Is.EqualTo(200), answer.Body);
        Assert.That(answer.Type, Does.StartWith("application/json"));
        Assert.That((await gateway.GetAsync("/readyz?quorate=299")).Code, Is.EqualTo(299));
        Assert.That((await gateway.GetAsync("/readyz?inquorate=299&unknown=298")).Code, Is.EqualTo(200));

        Simulator.Cluster.Partition([1], [2, 3]);
        answer = await gateway.UntilAloneAsync();
        Assert.That(answer.Code, Is.EqualTo(503));
        Assert.That((await gateway.GetAsync("/readyz?inquorate=200")).Code, Is.EqualTo(200));

        Simulator.Cluster.Kill(1);
        answer = await gateway.UntilAsync("unknown");
        Assert.That(answer.Code, Is.EqualTo(503));
        Assert.That(answer.Text("reason"), Is.EqualTo("disconnected"));
        Assert.That(answer.Text("reasonText"), Is.EqualTo("there is no connection to corosync"));
        Assert.That((await gateway.GetAsync("/readyz?unknown=204")).Code, Is.EqualTo(400));
        Assert.That((await gateway.GetAsync("/readyz?unknown=201")).Code, Is.EqualTo(201));
        // The gateway lives, whatever corosync does.
        Assert.That((await gateway.GetAsync("/livez")).Code, Is.EqualTo(200));
    }

    [Test]
    public async Task Readyz_of_a_leased_yes_has_its_end()
    {
        await using GatewayProcess gateway = await StartLeasedAsync("--assurance", "leased");
        GatewayAnswer answer = await gateway.UntilAsync("quorate");
        DateTimeOffset end = DateTimeOffset.Parse(answer.Text("validUntil")!, CultureInfo.InvariantCulture);
        DateTimeOffset now = DateTimeOffset.Parse(answer.Text("asOf")!, CultureInfo.InvariantCulture);
        double left = answer.Json.GetProperty("leaseRemainingSeconds").GetDouble();
        Assert.Multiple(() =>
        {
            Assert.That(answer.Text("basis"), Is.Not.EqualTo("none"));
            Assert.That(left, Is.GreaterThan(0));
            Assert.That((end - now).TotalSeconds, Is.EqualTo(left).Within(0.001));
            Assert.That(answer.Json.GetProperty("ageSeconds").GetDouble(), Is.GreaterThanOrEqualTo(0));
        });
    }

    // A 2.x dies of what it does not know.
    [TestCase(true)]
    [TestCase(false, Category = Lane.Rare)]
    public async Task Daemon_without_model_v1_is_served_and_a_lease_says_what_works(bool is2x)
    {
        using RawOldDaemon daemon = new(is2x);
        await using (GatewayProcess live = await GatewayProcess.StartAsync(
            "--endpoint", daemon.Endpoint, "--assurance", "live", "--max-staleness", "1m"))
        {
            GatewayAnswer answer = await live.UntilAsync("quorate");
            Assert.That(answer.Json.GetProperty("members").GetRawText(), Is.EqualTo("[1,2,3]"));
        }

        await using GatewayProcess leased =
            await GatewayProcess.StartAsync("--endpoint", daemon.Endpoint, "--assurance", "leased");
        GatewayAnswer refused = await leased.GetUntilAsync(
            "/readyz",
            answer => answer.Text("error")?.Contains("There is no lease", StringComparison.Ordinal) == true,
            "the reason");
        Assert.That(refused.Text("error"), Does.Contain("or give --assurance live").And.Not.Contain("Quorum"));
        Assert.That(is2x ? daemon.ModelRequests + daemon.MapRequests : 0, Is.Zero, "a 2.x would have crashed");
    }

    [Test]
    public async Task Status_has_the_cluster()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        GatewayAnswer answer = await gateway.GetUntilAsync(
            "/status",
            each => each.Json.GetProperty("nodes").GetArrayLength() == 3
                && each.Text("clusterName") is not null
                && each.Json.GetProperty("votes").ValueKind == JsonValueKind.Object
                && each.Json.GetProperty("changes").GetArrayLength() > 0,
            "all parts of the status");
        JsonElement status = answer.Json;
        Assert.Multiple(() =>
        {
            Assert.That(status.GetProperty("clusterName").GetString(), Is.EqualTo("simulated"));
            Assert.That(status.GetProperty("localNode").GetInt32(), Is.EqualTo(1));
            Assert.That(status.GetProperty("votes").GetProperty("quorum").GetInt32(), Is.EqualTo(2));
            Assert.That(status.GetProperty("nodes")[1].GetProperty("name").GetString(), Is.EqualTo("node2"));
        });
    }

    [Test]
    public async Task Without_a_daemon_it_serves_and_says_why_and_follows_when_one_comes()
    {
        await Simulator.DisposeAsync();
        await using GatewayProcess gateway = await StartLiveAsync();
        GatewayAnswer answer = await gateway.GetUntilAsync(
            "/readyz", each => each.Text("reason") == "disconnected" && each.Text("error") is not null, "the reason");
        Assert.That(answer.Code, Is.EqualTo(503));
        Assert.That((await gateway.GetAsync("/metrics")).Body, Does.Contain("quorum_state{state=\"unknown\"} 1\n"));
        Assert.That((await gateway.GetAsync("/status")).Code, Is.EqualTo(200));
        await gateway.UntilLoggedAsync("Nobody listens");
        await using QuorumSimulator late = QuorumSimulator.Start(new() { Address = Simulator.Address });
        await gateway.UntilAsync("quorate");
        Assert.That(gateway.Process.Error.Split("Nobody listens"), Has.Length.EqualTo(2), "said once");
    }

    // Each attempt to connect has a folder with a random name, which the error tells.
    [Test]
    public async Task Problem_is_logged_once_although_each_attempt_has_another_text()
    {
        await using GatewayProcess gateway = await StartLiveAsync("--shm-dir", Folder);
        HashSet<string> errors = new(StringComparer.Ordinal);
        await gateway.GetUntilAsync(
            "/readyz",
            answer => answer.Text("error") is { } text && IsMissingFile(text) && errors.Add(text) && errors.Count == 4,
            "several attempts");

        // On a busy machine an attempt can time out, and the problem is news again after that.
        bool[] lines = [.. gateway.Process.Error.Split("quorum state is unknown").Skip(1).Select(IsMissingFile)];
        Assert.That(lines, Has.Some.True, gateway.Process.Error);
        Assert.That(lines.Zip(lines.Skip(1)), Has.None.EqualTo((true, true)), gateway.Process.Error);

        static bool IsMissingFile(string error) => error.Contains("does not exist here", StringComparison.Ordinal);
    }

    // As ha_cluster_exporter counts: its users' alerts would fire at each planned stop.
    [Test]
    public async Task Node_that_is_gone_is_no_error_of_a_ring_and_a_cut_link_is()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        Simulator.Cluster.Leave(3);
        await UntilAsync("quorum_link_up{node=\"node3\",node_id=\"3\",link=\"0\"} 0\n", "ring_errors 0\n");
        Simulator.Cluster.SetLink(2, 0, connected: false);
        await UntilAsync("quorum_link_up{node=\"node2\",node_id=\"2\",link=\"0\"} 0\n", "ring_errors 1\n");

        Task UntilAsync(string link, string errors) => gateway.GetUntilAsync(
            "/metrics",
            answer => answer.Body.Contains(link, StringComparison.Ordinal)
                && answer.Body.Contains("ha_cluster_corosync_" + errors, StringComparison.Ordinal),
            link + errors);
    }
}
