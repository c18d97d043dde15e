using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.ServicesBesideNative;

/// <summary>As <see cref="ServiceScenarioTests"/>, the scenarios that need three nodes.</summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[Category(Lane.Scenarios)]
public sealed class ThreeNodeServiceScenarioTests(ClusterIpc ipc) : ServiceScenarioFixture
{
    private protected override CorosyncClusterOptions ClusterOptions =>
        new() { Nodes = 3, Ipc = ipc };

    private static IEnumerable<string> Names => ServiceScenarios.Three.Keys;

    [TestCaseSource(nameof(Names))]
    public Task Both_sides_do_the_same(string name) => PlayAsync(ServiceScenarios.Three[name]);
}
