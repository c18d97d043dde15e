using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// What an explanation foretells, against simulated clusters of which the nodes then leave. The simulator follows real
/// daemons: a differential test of the interop project compares them.
/// </summary>
public sealed class ExplanationTests
{
    private const int Cases = 150;

    private static readonly SimulatedQuorum[] Options =
    [
        new(), new(), new() { WaitForAll = true }, new() { AutoTieBreaker = true },
        new() { AutoTieBreaker = true, AutoTieBreakerNode = "highest" },
        new() { AutoTieBreaker = true, AutoTieBreakerNode = "2 1" }, new() { AllowDownscale = true },
        new() { LastManStanding = true },
    ];

    [Test]
    [Category(Lane.Slow)]
    public async Task Forecast_matches_what_the_simulated_cluster_then_does()
    {
        int seed = Environment.TickCount;
        Random random = new(seed);
        int[] answers = new int[3];

        // Longer, where one of the three answers is late.
        for (int i = 0; i < Cases || (answers.Contains(0) && i < 20 * Cases); i++)
        {
            Scene scene = Scene.Next(random);
            SimulatedCluster cluster = scene.Create();
            QuorumExplanation explanation = (await ReadAsync(cluster)).Explain();
            string story = $"seed {seed}, case {i}: {scene}: {explanation.Text}";
            uint[] leaving = [.. scene.Present.Where(_ => random.Next(3) == 0)];
            uint[] staying = [.. scene.Present.Except(leaving)];
            QuorumForecast forecast = explanation.Without(leaving.Select(static id => new NodeId(id)));
            answers[forecast.StaysQuorate switch { true => 0, false => 1, null => 2 }]++;
            if (forecast.StaysQuorate is { } foretold && staying.Length > 0)
            {
                // Cut off at once, and one after another.
                cluster.Partition(leaving, staying);
                SimulatedCluster other = scene.Create();
                Array.ForEach(leaving, other.Leave);
                Assert.That(cluster.View(staying[0]).Quorate, Is.EqualTo(foretold), $"{story} {forecast.Text}");
                Assert.That(other.View(staying[0]).Quorate, Is.EqualTo(foretold), $"{story} in order: {forecast.Text}");
            }

            foreach (NodeList way in explanation.WaysBack)
            {
                Assert.That(Return(scene, way), story + $" {way} should bring quorum back");
                bool isLess = way.Any(one => Return(scene, way.Where(node => node != one)));
                Assert.That(isLess && !scene.Quorum.AutoTieBreaker, Is.False, story + $" less than {way} is enough");
            }
        }

        Assert.That(answers, Has.All.Positive, "yes, no, not known");
    }

    // Whether the first node is quorate when these come back.
    private static bool Return(Scene scene, IEnumerable<NodeId> nodes)
    {
        SimulatedCluster cluster = scene.Create();
        foreach (NodeId node in nodes)
        {
            cluster.Join(node.Value);
        }

        return cluster.View(1).Quorate;
    }

    private static async Task<ClusterView> ReadAsync(SimulatedCluster cluster)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        return await ClusterView.ReadAsync(new()
        {
            Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
        });
    }

    // Nodes with votes, of which some have died.
    private sealed record Scene(int[] Votes, SimulatedQuorum Quorum, uint[] Present, uint[] Gone)
    {
        public static Scene Next(Random random)
        {
            int count = random.Next(2, 7);
            bool isEqual = random.Next(2) == 0;
            int[] votes = [.. Enumerable.Range(0, count).Select(_ => isEqual ? 1 : random.Next(1, 4))];
            SimulatedQuorum quorum = count == 2 && isEqual && random.Next(3) == 0
                ? new SimulatedQuorum { TwoNode = true }
                : Options[random.Next(Options.Length)];
            // The first node always stays, and answers.
            uint[] gone = [.. Enumerable.Range(2, count - 1).Where(_ => random.Next(4) == 0).Select(static id => (uint)id)];
            uint[] present = [.. Enumerable.Range(1, count).Select(static id => (uint)id).Except(gone)];
            return new Scene(votes, quorum, present, gone);
        }

        public SimulatedCluster Create()
        {
            SimulatedCluster cluster = new(Votes.Select(static (votes, i) => new SimulatedNode((uint)i + 1, votes)))
            {
                Quorum = Quorum,
            };
            Array.ForEach(Gone, cluster.Kill);
            return cluster;
        }

        public override string ToString() =>
            $"votes {string.Join(' ', Votes)}, gone {string.Join(' ', Gone)}, {Quorum}";
    }
}
