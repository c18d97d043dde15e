using System.Runtime.Versioning;
using System.Xml;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What is read from crm_simulate: where services go, and why a node was fenced.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class SchedulerAnswerTests
{
    private static readonly PacemakerView Cluster = new()
    {
        Nodes = [new(new NodeId(1), "node1"), new(new NodeId(2), "node2"), new(new NodeId(3), "node3")],
        Services =
        [
            new("switch", "stonith:fence_switch") { Instances = [On("node1")] },
            new("web", "") { Instances = [On("node1")] },
            new("fs", "") { Instances = [On("node2")] },
            new("db", "") { Instances = [On("node1") with { IsPromoted = true }, On("node2")], IsClone = true },
            new("ping", "") { Instances = [On("node1"), On("node2")], IsClone = true },
        ],
    };

    // The actions are as Pacemaker 2.1.5 writes them.
    [TestCase("", "! web has nowhere to go", "! db runs on node2, and is promoted nowhere", "ping runs on node2")]
    [TestCase(
        """
        <rsc_action action="start" resource="web" node="node2"/>
        <rsc_action action="promote" resource="db:0" role="Unpromoted" next-role="Promoted" source="node2"/>
        <rsc_action action="stop" resource="fs" node="node2" reason="unrunnable billing start"/>
        """,
        "! fs stops on node2 too", "web moves to node2", "db is promoted on node2", "ping runs on node2")]
    [TestCase(
        """
        <rsc_action action="start" resource="web" node="node2" blocked="true"/>
        <rsc_action action="move" resource="fs" source="node2" dest="node3"/>
        <rsc_action action="promote" resource="db:1" role="Stopped" next-role="Promoted" dest="node3"/>
        <rsc_action action="restart" resource="ping:1" source="node2"/>
        """,
        "! web has nowhere to go", "fs moves from node2 to node3", "db is promoted on node3", "ping runs on node2")]
    public void Services_that_change_are_listed_and_the_stranded_ones_first(string actions, params string[] lines)
    {
        ServicePlan plan = new(["node1"]);
        using XmlReader reader = XmlReader.Create(new StringReader($"<actions>{actions}</actions>"));
        while (reader.Read())
        {
            plan.Read(reader);
        }

        Assert.That(
            plan.MovesOf(Cluster).Select(static move => $"{(move.IsStranded ? "! " : "")}{move.Service} {move.Text}"),
            Is.EqualTo(lines));
    }

    [Test]
    public void Inputs_of_a_fencing_are_the_last_warnings_before_its_end()
    {
        DateTimeOffset end = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
        DirectoryInfo folder = Directory.CreateTempSubdirectory("pengine-");
        try
        {
            foreach ((string name, double seconds) in ((string, double)[])
                [("warn-0", -3600), ("error-0", -20), ("input-7", -1), ("warn-1", 0.5), ("warn-2", 2)])
            {
                string path = Path.Combine(folder.FullName, $"pe-{name}.bz2");
                File.WriteAllText(path, "");
                File.SetLastWriteTimeUtc(path, end.UtcDateTime.AddSeconds(seconds));
            }

            Assert.That(
                FencingReasons.InputsBefore(end, folder.FullName).Select(static file => file.Name),
                Is.EqualTo((string[])["pe-warn-1.bz2", "pe-error-0.bz2"]));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [TestCase("node3", "my_fs failed there; its monitor failed on node3 at 2016-12-25 18:27 UTC (timed out)")]
    [TestCase("node2", null)]
    public void Reason_of_a_fencing_has_the_failure_that_led_to_it(string node, string? reason)
    {
        FencingDecision decision = new(node);
        using XmlReader reader = XmlReader.Create(new StringReader("""
            <pacemaker-result>
              <failure op_key="web_start_0" node="node3" exitstatus="error" status="complete" task="start"/>
              <failure op_key="my_fs_monitor_2000" node="node3" exitstatus="error" exitreason="" status="Timed Out"
                last-rc-change="2016-12-25 18:27:01Z" task="monitor"/>
              <node_action task="Fence (reboot)" node="node3" reason="my_fs failed there"/>
              <node_action task="Shutdown" node="node2" reason="none"/>
            </pacemaker-result>
            """));
        while (reader.Read())
        {
            decision.Read(reader);
        }

        Assert.That(decision.Reason, Is.EqualTo(reason));
    }

    private static ServiceInstance On(string node) => new([node], false, false, false, false);
}
