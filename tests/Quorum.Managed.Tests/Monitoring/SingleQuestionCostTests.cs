using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What it costs a program that asks once to look for the package's file, a left-over two_node, or too many votes.
public sealed class SingleQuestionCostTests : SimulatorFixture
{
    [TestCase(1, 1, false, ExpectedResult = 4)]
    [TestCase(2, 2, true, ExpectedResult = 2)]
    [TestCase(2, 1, true, ExpectedResult = 2)]
    [TestCase(3, 3, false, ExpectedResult = 1)]
    [TestCase(3, 3, true, ExpectedResult = 1)]
    [TestCase(3, 2, false, ExpectedResult = 3)]
    public async Task<int> Healthy_cluster_costs_at_most_four_more_requests(int nodes, int members, bool isTwoNode)
    {
        await using QuorumSimulator node =
            QuorumSimulator.Start(new() { Cluster = new SimulatedCluster(nodes), Outgoing = this });
        node.SetKey("quorum.two_node", CmapValue.Of((byte)(isTwoNode ? 1 : 0)));
        node.SetKey("runtime.votequorum.ev_barrier", CmapValue.Of((uint)nodes));
        NodeList ring = [.. Enumerable.Range(1, members).Select(static id => new NodeId((uint)id))];
        using DaemonRecords records = new(PatientOptions.At(node.Endpoint), Wait.Bound, readsVotes: false)
        {
            Members = () => ring,
        };
        _ = await records.ReadConfigurationAsync(onlyTiming: true, default);
        return await CountAsync(onlyTiming: false) - await CountAsync(onlyTiming: true);

        async Task<int> CountAsync(bool onlyTiming)
        {
            int requests = 0;
            Refuses = (_, _) =>
            {
                Interlocked.Increment(ref requests);
                return null;
            };
            _ = await records.ReadConfigurationAsync(onlyTiming, default);
            return requests;
        }
    }
}
