using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host that cannot reach corosync logs that once, whether it observes or is a candidate.</summary>
public sealed class ObserverLogTests
{
    [TestCase("never", 32)]
    [TestCase("at once", 16)]
    [TestCase("later", 32)]
    public async Task Lasting_error_is_logged_once(string becomesCandidate, int expectedEvent)
    {
        SuspendableTimeProvider time = new();
        FakeLeaderSource source = new();
        FakeLogCollector logs = new();
        LeaderElectionOptions options = new() { Connection = PatientOptions.At("abstract:quorum-without-daemon") };
        await using LeaderElection election = new("billing", options, time, (_, _, _) => source);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        builder.Services.AddLeaderElection("billing").AddKeyedSingleton("billing", election);
        using IHost host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => election.Error is not null, "the first attempt");

        // A candidate connects to another service, so its error has another text.
        QuorumException first = (QuorumException)election.Error!;
        QuorumException own = new(first.Error, first.Errno, first.Stage, "No daemon was found for the candidate.");
        election.Status.Fails(becomesCandidate is "at once" ? own : null);
        await FailAgainAsync();
        election.Status.Fails(becomesCandidate is "never" ? null : own);
        await FailAgainAsync();
        election.Status.Warns("The last line.");
        await Wait.UntilAsync(() => Warnings().Contains(23), "the last line");
        await host.StopAsync();

        Assert.That(Warnings(), Is.EqualTo([expectedEvent, 23]));

        int[] Warnings() =>
        [
            .. logs.GetSnapshot().Where(static line => line.Level == LogLevel.Warning)
                .Select(static line => line.Id.Id),
        ];

        // Two attempts, because the first has been reported only when the second has failed.
        async Task FailAgainAsync()
        {
            HashSet<Exception?> errors = [];
            await Wait.UntilAsync(
                () =>
                {
                    _ = errors.Add(election.ObservingError);
                    time.Advance(ElectionConnector.Pause);
                    return errors.Count > 2;
                },
                "two more attempts");
        }
    }
}
