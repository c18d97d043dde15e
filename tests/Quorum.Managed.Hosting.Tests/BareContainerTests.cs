using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A container that a user's test builds without a host.</summary>
public sealed class BareContainerTests
{
    [Test]
    public async Task Monitor_starts_without_a_logger_factory()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        ServiceCollection services = [];
        services.AddSingleton(typeof(ILogger<>), typeof(NullLogger<>));
        services.AddQuorumMonitor(settings => settings.Endpoint = simulator.Endpoint);
        await using ServiceProvider provider = services.BuildServiceProvider();

        foreach (IHostedService service in provider.GetServices<IHostedService>())
        {
            await service.StartAsync(CancellationToken.None);
        }

        await Wait.UntilAsync(() => provider.GetRequiredService<IQuorumMonitor>().Current.IsQuorate, "quorum");
    }
}
