using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Testing;

namespace Pages;

// Tests of whole hosts, as a user would write them. A page shows them.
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

    [Test]
    [Category(Quorum.Managed.Lane.Slow)]
    public async Task Another_node_takes_over_after_a_cut()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        string name = $"test-{Guid.NewGuid():N}";
        OrderQueue first = new(), second = new();
        using IHost one = await StartAsync(1, first);
        Assert.That(() => first.IsConsumed, Is.True.After(120_000, 10));
        using IHost two = await StartAsync(2, second);

        nodes.Cluster.Partition([1], [2, 3]);
        Assert.That(() => second.IsConsumed && !first.IsConsumed, Is.True.After(120_000, 10));
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
        File.Delete($"/dev/shm/quorum_managed.election.{name}");

        async Task<IHost> StartAsync(uint node, OrderQueue queue)
        {
            HostApplicationBuilder builder = Host.CreateApplicationBuilder();
            builder.Services.AddLeaderElection(name, settings => settings.Endpoint = nodes[node].Endpoint);
            builder.Services.AddSingleton(queue).AddHostedService<OrderService>();
            IHost host = builder.Build();
            await host.StartAsync();
            return host;
        }
    }
}
