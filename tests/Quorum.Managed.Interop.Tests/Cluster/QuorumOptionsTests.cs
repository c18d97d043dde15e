using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

/// <summary>
/// What the options of corosync's quorum section do to a real cluster, they do to a simulated one. After each step
/// votequorum tells the same on each node: votes, expected votes, quorum and flags.
/// </summary>
[Parallelizable(ParallelScope.Children)]
[Category(Lane.Votes), Category(Lane.Rare)]
public sealed class QuorumOptionsTests : CorosyncFixture
{
    private const string Lms = "last_man_standing: 1; last_man_standing_window: 300";
    private const string Breaker = "auto_tie_breaker: 1; auto_tie_breaker_node: ";

    // The votes of the nodes, the quorum section, and commands of the simulator. "window" is the end of that of
    // last_man_standing.
    [TestCase("1 1 1", "", "partition 1 2 | 3; heal; kill 3; leave 2; join 2")]
    [TestCase("2 1 1", "", "partition 1 | 2 3; heal; leave 1")]
    [TestCase("1 1", "two_node: 1", "partition 1 | 2; heal; leave 2; join 2; kill 2; leave 1; join 1; join 2")]
    [TestCase("1 1", "two_node: 1; wait_for_all: 0", "kill 2; leave 1; join 1")]
    [TestCase("1 1", "two_node: 1; auto_tie_breaker: 1", "partition 1 | 2")]
    [TestCase("1 1 1 1", "wait_for_all: 1", "leave 4; kill 3; join 3; join 4")]
    [TestCase("1 1 1 1 1", "wait_for_all: 1", "leave 5; leave 4; join 4; partition 1 4 | 2 3; heal; join 5")]
    [TestCase("1 1", "expected_votes: 1", "partition 1 | 2; heal; leave 2; kill 1; join 2; join 1")]
    [TestCase("1 1", "expected_votes: 1; wait_for_all: 1", "partition 1 | 2; heal")]
    [TestCase("1 1 1", "expected_votes: 1", "partition 1 2 | 3; heal; kill 3; join 3")]
    [TestCase("1 1 1", "expected_votes: 1; allow_downscale: 1", "leave 3; kill 2")]
    [TestCase("1 1 1 1", "expected_votes: 2; auto_tie_breaker: 1", "partition 1 2 | 3 4")]
    [TestCase("1 1 1 1 1", "expected_votes: 3", "partition 1 2 3 | 4 5; heal")]
    [TestCase("1 1 1", "expected_votes: 5", "kill 3; join 3")]
    [TestCase("1 1 1", "auto_tie_breaker: 1", "partition 1 | 2 3")]
    [TestCase("1 1 1 1", "auto_tie_breaker: 1", "partition 1 2 | 3 4; kill 1; join 1; heal; kill 1; leave 2")]
    [TestCase("1 1 1 1", Breaker + "highest", "partition 1 2 | 3 4; heal; leave 4")]
    [TestCase("1 1 1 1", Breaker + "3 1", "partition 1 2 | 3 4; heal; leave 3; kill 4")]
    [TestCase("1 1 1 1", Breaker + "3 1", "partition 1 | 2 | 3 | 4; partition 1 4 | 2 3")]
    [TestCase("1 1", Breaker + "2 1", "kill 1; kill 2; join 1")]
    [TestCase("200 200 200", "", "partition 1 | 2 | 3")]
    [TestCase("1 1 1 1 1", Lms, "partition 1 2 3 | 4 5; window; partition 1 2 | 3 | 4 5; window")]
    [TestCase("1 1 1 1", Lms, "partition 1 2 3 | 4; window; heal; leave 1; window; kill 2; join 1")]
    [TestCase(
        "1 1 1 1", "wait_for_all: 1; auto_tie_breaker: 1; " + Lms,
        "kill 4; window; leave 3; window; kill 2; window; join 2")]
    [TestCase("2 1 1 1", Lms, "leave 4")]
    [TestCase("1 1 1 1", "allow_downscale: 1", "leave 4; kill 3")]
    [TestCase("1 1 1 1", "algorithm: ffsplit", "partition 1 2 | 3 4; heal; partition 1 | 2 3 4; kill 4; leave 3")]
    [TestCase("1 1 1 1", "algorithm: lms", "partition 1 2 | 3 4; heal; kill 4; leave 3; kill 1")]
    [TestCase("1 1 1 1", "algorithm: ffsplit; wait_for_all: 1", "partition 1 2 | 3 4; heal")]
    public async Task Simulator_counts_votes_as_corosync_does(string votes, string quorum, string steps)
    {
        bool hasDevice = quorum.Contains("algorithm", StringComparison.Ordinal);
        if (hasDevice)
        {
            Corosync.RequireNetDevice(Assert.Ignore, Assert.Fail);
        }

        int[] given = [.. votes.Split(' ').Select(Number)];
        await using CorosyncCluster real = await CorosyncCluster.StartAsync(new()
        {
            Nodes = given.Length,
            Votes = given,
            // Votes do not depend on the transport, and a node with knet takes twice as long to start.
            Transport = ClusterTransport.Udpu,
            NetDevice = hasDevice,
            DeviceAlgorithm = quorum.Contains("lms", StringComparison.Ordinal) ? "lms" : "ffsplit",
            Quorum = string.Join(
                ';', quorum.Split(';').Where(static line => !line.Contains("algorithm", StringComparison.Ordinal))),
        });
        SimulatedCluster simulated = new(given.Select(static (count, i) => new SimulatedNode((uint)i + 1, count)))
        {
            Quorum = SimulatedQuorum.Parse(quorum),
        };
        await using SimulatorGroup simulators = SimulatorGroup.Start(simulated, new());
        await AssertSameAsync(real, simulators, "at the start");
        foreach (string step in steps.Split("; "))
        {
            if (step != "window")
            {
                SimulationCommand.Parse(step).Apply(simulated);
                await DoAsync(real, step);
            }

            await AssertSameAsync(real, simulators, step);
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static Task DoAsync(CorosyncCluster cluster, string step)
    {
        string[] words = step.Split(' ', 2);
        return words[0] switch
        {
            "partition" => cluster.PartitionAsync([.. words[1].Split('|', StringSplitOptions.TrimEntries)]),
            "heal" => cluster.HealAsync(),
            "kill" => cluster.KillAsync(Number(words[1])),
            "leave" => cluster.StopAsync(Number(words[1])),
            "join" => cluster.StartNodeAsync(Number(words[1])),
            _ => throw new ArgumentException(step, nameof(step)),
        };
    }

    private static async Task AssertSameAsync(CorosyncCluster real, SimulatorGroup simulators, string step)
    {
        string[] expected = [];
        string[] found = [];
        List<VoteQuorumConnection> daemons = [];
        List<VoteQuorumConnection> simulated = [];
        try
        {
            daemons.AddRange(real.Nodes.Where(node => IsUp(node.Id))
                .Select(static node =>
                    node.Network.Run(static () => VoteQuorumConnection.Connect(PatientOptions.Local))));
            simulated.AddRange(simulators.Simulators.Where(simulator => IsUp((int)simulator.Node))
                .Select(static simulator =>
                    VoteQuorumConnection.Connect(PatientOptions.At(simulator.Endpoint))));
            await Wait.UntilAsync(
                () =>
                {
                    expected = [.. daemons.Select(Tell)];
                    found = [.. simulated.Select(Tell)];
                    return found.SequenceEqual(expected) && (step != "window" || Array.TrueForAll(found, HasShrunk));
                },
                step);
        }
        catch (TimeoutException) when (expected.Length > 0)
        {
            Assert.That(found, Is.EqualTo(expected), $"simulated, and real, after: {step}");
        }
        finally
        {
            Array.ForEach([.. daemons, .. simulated], static connection => connection.Dispose());
        }

        bool IsUp(int id) => simulators.Cluster.View((uint)id).IsUp;
    }

    // "node 1: 2 of 3, quorum 2, Quorate, .."
    private static bool HasShrunk(string told) =>
        !told.Contains("Quorate", StringComparison.Ordinal)
        || (told.Split(' ') is var words && words[2] == words[4].TrimEnd(','));

    private static string Tell(VoteQuorumConnection votes)
    {
        VoteQuorumInfo info = votes.GetInfo()!.Value;
        return $"node {info.NodeId}: {info.TotalVotes} of {info.ExpectedVotes}, quorum {info.Quorum}, "
            + $"{info.Flags}, device {info.DeviceVotes}";
    }
}
