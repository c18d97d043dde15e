using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

[Category(Lane.Slow)]
public sealed class LeadersCommandTests
{
    private readonly string _name = "test-" + Guid.NewGuid().ToString("N");

    [TearDown]
    public void DeleteMemory() => File.Delete("/dev/shm/quorum_managed.election." + _name);

    [Test]
    public async Task Leader_is_shown_and_waited_for()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        CommandRun none = await RunAsync(simulator, "leaders");
        Assert.That((none.ExitCode, none.Out), Is.EqualTo((ExitCodes.NothingFound, "")), none.Error);

        CommandRun late = await RunAsync(simulator, "wait", "--leader", _name, "--timeout", "1s");
        Assert.That(late.ExitCode, Is.Not.EqualTo(ExitCodes.Done), late.Error);

        await using LeaderElection election = new(
            _name, new() { Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) } });
        using CancellationTokenSource stop = new();
        Task<bool> leading = election.RunWhileLeaderAsync(
            static (_, lost) => Task.Delay(Timeout.InfiniteTimeSpan, lost), cancellationToken: stop.Token);
        CommandRun wait = await RunAsync(simulator, "wait", "--leader", _name);
        Assert.That(wait.ExitCode, Is.EqualTo(ExitCodes.Done), wait.Error);
        Assert.That(wait.Out, Does.StartWith(_name + ": ").And.Contain(", since ").And.Contain(", elected"));

        CommandRun shown = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(5),
            limit => RunAsync(simulator, "leaders", _name, "--json", "--timeout", $"{limit.TotalSeconds}s"),
            static run => run.ExitCode == ExitCodes.Done);
        JsonElement leader = JsonElement.Parse(shown.Out);
        Assert.Multiple(() =>
        {
            Assert.That(leader.GetProperty("election").GetString(), Is.EqualTo(_name));
            Assert.That(leader.GetProperty("node").GetUInt32(), Is.EqualTo(simulator.Node));
            Assert.That(leader.GetProperty("local").GetBoolean(), Is.True);
            Assert.That(leader.GetProperty("source").GetString(), Is.EqualTo("election"));
        });
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => leading);
    }

    // Pacemaker's leader is known on its own node alone, until a program takes part there.
    [Test]
    public async Task With_Pacemaker_an_unreported_leader_is_unknown_and_not_absent()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using CpgConnection pacemaker = await CpgConnection.ConnectAsync(
            PatientOptions.At(simulator.Endpoint));
        await pacemaker.JoinAsync("crmd\0");
        foreach (string[] command in (string[][])[["leaders"], ["leaders", _name]])
        {
            CommandRun run = await RunAsync(simulator, command);
            Assert.That((run.ExitCode, run.Out), Is.EqualTo((ExitCodes.Unknown, "")));
            Assert.That(run.Error, Does.StartWith("quorum: cannot tell ").And.Contain("'crm_mon -1'"));
        }
    }

    [Test]
    public async Task Election_without_a_leader_is_unknown_only_while_a_Pacemaker_cannot_be_asked()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using CpgConnection observer = await JoinAsync(simulator, "quorum_managed.leaders." + _name);
        CommandRun alone = await RunAsync(simulator, "leaders");
        Assert.That((alone.ExitCode, alone.Out), Is.EqualTo((1, _name + ": nobody leads\n")), alone.Error);

        await using CpgConnection pacemaker = await JoinAsync(simulator, "crmd\0");
        CommandRun run = await RunAsync(simulator, "leaders");
        Assert.That((run.ExitCode, run.Out), Is.EqualTo((2, "")));
        Assert.That(run.Error, Does.Contain("cannot tell who leads " + _name));
    }

    [Test]
    public async Task Named_election_is_the_only_one_that_is_joined()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey("quorum_managed.leader." + _name, CmapValue.Of("version=1 token=7 since=1"));
        await using CpgConnection other = await JoinAsync(simulator, "quorum_managed.leaders.other");
        CommandRun run = await RunAsync(simulator, "leaders", _name);
        Assert.That(run.Out, Does.StartWith(_name + ": node1"), run.Error);
        Assert.That((await RunAsync(simulator, "leaders", "typo")).Error, Does.Contain($"There are other, {_name}."));

        await other.SendAsync(new byte[1]);
        List<CpgGroupChanged> changes = await other.ReadNotificationsAsync()
            .TakeWhile(static one => one is not CpgMessage).OfType<CpgGroupChanged>().ToListAsync();
        Assert.That(changes, Has.Count.EqualTo(1), "its own join");
    }

    [TestCase("--jsn", 64)]
    [TestCase("-j", 1)]
    [TestCase("-- --jsn", 1)]
    public async Task Unknown_option_is_wrong_usage_and_no_name(string words, int code)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        CommandRun run = await CommandRun.InvokeAsync(
            ["leaders", "--timeout", "120s", "--endpoint", simulator.Endpoint, .. words.Split(' ')]);
        Assert.That(run.ExitCode, Is.EqualTo(code), run.Error);
    }

    [Test]
    public async Task Quiet_wait_of_a_node_that_does_not_lead_prints_nothing()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        CommandRun run = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(2),
            limit => RunAsync(
                simulator, "wait", "--leader", _name, "--quiet", "--json", "--timeout", $"{limit.TotalSeconds}s"),
            static run => run.ExitCode == ExitCodes.NotQuorate);
        Assert.That((run.ExitCode, run.Out, run.Error), Is.EqualTo((ExitCodes.NotQuorate, "", "")));
    }

    // Nobody tells a node that is cut off who leads now.
    [Test]
    public async Task Node_without_quorum_does_not_lead()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        QuorumSimulator node = nodes.Simulators.First();
        await using LeaderElection election = new(
            _name, new() { Connection = new() { Endpoint = QuorumEndpoint.Parse(node.Endpoint) } });
        TaskCompletionSource end = new();
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> leading = election.RunWhileLeaderAsync((_, _) =>
        {
            started.TrySetResult();
            return end.Task;
        });
        await Wait.ForAsync(started.Task);
        CommandRun before = await RunAsync(node, "wait", "--leader", _name);
        Assert.That(before.ExitCode, Is.EqualTo(ExitCodes.Done), before.Error);

        nodes.Cluster.Partition([node.Node]);
        CommandRun after = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(1),
            limit => RunAsync(node, "wait", "--leader", _name, "--timeout", $"{limit.TotalSeconds}s"),
            static run => run.ExitCode != ExitCodes.Unknown);
        Assert.That(after.ExitCode, Is.EqualTo(ExitCodes.NotQuorate), after.Out + after.Error);
        Assert.That(after.Error, Does.Contain("inquorate"));

        // The work ignores its token, so its grace passes.
        Assert.That(await Wait.ForErrorAsync(leading), Is.TypeOf<TimeoutException>());
        end.SetResult();
    }

    private static async Task<CpgConnection> JoinAsync(QuorumSimulator simulator, string group)
    {
        CpgConnection member = await CpgConnection.ConnectAsync(PatientOptions.At(simulator.Endpoint));
        await member.JoinAsync(group);
        return member;
    }

    private static Task<CommandRun> RunAsync(QuorumSimulator simulator, params string[] words) =>
        CommandRun.InvokeAsync([.. words, "--endpoint", simulator.Endpoint]);
}
