using System.Runtime.Versioning;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What status, check, nodes and leaders say beside Pacemaker, and their exit codes.</summary>
[UnsupportedOSPlatform("windows")]
[Category(Lane.Slow)]
public sealed class PacemakerCommandTests
{
    private const string Stopped = "echo 'crm_mon: Connection to cluster failed' >&2; exit 102";
    private const string Refuses = "echo '<pacemaker-result><status code=\"4\"/></pacemaker-result>'; exit 4";
    private const string Silent = "Pacemaker does not answer on this node";

    [TestCase("status", 0)]
    [TestCase("nodes", 0)]
    [TestCase("check --without 3 --quiet", 2)]
    public async Task Pacemaker_that_runs_in_the_cluster_and_does_not_answer_is_named(string command, int code)
    {
        await using RecordedCluster cluster = new(script: Stopped);
        await cluster.StartControllerAsync();
        CommandResult result = await cluster.RunAsync(command);
        Assert.That(result.Output + result.Error, Does.Contain(Silent));
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [Test]
    public async Task Pacemaker_that_was_stopped_on_all_nodes_leaves_the_answer_open()
    {
        await using RecordedCluster cluster = new(script: Stopped);
        cluster.Corosync.SetKey("uidgid.gid.105", CmapValue.Of(1u));
        CommandResult result = await cluster.RunAsync("check --without 3 --json");
        JsonElement json = JsonDocument.Parse(result.Output).RootElement;
        Assert.That(result.ExitCode, Is.EqualTo(2));
        Assert.That(json.GetProperty("without").GetProperty("servicesStay").ValueKind, Is.EqualTo(JsonValueKind.Null));
        Assert.That(json.GetProperty("pacemakerError").GetString(), Does.StartWith(Silent));
    }

    [TestCase("check --without 3", Stopped, false, 0, @"\AStays quorate without node3: [^.]*\.\n\z")]
    [TestCase("check --without 3 --services", Stopped, false, 2, "there is no Pacemaker to ask")]
    [TestCase("check --without 3", Refuses, true, 0, "only root and the group haclient may ask")]
    [TestCase("check", Stopped, true, 0, @"\Aquorate\n\z")]
    public async Task Who_has_no_Pacemaker_or_may_not_ask_it_gets_the_answer_about_votes(
        string command, string script, bool isInUse, int code, string output)
    {
        await using RecordedCluster cluster = new(script: script);
        await (isInUse ? cluster.StartControllerAsync() : Task.CompletedTask);
        CommandResult result = await cluster.RunAsync(command);
        Assert.That(result.Output, Does.Match(output));
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((code, "")));
    }

    [TestCase("back-before-its-fencing", "node2", 1, "node3 counts as leaving, because its fencing is pending")]
    [TestCase("back-before-its-fencing", "node3", 0, "Stays quorate without node3")]
    [TestCase("stop-all", "node3", 1, "stop-all-resources")]
    [TestCase("guest", "guest", 0, "Stays quorate without guest: remote and guest nodes have no vote.")]
    [TestCase("healthy", "node3 --services", 2, "crm_simulate did not say")]
    public async Task Node_may_be_taken_down_if_Pacemaker_leaves_the_others_running(
        string state, string nodes, int code, string words)
    {
        await using RecordedCluster cluster = new(state);
        CommandResult result = await cluster.RunAsync("check --without " + nodes);
        Assert.That(result.Output, Does.Contain(words), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [TestCase("", 0)]
    [TestCase(" --services", 1)]
    public async Task Service_with_nowhere_to_go_is_named_and_counts_on_request(string flag, int code)
    {
        await using RecordedCluster cluster = new("bound-to-one-node");
        string copy = Path.Combine(cluster.Folder, "copy");
        cluster.Program("crm_simulate", $"echo \"$CIB_shadow_dir $*\" >'{copy}'; echo '<pacemaker-result/>'");
        CommandResult result = await cluster.RunAsync("check --without 3" + flag);
        Assert.That(result.Output, Does.Contain("\n  web has nowhere to go\n"), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
        string[] words = (await File.ReadAllTextAsync(copy)).Trim().Split(' ');
        Assert.That(
            words[1..], Is.EquivalentTo((string[])["--run", "--output-as=xml", "--live-check", "--node-down=node3"]));
        Assert.That(words[0], Does.StartWith("/").And.Not.Exist, "the folder for the copy of the configuration");
    }

    [Test]
    public async Task Services_without_nodes_is_wrong_usage()
    {
        CommandRun run = await CommandRun.InvokeAsync("check", "--services");
        Assert.That(run.ExitCode, Is.EqualTo(64));
        Assert.That(run.Error, Does.Contain("--services needs --without"));
    }

    [TestCase("", "off, last fenced at")]
    [TestCase("<node_state uname=\"node3\"/>", "left in order")]
    public async Task Node_that_was_back_after_its_fencing_left_in_order(string records, string words)
    {
        await using RecordedCluster cluster = new("fenced-back-and-stopped");
        cluster.Program("cibadmin", $"echo '<xpath-query><node_state uname=\"node1\"/>{records}</xpath-query>'");
        cluster.Corosync.Cluster.Kill(3);
        CommandResult result = await cluster.RunAsync("nodes");
        Assert.That(result.Output, Does.Match($"node3 .* {words}.* asked by Pacemaker on node"), result.Error);
    }

    [Test]
    public async Task Leader_that_Pacemaker_chose_is_known_without_a_program()
    {
        await using RecordedCluster cluster = new("healthy");
        await cluster.StartControllerAsync();
        cluster.Program("cibadmin", """
            echo '<xpath-query><primitive id="lead"><instance_attributes><nvpair name="name" value="billing"/>
            </instance_attributes></primitive><nvpair name="leader-since-billing" value="1798000000"/></xpath-query>'
            """);
        string node = RecordedCluster.ViewOf("healthy").Services
            .Single(static one => one.Name is "lead").Nodes.Single();
        CommandResult result = await cluster.RunAsync("leaders --json");
        Assert.That(result.ExitCode, Is.Zero, result.Error);
        Assert.That(result.Output, Does.StartWith($$"""{"election":"billing","node":{{node[^1]}},"name":"{{node}}",""")
            .And.Contain("\"since\":\"2026-12-23T04:26:40.000Z\",\"source\":\"pacemaker\""));
    }
}
