using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What status says below its table, for answers of a real crm_mon.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ProblemTests
{
    private const string Services = " See 'crm_mon -1rf'.";
    private const string History = " See 'stonith_admin --history node3 --verbose'.";

    // members: how many nodes corosync has. In the lines, * stands for any text.
    [TestCase("healthy", 3)]
    [TestCase("guest", 3)]
    [TestCase("bundle", 3)]
    [TestCase("bundle-in-standby", 3, "Pacemaker: node1 (standby), db-bundle-0 (offline).")]
    [TestCase("standby-and-stopped", 3, "Service web is stopped." + Services, "Pacemaker: node3 (standby).")]
    [TestCase("unmanaged", 3, "Pacemaker: service web (unmanaged).")]
    [TestCase("disabled", 3, "Pacemaker: service web (disabled).")]
    [TestCase(
        "recovered", 3, "Service web runs on node3, but its monitor failed on node3 at * (not running)." + Services)]
    [TestCase(
        "start-fails", 3, "Service web is stopped: start failed on * (error: it can't start), and * more." + Services)]
    [TestCase("no-fencing", 3, "Pacemaker: fencing is disabled. If a node hangs or is cut off*")]
    [TestCase(
        "blocked", 3, "Service web is blocked on node3: stop failed on node3 at *" + Services, "*fencing is disabled*")]
    [TestCase("maintenance", 3, "Pacemaker: the whole cluster (maintenance: *).")]
    [TestCase("node-maintenance", 3, "Pacemaker: node3 (maintenance).")]
    [TestCase("stop-all", 3, "Pacemaker: the whole cluster (stop-all-resources: *).")]
    [TestCase("pending", 3, "Pacemaker: node3 (pending: Pacemaker is stopped or joining).")]
    [TestCase("off-in-standby", 2, "Pacemaker: node3 (left in order, standby).")]
    [TestCase("guest-in-standby", 3, "Pacemaker: guest (standby).")]
    [TestCase(
        "fencing-fails",
        3,
        "Fencing of node3 failed * It is still a member, but do not count on its vote." + History,
        "Service disk has failed: monitor failed on node3 *",
        "Pacemaker: node3 (to be fenced).")]
    [TestCase(
        "lost",
        2,
        "Fencing of node3 is pending. Its services start nowhere else until it is fenced." + History,
        "Pacemaker: node3 (not fenced yet: resources wait).")]
    [TestCase(
        "fenced",
        2,
        "Pacemaker: node3 (off, last fenced at * UTC).",
        "node3 was fenced at * UTC, asked by Pacemaker on node*, after * failed tr*")]
    public void Status_has_a_line_for_each_problem_and_the_worst_first(string state, int members, params string[] lines)
    {
        // A fencing of a node that is back is shown for some days only. So fencings of earlier states are left out.
        string answer = string.Join('\n', RecordedCluster.AnswerOf(state).Split('\n')
            .Where(line => state is "fenced" or "fencing-fails"
                || !line.Contains("completed=", StringComparison.Ordinal)));
        string[] said = Sentences(Cluster(members), RecordedCluster.Parse(answer)!);
        Assert.That(said, Has.Length.EqualTo(lines.Length), string.Join('\n', said));
        foreach ((string line, string pattern) in said.Zip(lines))
        {
            Assert.That(line, Does.Match($"^{Regex.Escape(pattern).Replace("\\*", ".*", StringComparison.Ordinal)}$"));
        }
    }

    [Test]
    public void Service_that_the_configuration_keeps_stopped_is_no_problem_and_a_banned_one_has_its_reason()
    {
        const string Banned = "is stopped, and is banned from every available node";
        const string NoTicket = "needs the ticket siteA, which is not granted here";
        string[] expected =
        [
            $"Service night {Banned} (constraint not-by-day)." + Services,
            "Service afternight is stopped, and needs night, which is stopped." + Services,
            $"Service optional {Banned} (constraint cli-ban-optional)." + Services,
            $"Pacemaker: service off (disabled), services ip, web, afterweb and vip (stopped: {NoTicket}), "
                + "services withoff and inset (stopped: needs off, which is disabled), "
                + "service tagged (stopped: needs the ticket siteB, which is not granted here), "
                + $"service db (unpromoted: {NoTicket}), service copy (unpromoted: has promoted-max=0).",
        ];
        Assert.That(Sentences(Cluster(3), PassiveSite("")), Is.EqualTo(expected));
    }

    [TestCase("<ticket_state id='siteA' granted='true'/>", true)]
    [TestCase("<ticket_state id='siteA' granted='true' standby='true'/>", false)]
    [TestCase("<ticket_state id='siteA' granted='false'/>", false)]
    public void Stopped_service_is_a_problem_if_the_site_has_its_ticket(string ticket, bool isProblem) => Assert.That(
        ClusterProblems.Of(Cluster(3), PassiveSite(ticket)).Select(static problem => problem.Service)
            .Intersect(["ip", "web", "afterweb", "db", "vip"]).Count(),
        Is.EqualTo(isProblem ? 5 : 0));

    [TestCase(1, true)]
    [TestCase(4, false)]
    public void Fencing_of_a_node_that_is_back_is_shown_for_three_days(int days, bool isShown)
    {
        PacemakerView view = RecordedCluster.ViewOf("healthy");
        Fencing fencing = new("stonith_admin", "node2", DateTimeOffset.UtcNow.AddDays(-days));
        view = view with { Nodes = [view.Nodes[0] with { Fencings = new(fencing, [], false) }, .. view.Nodes.Skip(1)] };
        Assert.That(
            Sentences(Cluster(3), view),
            isShown ? Has.One.Match("^node1 was fenced at .*, asked by stonith_admin on node2.$") : Is.Empty);
    }

    [Test]
    public async Task Link_that_is_down_is_a_problem_unless_its_node_is_absent()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.Cluster.SetLink(3, 0, connected: false);
        simulator.Cluster.Kill(2);
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        const string Expected = "{'problems':[{'kind':'linkDown','node':'node3','service':null,"
            + "'text':'Link 0 to node3 is down.','command':'quorum links'}]}";
        Assert.That(
            JsonFields.Line(json => json.WriteProblems(ClusterProblems.Of(view, null))),
            Is.EqualTo(Expected.Replace('\'', '"')));
    }

    [TestCase("127.0.1.1", "10.0.0.2", false, "This node's address is 127.0.1.1, which no other node can reach")]
    [TestCase("::1", "fd00::2", false, "This node's address is ::1, which no other node can reach")]
    [TestCase("10.0.0.1", "127.0.1.1", false, "The address of node2 is 127.0.1.1 here, which is this machine")]
    [TestCase("10.0.0.1", "10.0.0.1", false, "The address of node2 is 10.0.0.1 here, which is this machine")]
    [TestCase("10.0.0.1", "10.0.0.2", true, "node2 answers on its link, but is no member")]
    [TestCase("10.0.0.1", "10.0.0.2", false, "corosync-quorumtool -e 1")]
    [TestCase("127.0.0.1", "127.0.0.2", false, "corosync-quorumtool -e 1")]
    public async Task Node_that_sees_why_it_is_alone_is_not_told_to_force_quorum(
        string own, string other, bool answers, string words)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.Cluster.Kill(2);
        simulator.Cluster.Kill(3);
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        view = view with
        {
            Nodes =
            [
                view.Nodes[0] with { Addresses = [own] },
                view.Nodes[1] with { Addresses = [other], IsReachable = answers },
                view.Nodes[2] with { Addresses = [] },
            ],
        };
        using StringWriter writer = new();
        StatusText.Write(writer, new StatusReport { Details = new() { View = view, Explanation = view.Explain() } });
        Assert.That(writer.ToString().Split('\n'), Has.One.Contain(words));
        Assert.That(view.Explain().Remedy, Does.Contain(words));
        if (!words.Contains("-e 1", StringComparison.Ordinal))
        {
            Assert.That(writer.ToString() + view.Explain().Remedy, Does.Not.Contain("corosync-quorumtool"));
            Assert.That(
                JsonFields.Line(json => json.WriteProblems(ClusterProblems.Of(view, null))),
                Does.Contain("\"kind\":\"nodeIsolated\",\"node\":\"node1\"").And.Contain("do not force quorum"));
        }
    }

    [Test]
    public async Task Member_whose_id_a_reload_has_changed_is_not_taken_for_absent()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey("nodelist.node.1.nodeid", CmapValue.Of(12u));
        simulator.Cluster.Kill(3);
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        Assert.That(view.Explain().Text, Does.Contain("not in the node list").And.Contain("restarted"));
        Assert.That(view.Explain().Without([new NodeId(12)]).StaysQuorate, Is.Null);
        Assert.That(ClusterProblems.Of(view, null).Single().Text, Does.EndWith("corosync.conf: 2."));
    }

    [Test]
    public void Many_problems_do_not_flood_the_screen()
    {
        PacemakerView view = RecordedCluster.ViewOf("healthy");
        view = view with
        {
            Services =
            [
                .. view.Services,
                .. Enumerable.Range(0, 2000).Select(static i => new PacemakerService($"r{i}", [new("", "", "", [])])),
            ],
        };
        Assert.That(Sentences(Cluster(3), view), Has.Length.EqualTo(12).And.One.StartsWith("There are 1989 more"));
    }

    [Test]
    public void Answer_that_cannot_be_evaluated_is_a_problem_and_no_exception() => Assert.That(
        ClusterProblems.Of(Cluster(3), new PacemakerView { Services = [new("without-instances", [])] })[0].Kind,
        Is.EqualTo(ProblemKind.DetailsMissing));

    [Test]
    public void Words_of_an_agent_and_names_of_nodes_can_harm_neither_terminal_nor_shell()
    {
        PacemakerView view = RecordedCluster.Parse(RecordedCluster.AnswerOf("fencing-fails")
            .Replace("node3", "a;reboot", StringComparison.Ordinal)
            .Replace("it can", "&amp;#27;[2J" + new string('x', 5000), StringComparison.Ordinal))!;
        IReadOnlyList<ClusterProblem> problems = ClusterProblems.Of(Cluster(3), view);
        Assert.That(problems[0].Command, Is.EqualTo(@"stonith_admin --history a\;reboot --verbose"));
        Assert.That(problems[1].Text, Does.Contain("?[2J").And.Length.LessThan(500));
    }

    [Test]
    public void Nodes_without_names_have_those_of_Pacemaker_and_guests_are_in_the_text_only()
    {
        ClusterView view = Cluster(3);
        view = view with { Nodes = [.. view.Nodes.Select(static node => node with { Name = null })] };
        PacemakerAnswer pacemaker = RecordedCluster.Answered(RecordedCluster.ViewOf("guest"));
        StatusReport report = new StatusReport { Details = new() { View = view } }.With(pacemaker);
        Assert.That(NodeNames.Find(report.Details.View.Nodes, "node2").Single().Id, Is.EqualTo(new NodeId(2)));

        using StringWriter text = new();
        using StringWriter json = new();
        NodesCommand.Table(view, pacemaker).Write(text, json: false);
        NodesCommand.Table(view, pacemaker).Write(json, json: true);
        Assert.That(text.ToString(), Does.Match("\n2 +node2 ").And.Match("\n- +guest +- +guest +- +online"));
        Assert.That(json.ToString().Trim().Split('\n'), Has.Length.EqualTo(3));
    }

    private static PacemakerView PassiveSite(string tickets)
    {
        XElement cib = XElement.Parse(RecordedCluster.AnswerOf("passive-site.constraints"));
        cib.Add(XElement.Parse($"<tickets>{tickets}</tickets>"));
        return StopReasons.Add(RecordedCluster.ViewOf("passive-site"), cib);
    }

    private static ClusterView Cluster(int members) => new()
    {
        Quorate = true,
        Nodes =
        [
            .. Enumerable.Range(1, 3).Select(id => new ClusterNode
            {
                Id = new NodeId((uint)id),
                Name = $"node{id}",
                State = id <= members ? ClusterNodeState.Member : ClusterNodeState.Absent,
            }),
        ],
    };

    private static string[] Sentences(ClusterView view, PacemakerView pacemaker)
    {
        using StringWriter writer = new();
        StatusText.Write(writer, new StatusReport { Details = new() { View = view } }
            .With(RecordedCluster.Answered(pacemaker)));
        return
        [
            .. writer.ToString().Trim().Split('\n')
                .SkipWhile(static line => !line.StartsWith("node 3", StringComparison.Ordinal)).Skip(1),
        ];
    }
}
