using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host says how little time leased work has to stop, before that work first runs.</summary>
public sealed class StrictLogTests
{
    [Test]
    public async Task Default_grace_of_leased_work_is_logged_once() => Assert.That(
        await RunTwiceAsync(QuorumAssurance.Leased, options: null),
        Has.One.Items.And.All.Match(@"has \d+(\.\d+)? m?s to stop.*Strict = false"));

    [TestCase(QuorumAssurance.Leased, false)]
    [TestCase(QuorumAssurance.Live, null)]
    public async Task Work_that_is_not_strict_gets_no_such_line(QuorumAssurance assurance, bool? isStrict) =>
        Assert.That(await RunTwiceAsync(assurance, new() { Strict = isStrict }), Is.Empty);

    private static async Task<string[]> RunTwiceAsync(QuorumAssurance assurance, RunWhileQuorateOptions? options)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        FakeLogCollector logs = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        builder.Services.AddQuorumMonitor(
            settings => (settings.Endpoint, settings.Assurance) = (nodes[1].Endpoint, assurance));
        using IHost host = builder.Build();
        await host.StartAsync();
        IQuorumMonitor monitor = host.Services.GetRequiredService<IQuorumMonitor>();
        await Wait.ForAsync(monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, options));
        await Wait.ForAsync(monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask, options));
        await host.StopAsync();
        return [.. logs.GetSnapshot().Where(static line => line.Id.Id == 33).Select(static line => line.Message)];
    }
}
