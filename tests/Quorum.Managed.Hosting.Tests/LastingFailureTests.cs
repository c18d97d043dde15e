using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A failure that lasts is reported once, under its own headline.</summary>
public sealed class LastingFailureTests : HostFixture
{
    // Two attempts without the daemon's /dev/shm, and one that fails for another reason with the same codes.
    private QuorumException[] _failures = null!;

    [OneTimeSetUp]
    public async Task FailToConnect()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        QuorumEndpoint endpoint = QuorumEndpoint.Parse(simulator.Endpoint);
        string empty = Directory.CreateTempSubdirectory("quorum-test-").FullName;
        _failures = [Fail(empty), Fail(empty), Fail(empty + "/missing")];
        Directory.Delete(empty);
        Assert.That(_failures.Select(static failure => failure.Message), Is.Unique);

        QuorumException Fail(string folder) => Assert.Throws<QuorumConnectException>(() => QuorumConnection.Connect(
            new() { Endpoint = endpoint, SharedMemoryDirectory = folder, ConnectTimeout = Bound }))!;
    }

    [Test]
    public void Election_reports_only_another_failure()
    {
        ElectionStatus status = new("billing", Time);
        List<Exception?> reported = [];
        status.FailureChanged += reported.Add;
        Array.ForEach(_failures, status.Fails);
        Assert.That(reported, Is.EqualTo([_failures[0], _failures[2]]));
    }

    [Test]
    public async Task Election_reports_only_another_wait()
    {
        ElectionStatus status = new("billing", Time);
        ConcurrentQueue<string> reported = new();
        status.Idled += why => reported.Enqueue(why.Text);
        Array.ForEach(_failures, failure => status.Waits(failure.Message));
        await Wait.UntilAsync(() => reported.Count >= 2, "two reasons");
        Assert.That(reported, Is.EqualTo([_failures[0].Message, _failures[2].Message]));
    }

    [Test]
    public void Snapshot_changes_only_with_another_failure([Values] bool ofVotes)
    {
        QuorumSnapshot[] snapshots = Array.ConvertAll(_failures, failure => new QuorumSnapshot
        {
            State = QuorumState.Unknown,
            Error = ofVotes ? null : failure,
            VotesPart = ofVotes ? new ClusterPart(ClusterPartKind.Votes, null, failure) : null,
        });
        Assert.That(SnapshotComparison.IsSame(snapshots[0], snapshots[1]), Is.True);
        Assert.That(SnapshotComparison.IsSame(snapshots[1], snapshots[2]), Is.False);
    }

    [Test]
    public async Task Unusable_file_of_tokens_is_not_blamed_on_a_handler()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        string name = "test-" + Guid.NewGuid().ToString("N");
        DirectoryInfo obstacle = Directory.CreateDirectory("/dev/shm/" + ElectionGroups.Candidates(name));
        try
        {
            using ElectionMemory memory = ElectionMemory.Open("/dev/shm", name);
            using IHost host = Build(builder => builder.Services.AddSingleton(TimeProvider.System)
                .AddLeaderElection(name, settings => settings.Endpoint = simulator.Endpoint));
            await host.StartAsync();
            await Wait.ForAsync(host.Services.GetRequiredService<ILeaderElection>()
                .RunWhileLeaderAsync(static (_, _) => Task.CompletedTask));
            await LoggedAsync($"Check the file of fencing tokens of the election {name}: {memory.Problem!.Message}");
            await host.StopAsync();
        }
        finally
        {
            obstacle.Delete();
        }
    }
}
