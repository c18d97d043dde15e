using Quorum.Managed.Interop.Tests.Differential;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.ServicesBesideNative;

/// <summary>All scenarios of a fixture play on one cluster.</summary>
public abstract class ServiceScenarioFixture : CorosyncFixture
{
    private ClusterWorld _world = null!;

    private protected abstract CorosyncClusterOptions ClusterOptions { get; }

    [OneTimeSetUp]
    public async Task StartClusterAsync()
    {
        bool installed = NativeCmap.IsAvailable && NativeCfg.IsAvailable && NativeVoteQuorum.IsAvailable;
        Requirement.Check(
            installed ? null : "libvotequorum8, libcmap4 or libcfg7 is not installed", Assert.Ignore, Assert.Fail);
        _world = await ClusterWorld.StartAsync(ClusterOptions);
    }

    [OneTimeTearDown]
    public async Task StopClusterAsync()
    {
        if (_world is not null)
        {
            await _world.DisposeAsync();
        }
    }

    private protected async Task PlayAsync(string scenario)
    {
        await _world.ResetAsync();
        await using ServiceScenarioRunner runner = new(_world);
        await runner.PlayAsync(scenario);
    }
}
