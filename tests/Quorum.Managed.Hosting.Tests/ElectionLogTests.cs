using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Pages;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What a host says about a process that does not lead.</summary>
public sealed class ElectionLogTests : HostFixture
{
    [Test]
    public async Task Advice_waits_and_the_end_of_a_term_are_logged_and_are_no_errors_of_the_health_check()
    {
        FakeLeaderSource source = new();
        await using LeaderElection election = new("billing", null, Time, (_, _, _) => source) { Observes = false };
        using IHost host = Build(builder => builder.Services
            .AddHostedService<BillingJob>().AddLeaderElection("billing").AddKeyedSingleton("billing", election)
            .AddHealthChecks().AddLeader("billing"));
        await host.StartAsync();
        await Wait.UntilAsync(() => source.Candidacy is not null, "the candidacy");

        source.Candidacy!.Reports.Warns("Set the source.");
        await LoggedAsync("Check the settings of the election billing: Set the source.");
        source.Candidacy.Reports.Waits("this node is not quorate");
        await LoggedAsync("This process cannot lead billing yet: this node is not quorate");
        FakeTerm term = source.Give(1);
        await Wait.UntilAsync(() => election.Current is not null, "the work");
        term.Reason = static () => "it has moved";
        term.Lose();
        await LoggedAsync("This process has stopped leading billing: it has moved");

        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.That(election.Error, Is.Not.Null);
        Assert.That(health.Entries["leader-billing"].Data.Keys, Is.EqualTo(["leads"]));
        await host.StopAsync();
    }
}
