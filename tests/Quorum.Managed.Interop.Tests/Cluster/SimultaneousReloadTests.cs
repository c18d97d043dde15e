using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

/// <summary>
/// A configuration manager reloads on every node at once. Each reload makes an election read the node list, and
/// corosync dies if the next two delete a key at which that reading stands.
/// </summary>
[Category(Lane.Commands)]
public sealed class SimultaneousReloadTests : CorosyncFixture
{
    private const int Rounds = 40;

    [Test]
    public async Task Daemons_survive_reloads_on_all_nodes_beside_an_election()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new()
        {
            Nodes = 3,
            FileSystemSockets = true,
            Ipc = ClusterIpc.SharedMemory,
            Token = TimeSpan.FromSeconds(2),
        });
        await using LeaderElection first = Observe(cluster.Node(1));
        await using LeaderElection second = Observe(cluster.Node(2));
        await using LeaderElection third = Observe(cluster.Node(3));

        for (int round = 0; round < Rounds; round++)
        {
            await Task.WhenAll(cluster.Nodes.Select(static node => node.SucceedAsync("corosync-cfgtool", "-R")));
        }

        foreach (CorosyncNode node in cluster.Nodes)
        {
            await node.SucceedAsync("corosync-cmapctl", "-g", "totem.version");
        }
    }

    private static PatientOptions At(CorosyncNode node) => PatientOptions.At(QuorumEndpoint.Path(node.SocketPath));

    private static LeaderElection Observe(CorosyncNode node)
    {
        LeaderElection election = new("simultaneous-reloads", new() { Connection = At(node) });
        election.Start();
        return election;
    }
}
