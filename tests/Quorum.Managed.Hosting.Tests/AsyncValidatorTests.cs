using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A program adds an asynchronous validator to the settings of a monitor or an election.</summary>
public sealed class AsyncValidatorTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";
    private const string Election = "async-validator";

    private HostApplicationBuilder _builder = null!;

    [SetUp]
    public void CreateBuilder()
    {
        _builder = Host.CreateEmptyApplicationBuilder(null);
        _builder.Configuration.AddCommandLine(["Quorum:Endpoint=" + Nowhere]);
    }

    [Test]
    public async Task Monitor_gets_the_settings_that_were_validated([Values(null, "east")] string? key)
    {
        AddMonitor(key);
        _builder.Services.AddHealthChecks().AddQuorum(serviceKey: key);
        List<QuorumMonitorSettings> validated = Validate<QuorumMonitorSettings>(key, agrees: true);
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.That(validated, Is.EqualTo([host.Services.GetStartSettings(key)]));
        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.That(health.Entries["quorum"].Data["state"], Is.EqualTo("Unknown"));
        await host.StopAsync();
    }

    [Test]
    public async Task Each_election_gets_the_settings_that_were_validated()
    {
        AddElection(Election);
        AddElection(Election + "-without");
        List<LeaderElectionSettings> validated = Validate<LeaderElectionSettings>(Election, agrees: true);
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.That(
            validated,
            Is.EqualTo([host.Services.GetRequiredService<StartSettings<LeaderElectionSettings>>().Get(Election)]));
        await host.StopAsync();
    }

    [Test]
    public async Task Refused_monitor_fails_the_start([Values(null, "east")] string? key)
    {
        AddMonitor(key);
        Validate<QuorumMonitorSettings>(key, agrees: false);
        await AssertRefusedAsync();
    }

    [Test]
    public async Task Refused_election_fails_the_start()
    {
        AddElection(Election);
        Validate<LeaderElectionSettings>(Election, agrees: false);
        await AssertRefusedAsync();
    }

    [Test]
    public async Task Without_such_a_validator_the_program_still_reads_changed_settings()
    {
        AddMonitor(key: null);
        using IHost host = _builder.Build();
        await host.StartAsync();

        _builder.Configuration["Quorum:Name"] = "changed";
        Assert.That(
            host.Services.GetRequiredService<IOptionsMonitor<QuorumMonitorSettings>>().CurrentValue.Name,
            Is.EqualTo("changed"));
        await host.StopAsync();
    }

    private void AddMonitor(string? key) => _ = key is null
        ? _builder.Services.AddQuorumMonitor(_builder.Configuration.GetSection("Quorum"))
        : _builder.Services.AddKeyedQuorumMonitor(key, _builder.Configuration.GetSection("Quorum"));

    private void AddElection(string name) =>
        _builder.Services.AddLeaderElection(name, static settings => settings.Endpoint = Nowhere);

    // Returns the list of the settings that the validator sees.
    private List<T> Validate<T>(string? name, bool agrees)
        where T : class
    {
        List<T> seen = [];
        _builder.Services.AddOptions<T>(name)
            .Validate(
                async (T settings, CancellationToken _) =>
                {
                    await Task.Yield();
                    seen.Add(settings);
                    return agrees;
                },
                "refused")
            .ValidateOnStart();
        return seen;
    }

    private async Task AssertRefusedAsync()
    {
        using IHost host = _builder.Build();
        await Assert.ThatAsync(
            () => host.StartAsync(), Throws.TypeOf<OptionsValidationException>().With.Message.EqualTo("refused"));
    }
}
