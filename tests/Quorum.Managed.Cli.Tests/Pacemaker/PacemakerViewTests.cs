using System.Runtime.Versioning;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What is read out of crm_mon's answer, also when the answer is broken.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PacemakerViewTests
{
    // Answers of Pacemaker 2.1.5, without what is not read.
    public const string Healthy = """
        <pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --fence-history=3">
          <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-22 14:51:07Z"/>
          <summary>
            <current_dc present="true" version="2.1.5-a3f44794f94" name="node1" id="1" with_quorum="true"/>
            <cluster_options stonith-enabled="true" no-quorum-policy="stop" maintenance-mode="false"/>
          </summary>
          <nodes>
            <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" shutdown="false" type="member"/>
            <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" shutdown="false" type="member"/>
            <node name="guest" id="guest" online="true" type="remote"/>
          </nodes>
          <resources>
            <resource id="pdu" resource_agent="stonith:fence_pdu" role="Started"><node name="node1" id="1" cached="true"/></resource>
          </resources>
          <fence_history>
            <fence_event action="reboot" target="node2" origin="node1" status="failed" completed="2026-12-22 11:59:59Z"/>
            <fence_event action="reboot" target="node2" origin="node1" status="success" completed="2026-12-21 10:00:00Z"/>
            <fence_event action="reboot" target="node2" origin="node1" status="success" completed="2026-12-21 09:00:00Z"/>
          </fence_history>
          <status code="0" message="OK"/>
        </pacemaker-result>
        """;

    private const string Node2 = """<node name="node2" id="2" online="true" standby="false" standby_onfail="false" """
        + """maintenance="false" pending="false" unclean="false" shutdown="false" """;

    [Test]
    public void Nodes_are_those_of_corosync_and_fencings_those_that_succeeded()
    {
        PacemakerView view = Parse(Healthy)!;
        Assert.That(view.Nodes.Select(static node => node.Name), Is.EqualTo((string[])["node1", "node2"]));
        Assert.That(view.Nodes, Has.All.Property(nameof(PacemakerNode.TakesServices)).True);
        Assert.That(view.Find(new NodeId(1))!.WasFenced, Is.False);
        Assert.That(
            view.Find(new NodeId(2))!.FencedAt, Is.EqualTo(new DateTimeOffset(2026, 12, 21, 10, 0, 0, TimeSpan.Zero)));
        Assert.That((view.HasFencing, view.IsInMaintenance), Is.EqualTo((true, false)));
    }

    [TestCase("online='true'", true, null)]
    [TestCase("online='true'", false, null, Description = "Pacemaker notices a loss a little later")]
    [TestCase("online='true' standby='true'", true, "standby")]
    [TestCase("online='true' standby_onfail='true'", true, "standby")]
    [TestCase("online='true' maintenance='true'", true, "maintenance")]
    [TestCase("online='true' standby='true' maintenance='true'", true, "standby, maintenance")]
    [TestCase("online='true' standby='true' pending='true'", true, "pending: Pacemaker is stopped or joining")]
    [TestCase("online='true' shutdown='true'", true, "shutting down")]
    [TestCase("online='false' standby='true'", false, "off, last fenced at 2026-12-21 10:00 UTC, standby")]
    [TestCase("online='true' unclean='true'", true, "to be fenced")]
    [TestCase("online='false' unclean='true'", false, "not fenced yet: resources wait")]
    [TestCase("online='false'", true, "Pacemaker does not run")]
    [TestCase("online='false'", false, "off, last fenced at 2026-12-21 10:00 UTC")]
    public void Node_is_described_in_a_few_words(string state, bool isMember, string? words)
    {
        string changed = Healthy.Replace(Node2, $"""<node name="node2" id="2" {state} """, StringComparison.Ordinal)
            .Replace("2026-12-21", "2016-12-21", StringComparison.Ordinal);
        Assert.That(
            Parse(changed)!.Find(new NodeId(2))!.Describe(isMember),
            Is.EqualTo(words?.Replace("2026", "2016", StringComparison.Ordinal)));
    }

    // Measured: without a coordinator each node is "unclean" and not "online", also the own one.
    [Test]
    public void Nodes_of_a_Pacemaker_that_starts_are_not_known([Values] bool isMember)
    {
        PacemakerView view = Parse(Healthy
            .Replace("present=\"true\"", "present=\"false\"", StringComparison.Ordinal)
            .Replace("online=\"true\"", "online=\"false\"", StringComparison.Ordinal)
            .Replace("unclean=\"false\"", "unclean=\"true\"", StringComparison.Ordinal))!;
        Assert.That(
            view.Nodes.Select(node => node.Describe(isMember)), Has.Exactly(2).EqualTo("Pacemaker is starting"));
        Assert.That(view.Nodes, Has.All.Property(nameof(PacemakerNode.TakesServices)).False);
    }

    [Test]
    public void Node_without_a_fencing_left_in_order_where_lost_nodes_are_fenced()
    {
        PacemakerNode node = new(new NodeId(2), "node2");
        Assert.That(node.Describe(isMember: false), Is.EqualTo("left in order"));
        Assert.That(node.Describe(isMember: false, hasFencing: false), Is.EqualTo("not fenced: fencing is disabled"));
    }

    // corosync's command alone gives quorum, and no service.
    [TestCase(false, "stonith_admin --confirm node2")]
    [TestCase(true, "pcs quorum unblock")]
    public async Task Way_back_of_a_node_that_was_restarted_alone_starts_its_services(bool hasPcs, string command)
    {
        SimulatedCluster cluster = new(2) { Quorum = new() { TwoNode = true } };
        cluster.Kill(1);
        cluster.Kill(2);
        cluster.Join(1);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        PacemakerView pacemaker = Parse(Healthy.Replace(
            Node2, """<node name="node2" id="2" online="false" unclean="true" """, StringComparison.Ordinal))!;
        Assert.That(PacemakerText.Remedy(view.Explain(), pacemaker, view, hasPcs), Does.Contain($"'{command}'"));
    }

    [Test]
    public async Task Advised_confirmation_quotes_the_name_of_the_node()
    {
        SimulatedCluster cluster = new(2);
        cluster.Kill(2);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        view = view with { Nodes = [view.Nodes[0], view.Nodes[1] with { Name = "db2;reboot" }] };
        Assert.That(
            PacemakerText.Remedy(view.Explain(), new PacemakerView(), view, hasPcs: false),
            Does.Contain(@"'stonith_admin --confirm db2\;reboot'"));
    }

    // Pacemaker has a node unfenced when it joins, if its fencing takes away disks.
    [Test]
    public void Node_that_was_only_unfenced_was_not_fenced()
    {
        PacemakerView view = Parse(Healthy.Replace("action=\"reboot\"", "action=\"on\"", StringComparison.Ordinal))!;
        Assert.That(view.Find(new NodeId(2)), Has.Property(nameof(PacemakerNode.WasFenced)).False
            .And.Property(nameof(PacemakerNode.FencedAt)).Null);
    }

    // Pacemaker 3 has both names, and a later one may have the first alone.
    [TestCase("fencing-enabled='false' stonith-enabled='false'", false)]
    [TestCase("fencing-enabled='false'", false)]
    [TestCase("stonith-enabled='false'", false)]
    [TestCase("fencing-enabled='true'", true)]
    [TestCase("", true)]
    public void Fencing_is_known_by_both_names(string options, bool hasFencing) => Assert.That(
        Parse(Healthy.Replace("stonith-enabled=\"true\"", options, StringComparison.Ordinal))!.HasFencing,
        Is.EqualTo(hasFencing));

    [Test]
    public void What_a_later_Pacemaker_adds_is_skipped()
    {
        string later = Healthy
            .Replace("<nodes>", "<nodes new='1'><new><node name='x' id='9'/></new>", StringComparison.Ordinal)
            .Replace("<summary>", "<new><nodes><node name='x' id='9'/></nodes></new><summary new='1'>", StringComparison.Ordinal)
            .Replace("type=\"member\"", "type=\"member\" new=\"1\"", StringComparison.Ordinal);
        Assert.That(string.Concat(Parse(later)!.Nodes), Is.EqualTo(string.Concat(Parse(Healthy)!.Nodes)));
    }

    // When a node is gone it is too late to say it.
    [TestCase(1, false)]
    [TestCase(2, true)]
    [TestCase(3, true)]
    public async Task Status_of_several_nodes_says_at_once_that_fencing_is_disabled(int nodes, bool says)
    {
        SimulatedCluster cluster = new(nodes) { Quorum = new() { TwoNode = nodes == 2 } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        using StringWriter writer = new();
        StatusText.Write(writer, new StatusReport
        {
            Details = new()
            {
                View = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint)),
            },
            Pacemaker = RecordedCluster.Answered(Parse(Healthy)! with { HasFencing = false }),
        });
        Assert.That(writer.ToString(), says ? Does.Contain("fencing is disabled") : Does.Not.Contain("fencing"));
    }

    [Test]
    public void Json_of_a_node_has_the_maintenance_of_the_whole_cluster()
    {
        PacemakerView view = Parse(Healthy.Replace(
            "maintenance-mode=\"false\"", "maintenance-mode=\"true\"", StringComparison.Ordinal))!;
        ClusterNode node = new() { Id = new NodeId(2), State = ClusterNodeState.Member };
        const string expected = "{'pacemaker':{'online':true,'standby':false,'maintenance':true,'unclean':false,"
            + "'fencedAt':'2026-12-21T10:00:00Z','text':'maintenance',"
            + "'lastFencing':{'client':'','origin':'node1','delegate':null,'failedTries':0,'reason':null}}}";
        Assert.That(JsonFields.Line(json => view.Write(json, node)), Is.EqualTo(expected.Replace('\'', '"')));
        Assert.That(JsonFields.Line(json => view.Write(json, node with { Id = new NodeId(3) })), Is.EqualTo("{}"));
    }

    [Test]
    public void Truncated_or_foreign_xml_gives_no_view()
    {
        for (int length = 0; length < Healthy.Length - 1; length++)
        {
            Assert.That(Parse(Healthy[..length]), Is.Null, $"cut after {length} characters");
        }

        string entities = """<!DOCTYPE a [<!ENTITY a "aaaaaaaaaa"><!ENTITY b "&a;&a;&a;&a;">]><pacemaker-result>&b;"""
            + "</pacemaker-result>";
        foreach (string text in (string[])[entities, "<html/>", "<pacemaker-result/>", "crm_mon: Error", "\0"])
        {
            Assert.That(Parse(text), Is.Null, text);
        }
    }

    [Test]
    public void View_is_of_the_cluster_that_shares_a_node_and_contradicts_in_no_member()
    {
        Assert.That(IsOf(Cluster((1, "node1"), (2, "NODE2"))));
        Assert.That(IsOf(Cluster((1, null), (2, null))));
        Assert.That(IsOf(Cluster((1, "node1"), (3, "node3"))));
        Assert.That(IsOf(Cluster((3, "node3"))), Is.False);
        Assert.That(IsOf(new ClusterView()), Is.False);
        ClusterView renamed = Cluster((1, "node1"), (2, "other"));
        Assert.That(IsOf(renamed), Is.False);
        ClusterNode absent = renamed.Nodes[1] with { State = ClusterNodeState.Absent };
        Assert.That(IsOf(renamed with { Nodes = [renamed.Nodes[0], absent] }));

        static bool IsOf(ClusterView view) => RecordedCluster.Answered(Parse(Healthy)!).For(view).View is not null;
    }

    private static ClusterView Cluster(params (uint Id, string? Name)[] nodes) => new()
    {
        Nodes = [.. nodes.Select(static node => new ClusterNode { Id = new NodeId(node.Id), Name = node.Name })],
    };

    private static PacemakerView? Parse(string text) => RecordedCluster.Parse(text);
}
