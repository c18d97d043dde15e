using System.Runtime.Versioning;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The command says why nobody leads, and says only what it knows.</summary>
[UnsupportedOSPlatform("windows")]
[Category(Lane.Slow)]
public sealed class NoLeaderTests
{
    private const string Board = "quorum_managed.leaders.billing";
    private const string Candidates = "quorum_managed.election.billing";

    // A process is its answer or "silent", and the group that it is in beside the board.
    [TestCase("Observer, Observer", null, ExpectedResult = "noCandidate")]
    [TestCase("Observer", false, ExpectedResult = "noCandidate")]
    [TestCase("Observer, silent", null, ExpectedResult = "unknown")]
    [TestCase("Candidate elects, Stuck elects, silent elects", null, ExpectedResult = "stuck")]
    [TestCase("Candidate elects, Stopping elects", null, ExpectedResult = "stopping")]
    [TestCase("Candidate, silent chosen", true, ExpectedResult = "stopping")]
    [TestCase("Candidate", false, ExpectedResult = "noResource")]
    [TestCase("silent", false, ExpectedResult = "noResource")]
    [TestCase("Candidate", true, ExpectedResult = "resourceNotStarted")]
    [TestCase("Candidate elects", false, ExpectedResult = "waiting")]
    [TestCase("Candidate elects", true, ExpectedResult = "waiting")]
    [TestCase("Candidate elects, silent elects", null, ExpectedResult = "silentCandidate")]
    [TestCase("Candidate, silent", null, ExpectedResult = "waiting")]
    public string Cause_follows_from_the_processes_and_from_Pacemaker(string processes, bool? hasResource) =>
        NoLeader.Of([.. processes.Split(", ").Select(Process)], hasResource).Cause;

    [Test]
    public void Stuck_process_is_the_only_one_that_the_explanation_names()
    {
        NoLeader why = NoLeader.Of([Process("Candidate elects", 0), Process("Stuck elects", 1)], null);

        Assert.That(why.Explanation, Does.Contain("process 101 on node2").And.Not.Contain("node1"));
    }

    // A process in a container has another random number in each group, and its id means nothing on the node.
    [TestCase(true, "waiting", "process 1 of a container on node1: candidate")]
    [TestCase(false, "silentCandidate", "a process with an unknown id on node1: candidate, does not answer")]
    public void Candidate_in_a_container_is_listed_once_and_never_by_its_random_number(
        bool answers, string cause, string line)
    {
        Standing? answer = answers ? new(ElectionRole.Candidate) { ProcessId = 1, IsInContainer = true } : null;
        ElectionProcess[] processes = ElectionProcess.Merge(
            [new(new(new NodeId(1), 0x8000_0001), answer)],
            [new(new NodeId(1), 0x8000_0002)],
            []);

        NoLeader why = NoLeader.Of([.. processes.Select(static one => new NamedProcess(one, "node1"))], null);

        Assert.That((why.Cause, string.Concat(why.Lines.Skip(1)).Trim()), Is.EqualTo((cause, line)));
    }

    [Test]
    public void Reason_of_a_process_cannot_move_the_cursor()
    {
        ElectionProcess process = new(new(new NodeId(1), 7), new(ElectionRole.Candidate, "a\e[2J\nb"), true, false);

        Assert.That(new NamedProcess(process, null).State, Does.Not.Contain("\e[").And.Not.Contain("\n"));
    }

    [Test]
    public async Task Candidates_are_listed_beside_the_output_and_their_group_is_left_alone()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection board = await JoinAsync(cluster, Board);
        await using CpgConnection candidate = await JoinAsync(cluster, Candidates);

