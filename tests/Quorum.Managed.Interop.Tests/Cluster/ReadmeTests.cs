using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The program that the guides show is under samples/. Here it runs on a real cluster.</summary>
[Category(Lane.Quick)]
public class ReadmeTests : CorosyncFixture
{
    [Test]
    public async Task Sample_prints_the_state_of_a_real_cluster()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync();
        await using NodeProcess sample =
            cluster.Node(1).StartUrgent("dotnet", Path.Combine(AppContext.BaseDirectory, "Quickstart.dll"));
        string? answer = await sample.ReadLineAsync(Patience);
        string? nodeList = await sample.ReadLineAsync(Patience);
        string? quorum = await sample.ReadLineAsync(Patience);
        Assert.That(answer, Is.EqualTo("quorate now: True"));
        Assert.That(nodeList, Does.StartWith("NodeListChanged").And.Contain("Members = [1]"));
        Assert.That(quorum, Does.StartWith("QuorumChanged").And.Contain("Quorate = True"));
    }
}
