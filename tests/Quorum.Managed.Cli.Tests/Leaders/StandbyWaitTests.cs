using System.Runtime.Versioning;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>A script stops this node's process when the command says yes. The command runs on node 1.</summary>
[UnsupportedOSPlatform("windows")]
[Category(Lane.Slow)]
public sealed class StandbyWaitTests
{
    private const string Name = "billing";

    private readonly List<CpgConnection> _connections = [];
    private readonly List<Task> _answering = [];
    private CancellationTokenSource _stop = null!;
    private SimulatorGroup _nodes = null!;

    [SetUp]
    public void StartNodes() => (_stop, _nodes) = (new(), SimulatorGroup.Start(3));

    [TearDown]
    public async Task StopNodesAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_answering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connections.ForEach(static one => one.Dispose());
        _connections.Clear();
        _answering.Clear();
        _stop.Dispose();
        await _nodes.DisposeAsync();
    }

    // A process is its node, its answer, and the group that it is in beside the board.
    [TestCase("2 elected elects", "node2 leads")]
    [TestCase("2 elected elects, 1 Candidate elects, 1 Candidate elects", "node2 leads")]
    [TestCase("1 elected elects, 2 silent elects, 3 Candidate elects", "a standby on node3 is ready")]
    [TestCase("2 chosen acts", "node2 leads")]
    public async Task Process_can_stop_if_another_node_leads_or_would(string processes, string words)
    {
        await StartAsync(processes);

        CommandRun run = await RunAsync();

        Assert.That((run.ExitCode, run.Out), Is.EqualTo((0, $"billing: {words}\n")), run.Error);
    }

    [TestCase("1 elected elects", "No standby.")]
    [TestCase("1 elected elects, 1 Candidate elects", "1 standby, but none is ready to take over on another node.")]
    [TestCase("1 elected elects, 2 Observer", "No standby.")]
    [TestCase("1 elected elects, 2 silent elects", "on node2: candidate, does not answer")]
    [TestCase("1 elected elects, 2 waits elects", "on node2: candidate, says: this node has no lease")]
    [TestCase("1 elected elects, 2 Stopping elects", "on node2: stopping")]
    [TestCase("2 Candidate elects, 3 Candidate elects", "nobody leads")]
    [TestCase("1 chosen acts, 2 silent", "No standby is known")]
    [TestCase("2 idle, 3 Candidate", "Pacemaker has chosen node2, but no program leads there.")]
    [TestCase("2 idle, 2 silent acts", "the leader on node2 does not answer")]
    public async Task Process_cannot_stop_if_no_other_node_is_known_to_take_over(string processes, string words)
    {
        await StartAsync(processes);

        await AssertWaitsAsync(Name, words);
    }

    [Test]
    public async Task Mistyped_name_is_no_yes_and_the_right_one_is_shown()
    {
        await StartAsync("2 elected elects");

        await AssertWaitsAsync("biling", "nobody leads or stands for 'biling'. There are billing.");
    }

    // Node 2 has not noticed yet that its term is over.
    [Test]
    public async Task Node_without_quorum_gets_no_yes()
    {
        await using SimulatorGroup five = SimulatorGroup.Start(5);
        await StartAsync("2 elected elects", five);
        five.Cluster.Partition([1, 2]);

        CommandRun run = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(2),
            limit => CommandRun.InvokeAsync(
                "wait", "--standby", Name, "--timeout", $"{limit.TotalSeconds}s", "--endpoint", five[1].Endpoint),
            static run => run.ExitCode != ExitCodes.Unknown);

        Assert.That((run.ExitCode, run.Out), Is.EqualTo((1, "")), run.Error);
        Assert.That(run.Error, Does.Contain("this node is not quorate"));
    }

    [Test]
    public async Task Wait_says_once_why_and_ends_when_a_standby_comes()
    {
        await StartAsync("1 elected elects");
        await using NodeProcess wait = Start(Name);
        await Wait.UntilAsync(() => wait.Error.Contains("No standby.", StringComparison.Ordinal), "the reason");
        await using CpgConnection witness = await JoinAsync(_nodes[3], ElectionGroups.Board(Name));
        int questions = 0;
        await Wait.ForAsync(witness.ReadNotificationsAsync(), one => IsQuestion(one) && ++questions == 3, "questions");

        await StartAsync("2 Candidate elects");

        CommandResult end = await wait.WaitAsync(Wait.Bound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "billing: a standby on node2 is ready\n")), end.Error);
        Assert.That(end.Error.Split('\n'), Has.Exactly(1).Contains("No standby."));
    }

    [Test]
    public async Task With_Pacemaker_a_yes_says_that_the_move_was_not_checked([Values] bool json)
    {
        await StartAsync("1 chosen acts, 2 Candidate");

        CommandRun run = await RunAsync(json ? ["--json"] : []);

        Assert.That(run.ExitCode, Is.Zero, run.Error);
        Assert.That(run.Error, Does.Contain("only that a program on another node is ready"));
    }

    [Test]
    public async Task Json_is_the_line_of_leaders_and_quiet_prints_nothing()
    {
        await StartAsync("1 elected elects, 2 Candidate elects");

        JsonElement line = JsonElement.Parse((await RunAsync("--json")).Out);
        CommandRun quiet = await RunAsync("--json", "--quiet");

        Assert.That((line.GetProperty("local").GetBoolean(), line.GetProperty("hasSuccessor").GetBoolean()),
            Is.EqualTo((true, true)));
        Assert.That(quiet, Is.EqualTo(new CommandRun(0, "", "")));
    }

    [Test]
    public async Task Timeout_ends_with_1_for_no_and_a_quiet_wait_prints_nothing()
    {
        await StartAsync("1 elected elects");

        CommandRun run = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(2),
            limit => RunAsync("--quiet", "--timeout", $"{limit.TotalSeconds}s"),
            static run => run.ExitCode != ExitCodes.Unknown);

        Assert.That(run, Is.EqualTo(new CommandRun(1, "", "")));
    }

    [Test]
    public async Task Timeout_without_corosync_ends_with_2_and_even_a_quiet_wait_says_so()
    {
        CommandRun run = await CommandRun.InvokeAsync(
            "wait", "--standby", Name, "--quiet", "--timeout", "500ms", "--endpoint", CommandRun.NoSuchEndpoint);

        Assert.That((run.ExitCode, run.Out), Is.EqualTo((2, "")));
        Assert.That(run.Error, Does.Contain("cannot tell"));
    }

    [TestCase("--standby", "a b")]
    [TestCase("--standby", "")]
    [TestCase("--standby", "a", "--leader", "a")]
    [TestCase("--standby", "a", "--standby", "b")]
    public async Task Invalid_name_or_a_second_question_is_wrong_usage(params string[] words)
    {
        CommandRun run = await CommandRun.InvokeAsync(["wait", .. words, "--endpoint", CommandRun.NoSuchEndpoint]);

        Assert.That(run.ExitCode, Is.EqualTo(ExitCodes.Usage), run.Error);
        Assert.That(run.Error, Does.Contain("--standby"));
    }

    private static bool IsQuestion(CpgNotification notification) =>
        notification is CpgMessage message && message.Data.Span.SequenceEqual(Standing.Question);

    private static byte[]? AnswerOf(string word) => word switch
    {
        "silent" => null,
        "elected" => Notice.ToBytes(new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null)),
        "chosen" or "idle" =>
            Notice.ToBytes(new(LeaderSource.Pacemaker, 7, DateTimeOffset.UnixEpoch, null) { IsIdle = word is "idle" }),
        "waits" => new Standing(ElectionRole.Candidate, "this node has no lease").ToBytes(),
        _ => new Standing(Enum.Parse<ElectionRole>(word)).ToBytes(),
    };

    private async Task AssertWaitsAsync(string name, string words)
    {
        await using NodeProcess wait = Start(name);
        await Wait.UntilAsync(() => wait.HasExited || wait.Error.Contains(words, StringComparison.Ordinal), words);
        Assert.That(wait.HasExited, Is.False, wait.Error);
    }

    private NodeProcess Start(string name) =>
        CommandProcess.Start("wait", "--standby", name, "--endpoint", _nodes[1].Endpoint);

    private Task<CommandRun> RunAsync(params string[] words) =>
        CommandRun.InvokeAsync(["wait", "--standby", Name, .. words, "--endpoint", _nodes[1].Endpoint]);

    private async Task StartAsync(string processes, SimulatorGroup? nodes = null)
    {
        foreach (string[] words in processes.Split(", ").Select(static one => one.Split(' ')))
        {
            QuorumSimulator node = (nodes ?? _nodes)[(uint)(words[0][0] - '0')];
            uint id = 100 + (uint)_connections.Count;
            if (words is [_, _, var group])
            {
                _ = await JoinAsync(
                    node,
                    group is "elects" ? ElectionGroups.Candidates(Name) : ElectionGroups.NamedByPacemaker(Name),
                    id);
            }

            _answering.Add(AnswerAsync(await JoinAsync(node, ElectionGroups.Board(Name), id), AnswerOf(words[1])));
        }
    }

    // Like a real process, it answers each question, and a notice also follows each join.
    private async Task AnswerAsync(CpgConnection board, byte[]? answer)
    {
        await foreach (CpgNotification notification in board.ReadNotificationsAsync(_stop.Token))
        {
            bool greets = notification is CpgGroupChanged && Notice.TryRead(answer) is not null;
            if (answer is not null && (greets || IsQuestion(notification)))
            {
                await board.SendAsync(answer, _stop.Token);
            }
        }
    }

    private async Task<CpgConnection> JoinAsync(QuorumSimulator node, string group, uint? id = null)
    {
        CpgConnectionOptions options = PatientOptions.At(node.Endpoint);
        _connections.Add(await CpgConnection.ConnectAsync(options with { ProcessId = id }));
        await _connections[^1].JoinAsync(group);
        return _connections[^1];
    }
}