        CommandResult result = await cluster.RunAsync("leaders");

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((1, "billing: nobody leads\n")), result.Error);
        Assert.That(
            result.Error, Does.Contain($"process {Environment.ProcessId} on node1: candidate, does not answer"));
        await candidate.SendAsync(new byte[1]);
        Assert.That(
            await candidate.ReadNotificationsAsync()
                .TakeWhile(static one => one is not CpgMessage { Data.Length: 1 })
                .CountAsync(static one => one is CpgGroupChanged or CpgMessage),
            Is.EqualTo(1),
            "its own join");
    }

    [Test]
    public async Task Json_has_the_cause_and_the_processes()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection candidate = await JoinAsync(cluster, Candidates);

        CommandResult result = await cluster.RunAsync("leaders --json");

        Assert.That((result.ExitCode, result.Error), Is.EqualTo((1, "")));
        JsonElement line = JsonElement.Parse(result.Output);
        Assert.That(line.GetProperty("cause").GetString(), Is.EqualTo("silentCandidate"));
        Assert.That(line.GetProperty("processes").GetRawText(), Is.EqualTo(
            $$"""[{"node":1,"name":"node1","pid":{{Environment.ProcessId}},"container":null,"""
            + """ "role":"candidate","answered":false,"reason":null}]""".TrimStart()));
    }

    [Test]
    public async Task Process_of_a_node_that_has_gone_is_not_listed()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection board = await JoinAsync(cluster, Board);
        lock (cluster.Corosync.Cluster.Mutex)
        {
            cluster.Corosync.Cluster.Services.OfType<CpgService>().First()
                .Change(Candidates, [], [new CpgMember(new NodeId(9), 99, CpgReason.NodeUp)]);
        }

        CommandResult result = await cluster.RunAsync("leaders");

        Assert.That(result.Error, Does.Contain("No process is known to be a candidate").And.Not.Contain("node 9"));
    }

    [Test]
    public async Task Pacemaker_without_a_leader_resource_is_named()
    {
        await using RecordedCluster cluster = new(script: $"echo '{FakeCrmMon.Answer()}'");
        await cluster.StartControllerAsync();
        await using CpgConnection board = await JoinAsync(cluster, Board);

        CommandResult result = await cluster.RunAsync("leaders");

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((1, "billing: nobody leads\n")), result.Error);
        Assert.That(result.Error, Does.Contain("Pacemaker runs, but chooses no leader"));
    }

    [TestCase(null, "allows only root")]
    [TestCase("uidgid.config.uid.1654", "allows root, uid 1654.")]
    [TestCase("uidgid.gid.7", "allows root, gid 7.")]
    public async Task Without_any_process_the_allowed_users_are_named(string? key, string words)
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        cluster.Corosync.SetKey(key ?? "other", CmapValue.Of((byte)1));

        CommandResult result = await cluster.RunAsync("leaders billing");

        Assert.That((result.ExitCode, result.Output), Is.EqualTo((1, "")), result.Error);
        Assert.That(result.Error, Does.Contain("No process has joined").And.Contain(words));
    }

    [Test]
    public async Task Node_without_quorum_names_the_absent_nodes_and_blames_no_process()
    {
        await using RecordedCluster cluster = WithoutPacemaker();
        await using CpgConnection candidate = await JoinAsync(cluster, Candidates);
        cluster.Corosync.Cluster.Partition([cluster.Corosync.Node]);

        CommandResult result = await cluster.RunAsync("leaders");

        Assert.That(result.Error, Does.Contain("Absent: node2, node3.").And.Not.Contain("candidate"));
    }

    private static NamedProcess Process(string words, int index) => new(
        new(
            new CpgMember(new NodeId((uint)index + 1), (uint)index + 100),
            Enum.TryParse(words.Split(' ')[0], out ElectionRole role) ? new Standing(role) : null,
            Elects: words.EndsWith("elects", StringComparison.Ordinal),
            HasPacemakersTerm: words.EndsWith("chosen", StringComparison.Ordinal)),
        $"node{index + 1}");

    private static RecordedCluster WithoutPacemaker() => new(script: FakeCrmMon.Outcomes["NotRunning"].Script);

    private static async Task<CpgConnection> JoinAsync(RecordedCluster cluster, string group)
    {
        CpgConnection member = await CpgConnection.ConnectAsync(PatientOptions.At(cluster.Corosync.Endpoint));
        await member.JoinAsync(group);
        return member;
    }
}
