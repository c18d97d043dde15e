using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

namespace Pages;

// A test of a whole host, as a user would write it. A page shows it.
public sealed class HostUnderTest
{
    [Test]
    public async Task Host_follows_its_simulated_node()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        HostApplicationBuilder builder = Host.CreateApplicationBuilder([$"--Quorum:Endpoint={nodes[1].Endpoint}"]);
        builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
        using IHost host = builder.Build();
        await host.StartAsync();
        IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
        Assert.That(() => monitor.Current.State, Is.EqualTo(QuorumState.Quorate).After(60_000, 10));

        nodes.Cluster.Partition([1], [2, 3]);
        Assert.That(() => monitor.Current.State, Is.EqualTo(QuorumState.Inquorate).After(60_000, 10));
        await host.StopAsync();
    }
}
