using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

[Category(Lane.Commands)]
public sealed class LeaderListTests : CorosyncFixture
{
    // A container has 64 MB by default. Each of these elections is only known by the key of Pacemaker's agent.
    [Test]
    [NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
    public async Task Hundred_leaders_are_named_within_64_MB_of_shared_memory()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 1, PrivateSharedMemory = true, SharedMemorySize = "64m" });
        await cluster.Node(1).SucceedAsync(
            "sh",
            "-ec",
            "for n in $(seq 100); do corosync-cmapctl -s quorum_managed.leader.job$n str 'version=1 token=7 since=1'; "
                + "done");

        CommandResult result = await QuorumCli.RunAsync(cluster.Node(1), "leaders");
        Assert.That(result.ExitCode, Is.Zero, result.Error);
        Assert.That(result.Output.Split('\n'), Has.Exactly(100).Contains(": node1, "));
    }
}
