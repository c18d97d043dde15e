using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Each case is a process of <see cref="BusyProgram"/>, whose thread pool runs nothing at all.</summary>
[Parallelizable(ParallelScope.Children)]
[Category(Lane.Slow)]
public sealed class FullPoolTests
{
    public enum Loss
    {
        Cut,
        DaemonHangs,
        DaemonDies,
        ResourceMoves,
    }

    private const string Rule = "Something waits for the thread pool, which this test has blocked. A wait that begins "
        + "on the renewal thread must end on it: see \"Threads\" in docs/design.md. ";

    private static readonly object[][] Losses =
    [
        [Guard.Live, Loss.DaemonHangs],
        [Guard.Patient, Loss.Cut],
        [Guard.Patient, Loss.DaemonDies],
        [Guard.Lease, Loss.DaemonHangs],
        [Guard.Election, Loss.Cut],
        [Guard.Pacemaker, Loss.ResourceMoves],
    ];

    [TestCaseSource(nameof(Losses))]
    public Task Host_ends_its_process_after_a_loss(Guard guard, Loss loss) =>
        RunAsync(guard, hasHost: true, async (program, nodes, name) =>
        {
            Cause(loss, nodes, name);
            CommandResult end = await program.WaitAsync(Wait.Bound);
            Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
            Assert.That(end.Error, Does.Contain("The library ends this process"));
        });

    [TestCaseSource(nameof(Losses))]
    [Category(Lane.Quick)]
    public Task Caller_without_a_host_gets_the_timeout_after_a_loss(Guard guard, Loss loss) =>
        RunAsync(guard, hasHost: false, (program, nodes, name) =>
        {
            Cause(loss, nodes, name);
            return Wait.UntilAsync(() => program.Error.Contains(nameof(TimeoutException)), "the exception");
        });

    [Test]
    public Task Planned_stop_is_clean() => RunAsync(Guard.Patient, hasHost: true, static async (program, _, _) =>
    {
        await program.WriteLineAsync("stop");
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "stopped\n")), end.Error);
    });

    [Test]
    public Task Resignation_does_not_stop_the_host() =>
        RunAsync(Guard.Election, hasHost: true, static async (program, _, _) =>
        {
            await program.WriteLineAsync("resign");
            await program.WriteLineAsync("stop");
            CommandResult end = await program.WaitAsync(Wait.Bound);
            Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "stopped\n")), end.Error);
        });

    [TestCase(Guard.Live)]
    [TestCase(Guard.Lease)]
    [Category(Lane.Quick)]
    public Task Monitor_renews_its_yes_after_another_node_has_left(Guard guard) =>
        RunAsync(guard, hasHost: false, static async (program, nodes, _) =>
        {
            nodes.Cluster.Leave(3);
            await program.WriteLineAsync("renew");
            Assert.That(await program.ReadLineAsync(Wait.Bound), Is.EqualTo("renewed"), Rule + program.Error);
        });

    [Test]
    [Category(Lane.Quick)]
    public Task Elected_leader_keeps_telling_the_candidates_that_it_leads() =>
        RunAsync(Guard.Election, hasHost: false, static async (_, nodes, name) =>
        {
            await using CpgConnection witness = await CpgConnection.ConnectAsync(PatientOptions.At(nodes[2].Endpoint));
            await witness.JoinAsync(ElectionGroups.Candidates(name));
            int heard = 0;
            await Wait.ForAsync(witness.ReadNotificationsAsync(), one => IsOfLeader(one) && ++heard == 7, "the leader");

            static bool IsOfLeader(CpgNotification notification) => notification is CpgMessage message
                && ElectionMessage.Read(message.Data.Span) is { Kind: ElectionMessageKind.Lead };
        });

    [Test]
    [Category(Lane.Quick)]
    public Task New_observer_learns_who_leads() =>
        RunAsync(Guard.Pacemaker, hasHost: false, static async (_, nodes, name) =>
        {
            // The first one could hear the notice that a process sends when it loses its term.
            for (uint node = 2; node <= 3; node++)
            {
                await using LeaderElection observer =
                    new(name, new() { Connection = PatientOptions.At(nodes[node].Endpoint) });
                observer.Start();
                await Wait.UntilAsync(() => observer.Leader?.NodeId == new NodeId(1), "the leader");
            }
        });

    private static void Cause(Loss loss, SimulatorGroup nodes, string name)
    {
        Action cause = loss switch
        {
            Loss.Cut => () => nodes.Cluster.Partition([1]),
            Loss.DaemonHangs => () => nodes[1].Inject(SimulatorFault.Hang()),
            Loss.DaemonDies => () => nodes.Cluster.Kill(1),
            _ => () => nodes[1].SetKey(ElectionGroups.NamedByPacemaker(name), null),
        };
        cause();
    }

    private static async Task RunAsync(Guard guard, bool hasHost, Func<NodeProcess, SimulatorGroup, string, Task> play)
    {
        string name = "busy-" + Guid.NewGuid().ToString("N");
        await using SimulatorGroup nodes =
            SimulatorGroup.Start(new SimulatedCluster(3), new() { TokenTimeout = TimeSpan.FromSeconds(5) });
        nodes[1].SetKey(
            ElectionGroups.NamedByPacemaker(name),
            guard == Guard.Pacemaker ? CmapValue.Of("version=1 token=7 since=1") : null);
        try
        {
            await using NodeProcess program = NodeProcess.Start(
                [
                    "dotnet", typeof(BusyProgram).Assembly.Location, BusyProgram.Argument, nodes[1].Endpoint,
                    $"{guard}", name, $"{hasHost}",
                ]);
            Assert.That(await program.ReadLineAsync(Wait.Bound), Is.EqualTo("works"), program.Error);
            await PlayAsync(program);
        }
        finally
        {
            File.Delete("/dev/shm/" + ElectionGroups.Candidates(name));
        }

        async Task PlayAsync(NodeProcess program)
        {
            try
            {
                await play(program, nodes, name);
            }
            catch (TimeoutException e)
            {
                Assert.Fail(Rule + e.Message);
            }
        }
    }
}
