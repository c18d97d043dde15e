using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What an election tells to monitoring: its health check and its metrics.</summary>
public sealed class LeaderReportTests
{
    [Test]
    public async Task Health_check_is_healthy_while_some_process_leads()
    {
        await using FakeLeaderElection election = new("billing");
        ServiceCollection services = [];
        services.AddLogging();
        services.AddKeyedSingleton<ILeaderElection>("billing", election);
        services.AddHealthChecks().AddLeader("billing", failureStatus: HealthStatus.Degraded);
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthCheckService health = provider.GetRequiredService<HealthCheckService>();

        election.Error = new IOException("No corosync.");
        HealthReportEntry nobody = await CheckAsync();
        Assert.That(nobody.Status, Is.EqualTo(HealthStatus.Degraded));
        Assert.That(nobody.Data, Is.EqualTo(new Dictionary<string, object>
        {
            ["leads"] = false,
            ["error"] = "No corosync.",
        }));

        election.Error = null;
        DateTimeOffset since = DateTimeOffset.UnixEpoch;
        election.Follow(new("billing", new NodeId(2), LeaderSource.Election) { Value = "there", Since = since });
        HealthReportEntry other = await CheckAsync();
        Assert.That(other.Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(other.Data, Is.EqualTo(new Dictionary<string, object>
        {
            ["leads"] = false,
            ["node"] = "2",
            ["since"] = since,
            ["value"] = "there",
        }));

        async Task<HealthReportEntry> CheckAsync() =>
            (await Wait.ForAsync(health.CheckHealthAsync())).Entries["leader-billing"];
    }

    // The key is what Pacemaker's agent writes. This process only observes, so nothing is published.
    [Test]
    public async Task Log_names_no_value_of_a_leader_that_publishes_none()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.SetKey("quorum_managed.leader.billing", CmapValue.Of("version=1 token=7 since=1"));
        FakeLogCollector logs = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        builder.Services.AddLeaderElection("billing", settings => settings.Endpoint = simulator.Endpoint);
        using IHost host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => Lines().Any(), "the line about the leader");
        await host.StopAsync();
        Assert.That(Lines().First(), Is.EqualTo("node1 leads billing"));

        IEnumerable<string> Lines() =>
            logs.GetSnapshot().Where(static line => line.Id.Id == 14).Select(static line => line.Message);
    }

    // The look for Pacemaker can fail, and report that, between two terms of one member.
    [Test]
    public async Task Member_without_a_problem_ends_the_error_that_its_candidacy_had_before()
    {
        SuspendableTimeProvider time = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        string name = "test-" + Guid.NewGuid().ToString("N");
        LeaderElectionOptions options = new() { Connection = PatientOptions.At(simulator.Endpoint) };
        ElectionConnector connector = new(options.Connection, time);
        await using ElectionMember member = await ElectionMember.JoinAsync(
            name, options, connector, time, null, new(default), static _ => { }, default);
        File.Delete("/dev/shm/" + ElectionGroups.Candidates(name));
        ElectionStatus status = new(name, time);
        status.Fails(new IOException("cmap has refused this process."));

        Task leading = member.LeadAsync(new Candidacy(0, null, status), default);

        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(10));
                return status.Failure is null;
            },
            "the end of the error");
        await member.DisposeAsync();
        await leading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [Test]
    public async Task Metrics_count_the_terms_and_say_whether_this_process_leads()
    {
        string name = "test-" + Guid.NewGuid().ToString("N");
        ConcurrentDictionary<string, double> measured = new();
        using MeterListener listener = new()
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name.StartsWith("quorum.leader.", StringComparison.Ordinal))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.Start();

        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using LeaderElection election = new(name, new()
        {
            Source = LeaderSource.Pacemaker,
            Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) },
        });
        election.Start();
        listener.RecordObservableInstruments();
        Assert.That(measured["quorum.leader.leads"], Is.Zero);
        Assert.That(measured["quorum.leader.absence"], Is.Positive);

        simulator.SetKey("quorum_managed.leader." + name, CmapValue.Of("version=1 token=7 since=1"));
        await Wait.ForAsync(election.RunWhileLeaderAsync(async (_, _) =>
        {
            await Wait.UntilAsync(() => election.Leader is not null, "the leader");
            listener.RecordObservableInstruments();
        }));

        Assert.That(measured["quorum.leader.leads"], Is.EqualTo(1));
        Assert.That(measured["quorum.leader.absence"], Is.Zero);
        Assert.That(measured["quorum.leader.terms"], Is.EqualTo(1));

        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.ToArray().Contains(new("quorum.election.name", name)))
            {
                measured[instrument.Name] = value;
            }
        }
    }
}
