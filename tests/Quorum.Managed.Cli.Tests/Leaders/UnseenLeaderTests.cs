using System.Runtime.Versioning;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>"Nobody leads" invites a start by hand, so a node that cannot see the leader must not say it.</summary>
[UnsupportedOSPlatform("windows")]
[Category(Lane.Slow)]
public sealed class UnseenLeaderTests
{
    [TestCase("leaders", true)]
    [TestCase("leaders --json", true)]
    [TestCase("leaders billing", true)]
    [TestCase("leaders", false)]
    [TestCase("leaders billing --json", false)]
    public async Task Node_without_quorum_does_not_know_who_leads(string command, bool hasCandidate)
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection candidate = await JoinAsync(cluster, hasCandidate ? "billing" : null);
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);

        CommandResult result = await cluster.RunAsync(command);

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((2, "")), result.Error);
        Assert.That(result.Error, Does.StartWith("quorum: cannot tell who leads").And.Contain("not quorate"));
    }

    [TestCase("leaders", true)]
    [TestCase("leaders billing --json", true)]
    [TestCase("leaders billing", false)]
    public async Task Minority_whose_quorum_was_forced_does_not_know_who_leads(string command, bool hasObserver)
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection observer = await JoinAsync(cluster, hasObserver ? "billing" : null);
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);
        cluster.Corosync.Cluster.SetExpectedVotes(1);

        CommandResult result = await cluster.RunAsync(command);

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((2, "")), result.Error);
        Assert.That(result.Error, Does.StartWith("quorum: cannot tell who leads").And.Contain("without a majority"));
    }

    // Node 1 is quorate alone. A fenced node can return without Pacemaker, and two such nodes can elect.
    [TestCase(2, null, ExpectedResult = true)]
    [TestCase(2, "unclean", ExpectedResult = true)]
    [TestCase(2, "online", ExpectedResult = true)]
    [TestCase(2, "without fencing", ExpectedResult = true)]
    [TestCase(2, "off", ExpectedResult = false)]
    [TestCase(3, "off", ExpectedResult = true)]
    public async Task<bool> Leader_on_an_absent_node_is_ruled_out_only_by_fencing(int nodes, string? others)
    {
        SimulatedCluster cluster = new(nodes) { Quorum = new() { TwoNode = nodes == 2 } };
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        cluster.Partition([1]);
        if (nodes > 2)
        {
            cluster.SetExpectedVotes(1);
        }

        string state = others is "unclean" or "online" ? others : "shutdown";
        PacemakerView? pacemaker = others is null
            ? null
            : RecordedCluster.Parse(FakeCrmMon.Answer(node2: state, node3: state))! with
            {
                HasFencing = others != "without fencing",
            };
        ClusterView view = await ClusterView.ReadAsync(PatientOptions.At(simulator.Endpoint));
        Assert.That(view.Quorate, Is.True);
        return UnseenLeader.IsPossible(view, pacemaker);
    }

    [Test]
    public async Task Node_whose_partition_heals_during_the_question_does_not_know_who_leads()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);
        ClusterView before = await ClusterView.ReadAsync(PatientOptions.At(cluster.Corosync.Endpoint));
        cluster.Corosync.Cluster.Heal();
        ClusterView after = await ClusterView.ReadAsync(PatientOptions.At(cluster.Corosync.Endpoint));
        NodeList all = [new(1), new(2), new(3)];

        Assert.That(LeadersCommand.WhyJoinedLate(before, all), Does.Contain("Ask again"));
        Assert.That(LeadersCommand.WhyJoinedLate(after, all), Is.Null);
    }

    // A node that was just cut off says "quorate" until it has formed a ring of its own.
    [Test]
    public async Task Node_that_loses_quorum_during_the_question_does_not_know_who_leads()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection candidate = await JoinAsync(cluster, "billing");

        // The command cannot end before crm_mon has.
        string cut = Path.Combine(cluster.Folder, "cut");
        cluster.Program(
            "crm_mon", $"until [ -e '{cut}' ]; do sleep 0.1; done; {FakeCrmMon.Outcomes["NotRunning"].Script}");
        Task<CommandResult> run = cluster.RunAsync("leaders");
        await Wait.ForAsync(candidate.ReadNotificationsAsync().AnyAsync(static one => one is CpgMessage).AsTask());
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);
        await File.WriteAllTextAsync(cut, "");

        CommandResult result = await run;
        Assert.That((result.ExitCode, result.Output), Is.EqualTo((2, "")), result.Error);
    }

    [Test]
    public async Task Node_without_quorum_still_names_the_leader_that_it_knows()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection candidate = await JoinAsync(cluster, "reports");
        cluster.Corosync.SetKey("quorum_managed.leader.billing", CmapValue.Of("version=1 token=7 since=1"));
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);

        CommandResult named = await cluster.RunAsync("leaders billing");
        CommandResult all = await cluster.RunAsync("leaders");

        Assert.That(named.ExitCode, Is.Zero, named.Error);
        Assert.That(named.Error, Does.Not.Contain("cannot tell"));
        Assert.That(named.Output, Does.StartWith("billing: node1"));
        Assert.That((all.ExitCode, all.Output), Is.EqualTo((2, named.Output)));
        Assert.That(all.Error, Does.Contain("cannot tell who leads reports,"));
    }

    // corosync reports the loss of a node a moment before Pacemaker does.
    [TestCase("unclean", "leaders", 2, "reports: nobody leads\n")]
    [TestCase("unclean", "leaders billing --json", 2, "")]
    [TestCase("unclean", "leaders reports", 1, "reports: nobody leads\n")]
    [TestCase("online", "leaders billing", 2, "")]
    public async Task Leader_resource_on_a_lost_node_is_not_known(string node3, string command, int code, string output)
    {
        string answer = FakeCrmMon.Answer(node3: node3).Replace("<resources/>", """
            <resources>
              <resource id="billing" resource_agent="ocf:quorum:leader" role="Started" active="true" managed="true">
                <node name="node3" id="3"/>
              </resource>
              <resource id="reports" resource_agent="ocf:quorum:leader" role="Stopped" managed="true"/>
            </resources>
            """, StringComparison.Ordinal);
        await using RecordedCluster cluster = new(script: $"echo '{answer}'");
        cluster.Program("cibadmin", "echo '<xpath-query/>'");
        cluster.Corosync.Cluster.Kill(3);

        CommandResult result = await cluster.RunAsync(command);

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((code, output)), result.Error);
        Assert.That(result.Error, Does.Match(
            code == 2 ? "cannot tell who leads billing, .* last saw" : @"\Aquorum: reports: .* not started .*\n\z"));
    }

    private static RecordedCluster WithoutPacemaker() => new(script: FakeCrmMon.Outcomes["NotRunning"].Script);

    // A process of an election that does not lead.
    private static async Task<CpgConnection> JoinAsync(RecordedCluster cluster, string? election)
    {
        CpgConnection member = await CpgConnection.ConnectAsync(PatientOptions.At(cluster.Corosync.Endpoint));
        await member.JoinAsync(election is null ? "other" : "quorum_managed.leaders." + election);
        return member;
    }
}
