using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorum.Managed.Hosting;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>The settings of a Linux node mean the same on the developer's machine.</summary>
public sealed class SettingsTests
{
    [TestCase("Endpoint=unix:/run/x.sock")]
    [TestCase("Endpoint=/run/quorum")]
    [TestCase("Endpoint=abstract:quorum")]
    [TestCase("SharedMemoryDirectory=/dev/shm")]
    public void Setting_of_a_node_is_valid(string setting) => Assert.That(() => ValidateAsync(setting), Throws.Nothing);

    [TestCase("Endpoint=nonsense")]
    [TestCase(@"Endpoint=unix:C:\run\quorum")]
    [TestCase("SharedMemoryDirectory=shm")]
    public void Wrong_setting_is_refused(string setting) =>
        Assert.That(() => ValidateAsync(setting), Throws.Exception.With.Message.Contains("In the section 'Quorum'"));

    [TestCase("/run/quorum", "/run/cmap")]
    [TestCase("/run/x.sock", "/run/cmap")]
    [TestCase("/x.sock", "/cmap")]
    [TestCase("//run//node/x.sock", "/run/node/cmap")]
    [TestCase(@"/run/a\b.sock", "/run/cmap")]
    public void Another_service_has_a_path_of_Linux(string quorum, string cmap) =>
        Assert.That(QuorumEndpoint.Path(quorum).AddressesOf("cmap").Single().Value, Is.EqualTo(cmap));

    private static async Task ValidateAsync(string setting)
    {
        WebApplicationBuilder builder = Hosts.CreateBuilder("--Quorum:" + setting);
        builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
        builder.Services.AddLeaderElection("billing", builder.Configuration.GetSection("Quorum"));
        await using WebApplication app = builder.Build();
        await app.Services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync();
    }
}
