using Quorum.Managed.Ipc;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>What an election says when its node gets no lease.</summary>
public sealed class ElectionWithoutLeaseTests
{
    // Pacemaker's leader needs cpg too.
    [Test]
    public async Task Problem_with_a_remedy_of_its_own_does_not_advise_Pacemaker()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("quorum-test-");
        await using (QuorumSimulator simulator =
            QuorumSimulator.Start(new() { Address = IpcAddress.Path(directory.FullName + "/quorum") }))
        {
            File.Delete(directory.FullName + "/cpg");
            _ = directory.CreateSubdirectory("cpg");
            await using ElectionLease lease = new(
                new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint), ConnectTimeout = Wait.Bound },
                TimeProvider.System);
            string? problem = null;
            await Wait.UntilAsync(
                () => (problem = lease.Problem?.Message)?.Contains("(cpg)", StringComparison.Ordinal) == true,
                "the problem with cpg");
            Assert.That(problem, Does.EndWith("mount the directory in which the sockets are."));
            Directory.Delete(directory.FullName + "/cpg");
        }

        directory.Delete(recursive: true);
    }
}
