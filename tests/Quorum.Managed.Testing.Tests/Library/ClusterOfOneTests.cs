using System.Collections.Concurrent;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

// What a candidate says on a node that is a cluster of its own.
[Category(Lane.Slow)]
public sealed class ClusterOfOneTests : SimulatorFixture
{
    private const string Words = "a cluster of one node";

    [Test]
    public async Task Candidate_leads_and_warns_once_in_two_connections()
    {
        await using SimulatorGroup nodes = Start(new SimulatedCluster(1));
        ConcurrentQueue<string> warnings = [];
        await using LeaderElection election = Create(nodes, warnings);
        SharedTerm first = await LeadAsync(election);
        nodes.Cluster.Restart(1);
        await PassUntilAsync(() => first.IsLost, "the end of the first term");
        first.LeaveAndEndIfLast();

        string[] said = await LeadAndListenAsync(election, nodes, warnings);
        Assert.That(said, Has.One.Contains(Words));
        Assert.That(election.Status.Failure, Is.Null);
    }

    [Test]
    public async Task Warning_comes_beside_one_about_the_lease_duration()
    {
        await using SimulatorGroup nodes = Start(new SimulatedCluster(1));
        ConcurrentQueue<string> warnings = [];
        await using LeaderElection election = Create(nodes, warnings, seconds: 20);

        string[] said = await LeadAndListenAsync(election, nodes, warnings);
        Assert.That(said, Has.One.Contains(Words).And.One.Contains("may be too short"));
    }

    [TestCase(3, 1)]
    [TestCase(1, 0)]
    public async Task Node_that_leads_while_the_others_are_off_does_not_warn(int ownVotes, int otherVotes)
    {
        SimulatedCluster cluster = new([new(1, ownVotes), new(2, otherVotes), new(3, otherVotes)]);
        await using SimulatorGroup nodes = Start(cluster);
        cluster.Leave(2);
        cluster.Leave(3);
        ConcurrentQueue<string> warnings = [];
        await using LeaderElection election = Create(nodes, warnings);

        Assert.That(await LeadAndListenAsync(election, nodes, warnings), Has.None.Contains(Words));
    }

    private static SimulatorGroup Start(SimulatedCluster cluster) =>
        SimulatorGroup.Start(cluster, new() { TokenTimeout = TimeSpan.FromSeconds(10) });

    private LeaderElection Create(SimulatorGroup nodes, ConcurrentQueue<string> warnings, int seconds = 60)
    {
        LeaderElection election = new(
            Name,
            new() { Connection = PatientOptions.At(nodes[1].Endpoint), LeaseDuration = TimeSpan.FromSeconds(seconds) },
            Time);
        election.Status.Warned += warnings.Enqueue;
        return election;
    }

    private Task<SharedTerm> LeadAsync(LeaderElection election) =>
        PassUntilAsync(election.EnterTermAsync(null, CancellationToken.None), "a term");

    // Warnings keep their order. So when one has come that this method causes, all earlier ones have come too.
    private async Task<string[]> LeadAndListenAsync(
        LeaderElection election, SimulatorGroup nodes, ConcurrentQueue<string> warnings)
    {
        SharedTerm term = await LeadAsync(election);
        try
        {
            await using CpgConnection other = await CpgConnection.ConnectAsync(PatientOptions.At(nodes[1].Endpoint));
            await other.JoinAsync(ElectionGroups.Candidates(Name));
            await other.SendAsync(new ElectionMessage(ElectionMessageKind.Idle, 1, 1, 0).ToBytes());
            await PassUntilAsync(() => warnings.Any(static one => one.Contains("disagree")), "the last warning");
            return [.. warnings];
        }
        finally
        {
            term.LeaveAndEndIfLast();
        }
    }
}
