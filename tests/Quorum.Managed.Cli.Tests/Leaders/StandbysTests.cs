using System.Runtime.Versioning;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The command says who would take over from a leader, and says only what it knows.</summary>
[UnsupportedOSPlatform("windows")]
[Category(Lane.Slow)]
public sealed class StandbysTests
{
    // A process is its node, its answer, and the group that it is in beside the board. Node 1 leads.
    [TestCase("1 notice elects, 2 Candidate elects, 3 Candidate elects", 2, true, "2 standbys.")]
    [TestCase("1 notice elects, 2 Candidate elects, 3 silent elects", 2, true, "2 standbys.")]
    [TestCase("1 notice elects, 2 Observer, 3 silent", 0, false, "No standby.")]
    [TestCase("1 notice elects, 2 silent elects", 1, false, "1 standby, but none is ready")]
    [TestCase("1 notice elects, 2 waits elects", 1, false, "1 standby, but none is ready")]
    [TestCase("1 notice elects, 1 Candidate elects", 1, false, "1 standby, but none is ready")]
    [TestCase("1 notice elects, 2 busy elects", 1, false, "1 standby, but none is ready")]
    [TestCase("1 notice elects, 2 Stuck elects", 0, false, "No standby.")]
    [TestCase("1 notice elects, 2 Candidate", 0, false, "No standby.")]
    public void Standbys_of_an_elected_leader_are_the_other_candidates(
        string processes, int count, bool hasSuccessor, string words)
    {
        Standbys standbys = Of(LeaderSource.Election, processes);

        Assert.That((standbys.Count, standbys.HasSuccessor), Is.EqualTo((count, hasSuccessor)));
        Assert.That(standbys.Lines.First(), Does.StartWith(words));
    }

    [TestCase("1 notice chosen, 2 Candidate, 3 silent", 1, true, "1 standby.")]
    [TestCase("1 notice chosen, 1 notice, 2 Observer", 0, false, "No standby on another node.")]
    [TestCase("1 notice chosen, 2 silent", null, false, "No standby is known")]
    [TestCase("1 notice chosen, 2 Candidate elects", 0, false, "No standby on another node.")]
    [TestCase("1 notice, 2 Candidate", 1, true, "Pacemaker has chosen node 1, but no program leads there.")]
    [TestCase("1 notice, 2 waits", 1, true, "Pacemaker has chosen node 1, but no program leads there.")]
    [TestCase("1 notice, 2 busy", 1, false, "Pacemaker has chosen node 1, but no program leads there.")]
    [TestCase("1 notice chosen, 2 automatic", 0, false, "No standby on another node.")]
    [TestCase("1 notice, 2 Stopping chosen", 0, false, "Pacemaker has chosen node 1, but no program leads there.")]
    public void Standbys_of_a_chosen_leader_are_the_candidates_that_answer(
        string processes, int? count, bool hasSuccessor, string words)
    {
        Standbys standbys = Of(LeaderSource.Pacemaker, processes);

        Assert.That((standbys.Count, standbys.HasSuccessor), Is.EqualTo((count, hasSuccessor)));
        Assert.That(standbys.Lines.First(), Does.StartWith(words));
    }

    [Test]
    public void List_has_the_standbys_and_not_the_leader() => Assert.That(
        Of(LeaderSource.Election, "1 notice elects, 2 Candidate elects").Lines.Skip(1).Single(),
        Does.EndWith("candidate"));

    // A process in a container has another random number in each group.
    [Test]
    public void Leader_in_a_container_is_not_its_own_standby()
    {
        NodeId node = new(1);
        ElectionProcess[] processes = ElectionProcess.Merge(
            [new(new(node, 0x8000_0001), null), new(new(node, 0x8000_0002), null) { NamesLeader = true }],
            [new(node, 0x8000_0003)],
            []);

        Standbys standbys = Standbys.Of(
            new("billing", node, LeaderSource.Election), processes.Select(static one => new NamedProcess(one, null)));

        Assert.That(standbys.Count, Is.Zero);
    }

    [Test]
    public void Pacemakers_leader_in_a_container_has_answered_beside_an_idle_container([Values] bool isIdleFirst)
    {
        NodeId node = new(1);
        ElectionProcess[] processes = ElectionProcess.Merge(
            [
                new(new(node, 0x8000_0001), null) { NamesLeader = true, IsIdle = isIdleFirst },
                new(new(node, 0x8000_0002), null) { NamesLeader = true, IsIdle = !isIdleFirst },
            ],
            [],
            [new(node, 0x8000_0003)]);

        Standbys standbys = Standbys.Of(
            new("billing", node, LeaderSource.Pacemaker), processes.Select(static one => new NamedProcess(one, null)));

        Assert.That(standbys.HasLeaderAnswered);
    }

    [Test]
    public async Task Chosen_node_without_a_program_is_told_apart_and_still_leads([Values] bool hasProgram)
    {
        await using RecordedCluster cluster = new(script: FakeCrmMon.Outcomes["NotRunning"].Script);
        cluster.Corosync.SetKey("quorum_managed.leader.billing", CmapValue.Of("version=1 token=7 since=1"));
        await using CpgConnection program =
            await CpgConnection.ConnectAsync(PatientOptions.At(cluster.Corosync.Endpoint));
        await program.JoinAsync(hasProgram ? "quorum_managed.leader.billing" : "other");

        CommandResult text = await cluster.RunAsync("leaders");
        CommandResult json = await cluster.RunAsync("leaders --json");

        Assert.That((text.ExitCode, json.ExitCode, json.Error), Is.EqualTo((0, 0, "")), text.Error);
        Assert.That(text.Output, Does.Match(@"\Abilling: node1, since .*, chosen by Pacemaker\n\z"));
        Assert.That(text.Error.Contains("no program leads", StringComparison.Ordinal), Is.EqualTo(!hasProgram));
        Assert.That(json.Output, Does.Contain($"\"programLeads\":{(hasProgram ? "true" : "false")},\"standbys\":0,"));
    }

    private static Standbys Of(LeaderSource source, string processes) =>
        Standbys.Of(new("billing", new NodeId(1), source), processes.Split(", ").Select(Process));

    private static NamedProcess Process(string text, int index)
    {
        string[] words = text.Split(' ');
        Standing? answer = words[1] is "waits" ? new(ElectionRole.Candidate, "this node has no lease")
            : words[1] is "busy" ? Standing.Busy
            : words[1] is "automatic" ? new(ElectionRole.Candidate) { IgnoresPacemaker = true }
            : Enum.TryParse(words[1], out ElectionRole role) ? new(role)
            : null;
        CpgMember member = new(new NodeId((uint)(words[0][0] - '0')), (uint)index + 100);
        return new(
            new(member, answer, words[^1] is "elects", words[^1] is "chosen") { NamesLeader = words[1] is "notice" },
            null);
    }
}
