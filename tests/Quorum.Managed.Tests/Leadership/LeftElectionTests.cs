using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What Error says in a process whose work has thrown, and that goes on as an observer.
public sealed class LeftElectionTests : SimulatorFixture
{
    private static readonly InvalidDataException Thrown = new("a bad record");

    [Test]
    public async Task Error_names_a_lost_corosync_and_afterwards_the_exception_of_the_work_again()
    {
        await using LeaderElection election = Create();
        await ThrowInWorkAsync(election, static () => { });

        Nodes.Cluster.Kill(1);
        await PassUntilAsync(() => election.ObservingError is QuorumConnectException, "the loss of corosync");
        Assert.That(election.Error, Is.InstanceOf<QuorumConnectException>());

        Nodes.Cluster.Join(1);
        await PassUntilAsync(() => election.ObservingError is null, "the return of corosync");
        Assert.That(election.Error?.InnerException, Is.SameAs(Thrown));
    }

    // Only a candidate finds out that its problem is over.
    [Test]
    public async Task Last_problem_of_the_candidate_does_not_hide_the_exception_of_the_work()
    {
        await using LeaderElection election = Create();
        await ThrowInWorkAsync(election, () => election.Status.Fails(ElectionLease.Refuse("A passing problem")));
    }

    private LeaderElection Create() => new(Name, OptionsAt(1) with { UnobservedError = static _ => { } }, Time);

    private async Task ThrowInWorkAsync(LeaderElection election, Action before)
    {
        Task<bool> run = election.RunWhileLeaderAsync((_, _) =>
        {
            before();
            throw Thrown;
        });
        await PassUntilAsync(() => run.IsCompleted, "the work");
        Assert.That(run.Exception?.InnerException, Is.SameAs(Thrown));
        Assert.That(election.Error?.InnerException, Is.SameAs(Thrown));
    }
}
