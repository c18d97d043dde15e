using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What status, check, nodes and leaders say beside Pacemaker, and their exit codes.</summary>
[UnsupportedOSPlatform("windows")]
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PacemakerCommandTests
{
    // A stand-in for cibadmin, and the beginning and the end of what crm_simulate says when node3 stops.
    private const string Cib = "echo '<cib><status><node_state uname=\"node3\"/></status></cib>'";
    private const string Start = "<pacemaker-result><node name=\"node3\" shutdown=\"true\"/>";
    private const string End = "<status code=\"0\"/></pacemaker-result>";

    private static readonly string Stopped = FakeCrmMon.Outcomes["NotRunning"].Script;

    [Test]
    public async Task Pacemaker_that_was_stopped_on_all_nodes_leaves_the_answer_open()
    {
        await using RecordedCluster cluster = new(script: Stopped);
        cluster.Corosync.SetKey($"uidgid.gid.{RecordedCluster.Haclient ?? "105"}", CmapValue.Of(1u));
        CommandResult result = await cluster.RunAsync("check --without 3 --json");
        JsonElement json = JsonElement.Parse(result.Output);
        Assert.That(result.ExitCode, Is.EqualTo(2));
        Assert.That(json.GetProperty("without").GetProperty("servicesStay").ValueKind, Is.EqualTo(JsonValueKind.Null));
        Assert.That(json.GetProperty("pacemakerError").GetString(), Is.EqualTo("Pacemaker does not run on this node"));
    }

    [TestCase("check --without 3 --services", false, 2, "there is no Pacemaker to ask")]
    [TestCase("check --without 3 --quiet", true, 2, "Pacemaker does not run on this node")]
    [TestCase("check", true, 0, @"\Aquorate\n\z")]
    public async Task Answer_is_open_only_if_Pacemaker_counts(string command, bool isInUse, int code, string output)
    {
        await using RecordedCluster cluster = new(script: Stopped);
        await (isInUse ? cluster.StartControllerAsync() : Task.CompletedTask);
        CommandResult result = await cluster.RunAsync(command);
        Assert.That(result.Output + result.Error, Does.Match(output));
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [TestCase("check --without 3", 1, "only corosync has node2. Pacemaker is in maintenance mode")]
    [TestCase("status", 0, "(?s)lists of nodes differ: only corosync has node2.*the whole cluster \\(maintenance")]
    [TestCase("nodes", 0, "(?s)node1.*maintenance\n.*node2.*not known to Pacemaker\n")]
    [TestCase("leaders", 0, "lead: node")]
    public async Task Node_that_only_corosync_lists_changes_no_other_answer(string command, int code, string words)
    {
        string answer = Regex.Replace(RecordedCluster.AnswerOf("maintenance"), "<node name=\"node2\".* online=.*", "")
            .Replace("\"node2\"", "\"node1\"", StringComparison.Ordinal);
        await using RecordedCluster cluster = new(script: $"cat <<'END'\n{answer}\nEND");
        cluster.Program("cibadmin", "echo '<xpath-query/>'");
        CommandResult result = await cluster.RunAsync(command);
        Assert.That(result.Output, Does.Match(words), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    // cibadmin's answer has crm_config if yellow keeps no service away.
    [TestCase("red", "echo '<crm_config/>'", 1)]
    [TestCase("yellow", "echo '<cib/>'", 1)]
    [TestCase("yellow", "echo '<xpath-query><cib/><crm_config/></xpath-query>'", 0)]
    public async Task Node_in_bad_health_takes_no_services(string colour, string cibadmin, int code)
    {
        string answer = FakeCrmMon.Answer().Replace(" type=", $" health=\"{colour}\" type=", StringComparison.Ordinal);
        await using RecordedCluster cluster = new(script: $"echo '{answer}'");
        cluster.Program("cibadmin", cibadmin);
        CommandResult result = await cluster.RunAsync("check --without 3");
        Assert.That(result.ExitCode, Is.EqualTo(code), result.Error);
        Assert.That(
            result.Output, code == 1 ? Does.Contain($"node1 (health is {colour})") : Does.Not.Contain("health"));
    }

    [Test]
    public async Task Yellow_health_whose_meaning_cannot_be_asked_leaves_the_answer_open()
    {
        string answer = FakeCrmMon.Answer().Replace(" type=", " health=\"yellow\" type=", StringComparison.Ordinal);
        await using RecordedCluster cluster = new(script: $"echo '{answer}'");
        cluster.Program("cibadmin", "echo out of luck >&2; exit 1");
        CommandResult result = await cluster.RunAsync("check --without 3");
        Assert.That(result.Output, Does.Contain("is not known").And.Contain("out of luck"), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(2));
    }

    [Test]
    public async Task Answer_without_resources_does_not_mean_that_nothing_runs()
    {
        string answer = FakeCrmMon.Answer().Replace("<resources/>", "", StringComparison.Ordinal);
        await using RecordedCluster cluster = new(script: $"echo '{answer}'");
        CommandResult result = await cluster.RunAsync("check --without 3 --services");
        Assert.That(result.Output, Does.Contain("crm_mon did not list them"));
        Assert.That(result.ExitCode, Is.EqualTo(2));
    }

    [TestCase("back-before-its-fencing", "node2", 1, "node3 counts as leaving, because its fencing is pending")]
    [TestCase("back-before-its-fencing", "node3", 0, "Stays quorate without node3")]
    [TestCase("stop-all", "node3", 1, "stop-all-resources")]
    [TestCase("guest", "guest", 0, "Stays quorate without guest: remote and guest nodes have no vote.")]
    [TestCase("healthy", "node3 --services", 2, "cibadmin ended without an answer")]
    public async Task Node_may_be_taken_down_if_Pacemaker_leaves_the_others_running(
        string state, string nodes, int code, string words)
    {
        await using RecordedCluster cluster = new(state);
        CommandResult result = await cluster.RunAsync("check --without " + nodes);
        Assert.That(result.Output, Does.Contain(words), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [Test]
    public async Task Name_of_a_guest_node_goes_before_a_host_name_in_an_address()
    {
        await using RecordedCluster cluster = new("guest");
        cluster.Corosync.SetKey("nodelist.node.2.ring0_addr", Protocol.CmapValue.Of("guest.example.test"));
        CommandResult result = await cluster.RunAsync("check --without guest");
        Assert.That(result.Output, Does.Contain("guest nodes have no vote"), result.Error);
    }

    [TestCase("", 0)]
    [TestCase(" --services", 1)]
    public async Task Service_with_nowhere_to_go_is_named_and_counts_on_request(string flag, int code)
    {
        await using RecordedCluster cluster = new("bound-to-one-node");
        string copy = Path.Combine(cluster.Folder, "copy");
        cluster.Program("cibadmin", Cib);
        cluster.Program("crm_simulate", $"env >'{copy}'; grep -q shutdown \"$5\" && echo '{Start}<actions/>{End}'");
        CommandResult result = await cluster.RunAsync("check --without 3" + flag);
        Assert.That(result.Output, Does.Contain("\n  web has nowhere to go\n"), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
        string[] variables = [.. File.ReadLines(copy).Where(static line => Regex.IsMatch(line, "^(CIB|PCMK)_"))];
        Assert.That(variables, Has.Length.EqualTo(1).And.All.StartWith("CIB_shadow_dir=/"));
        Assert.That(variables[0].Split('=')[1], Does.Not.Exist, "the folder for the copy of the configuration");
    }

    // crm_mon answers only after node2 has come back, and so late that corosync is asked again.
    [Test]
    public async Task Yes_that_comes_after_a_slow_Pacemaker_has_no_forecast_and_is_unknown()
    {
        string answer = RecordedCluster.AnswerOf("bound-to-one-node");
        await using RecordedCluster cluster = new();
        await cluster.StartControllerAsync();
        cluster.Corosync.Cluster.Kill(2);

        // cibadmin is asked why a service is stopped. By then the command has corosync's first answer.
        string asked = Path.Combine(cluster.Folder, "cibadmin-asked");
        string back = Path.Combine(cluster.Folder, "back");
        string stopped = "<resources><resource id=\"idle\" resource_agent=\"ocf:a:b\" role=\"Stopped\"/>";
        cluster.Program(
            "crm_mon", $"cat <<'END'\n{answer.Replace("<resources>", stopped, StringComparison.Ordinal)}\nEND");
        cluster.Program("cibadmin", $": >'{asked}'; until [ -e '{back}' ]; do sleep 0.1; done; sleep 3; exit 105");
        Task<CommandResult> running = cluster.RunAsync("check --without 3");
        await Wait.UntilAsync(() => File.Exists(asked), "the question to cibadmin");
        cluster.Corosync.Cluster.Join(2);
        await File.WriteAllTextAsync(back, "");
        CommandResult result = await running;
        Assert.That(result.Output, Does.StartWith("Stays quorate").And.Contain("the cluster changed"), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(2));
    }

    [TestCase("crm_mon", "status", 0)]
    [TestCase("crm_mon", "check --without 3", 2)]
    [TestCase("cibadmin", "check --without 3 --services", 2)]
    [TestCase("crm_simulate", "check --without 3 --services", 2)]
    public async Task Tool_that_cannot_be_started_is_named_and_Pacemaker_is_not_blamed(
        string tool, string command, int code)
    {
        await using RecordedCluster cluster = new("bound-to-one-node");
        await cluster.StartControllerAsync();
        cluster.Program("cibadmin", Cib);
        File.SetUnixFileMode(Path.Combine(cluster.Folder, tool), UnixFileMode.UserRead);
        CommandResult result = await cluster.RunAsync(command);
        Assert.That(result.Output, Does.Contain($"/{tool} cannot be started (Permission denied)"), result.Error);
        Assert.That(result.Output, Does.Not.Contain("does not answer").And.Not.Contain("--timeout"));
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [TestCase(true, "services ip, web, afterweb and vip (stopped: needs the ticket siteA")]
    [TestCase(false, "Service web is stopped, and whether that is intended is not known: the program cibadmin ended")]
    public async Task Status_asks_cibadmin_why_a_service_is_stopped(bool answers, string words)
    {
        await using RecordedCluster cluster = new("passive-site");
        string constraints = RecordedCluster.AnswerOf("passive-site.constraints");
        cluster.Program("cibadmin", answers ? $"cat <<'END'\n{constraints}\nEND" : "exit 105");
        CommandResult result = await cluster.RunAsync("status");
        Assert.That(result.Output, Does.Contain(words), result.Error);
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
