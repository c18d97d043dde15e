using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Text that others have chosen reaches a log or a health check without its control characters.</summary>
public sealed class ForeignTextTests
{
    private const string Foreign = "zü\u001b[2J\n\u009b\u2028\u202ex";
    private const string Shown = "zü?[2J????x";

    [Test]
    public void Log_has_printable_text_in_the_line_and_in_its_fields()
    {
        FakeLogger logger = new();
        new SafeLogger(logger).Leads(Foreign, "billing", Foreign);
        Assert.That(logger.LatestRecord.Message, Is.EqualTo($"{Shown} leads billing, and publishes {Shown}"));
        Assert.That(logger.LatestRecord.GetStructuredStateValue("Value"), Is.EqualTo(Shown));
        Assert.That(logger.LatestRecord.GetStructuredStateValue("{OriginalFormat}"), Does.StartWith("{Node} leads"));
    }

    [Test]
    public async Task Health_check_of_an_election_has_printable_text()
    {
        await using FakeLeaderElection election = new("billing") { Error = new IOException(Foreign) };
        election.Follow(new("billing", new NodeId(2), LeaderSource.Election) { NodeName = Foreign, Value = Foreign });
        HealthCheckResult result = await CheckAsync(new LeaderHealthCheck(election));
        Assert.That(result.Description, Is.EqualTo($"{Shown} leads billing."));
        Assert.That(result.Data.Values.OfType<string>(), Is.EqualTo([Shown, Shown, Shown]));
        Assert.That(result.Exception?.Message, Is.EqualTo(Shown));
    }

    [Test]
    public async Task Health_check_of_a_monitor_has_printable_text()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetUnknown(QuorumUnknownReason.Disconnected, new IOException(Foreign));
        HealthCheckResult result =
            await CheckAsync(new QuorumHealthCheck(monitor, Options.Create(new QuorumMonitorSettings())));
        Assert.That(result.Description, Does.EndWith(Shown));
        Assert.That(result.Data["error"], Is.EqualTo(Shown));
        Assert.That(result.Exception?.Message, Is.Null.Or.EqualTo(Shown));
    }

    [TestCase("Assurance")]
    [TestCase("Endpoint")]
    public void Refusal_of_a_setting_has_printable_text(string key)
    {
        using ConfigurationManager configuration = new() { [key] = Foreign };
        using ServiceProvider services = new ServiceCollection().AddQuorumMonitor(configuration).BuildServiceProvider();
        Assert.That(
            () => services.GetStartSettings(null),
            Throws.TypeOf<OptionsValidationException>().With.Message.Contains("zü?[2J"));
    }

    private static Task<HealthCheckResult> CheckAsync(IHealthCheck check) =>
        check.CheckHealthAsync(new() { Registration = new("check", check, null, null) });
}
