using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a candidate with LeaderSource.Pacemaker does and says while Pacemaker gives it no term.
[Category(Lane.Slow)]
public sealed class WaitForPacemakerTests : SimulatorFixture
{
    private const string Controllers = "crmd\0";

    private static readonly CmapValue Chosen = CmapValue.Of("version=1 token=7 since=1");

    private ElectionReports _reports = null!;

    private Exception? Failure => _reports.Failures.LastOrDefault();

    private string? Reason => Failure?.Message ?? _reports.Wait;

    private string Key => ElectionGroups.NamedByPacemaker(Name);

    [Test]
    public async Task Candidate_does_not_elect_while_Pacemaker_is_stopped_and_says_why()
    {
        Task<ILeaderTerm> leading = LeadAsync();
        await SaysAsync("Start Pacemaker");
        await using (await JoinAsync(2, Controllers))
        {
            await SaysAsync("whether a resource ocf:quorum:leader of this name exists");
            Assert.That(Failure, Is.Null, "an error would change the exit code of exec --timeout");
            await using (await JoinAsync(2, Key))
            {
                await PassUntilAsync(() => Reason is null, "no reason while another process leads");
            }
        }

        await SaysAsync("Start Pacemaker");
        Assert.That(Failure, Is.Null, "an error would change the exit code of exec --timeout");
        Nodes[1].SetKey(Key, Chosen);
        Assert.That(await SourceOfAsync(leading), Is.EqualTo(LeaderSource.Pacemaker));
    }

    [Test]
    public async Task Chosen_candidate_says_that_it_waits_for_quorum()
    {
        await using CpgConnection pacemaker = await JoinAsync(1, Controllers);
        Nodes.Cluster.Partition([1], [2, 3]);
        Nodes[1].SetKey(Key, Chosen);
        Task<ILeaderTerm> leading = LeadAsync();
        await SaysAsync("its state is inquorate");
        Nodes.Cluster.Heal();
        Assert.That(await SourceOfAsync(leading), Is.EqualTo(LeaderSource.Pacemaker));
        Assert.That(Reason, Is.Null);
    }

    [Test]
    public async Task Chosen_candidate_that_is_stopped_while_it_waits_leaves_no_unobserved_exception()
    {
        await using CpgConnection pacemaker = await JoinAsync(1, Controllers);
        Nodes.Cluster.Partition([1], [2, 3]);
        Nodes[1].SetKey(Key, Chosen);
        for (int round = 0; round < 5; round++)
        {
            using CancellationTokenSource stop = new();
            Task leading = LeadAsync(stop.Token);
            await SaysAsync("its state is inquorate");
            await stop.CancelAsync();
            await Assert.ThatAsync(() => Wait.ForAsync(leading), Throws.InstanceOf<OperationCanceledException>());
        }

        UnobservedExceptions.AssertNone();
    }

    // An elected leader that is cut off keeps its lease, which lasts 15 s by default.
    [Test]
    public async Task Chosen_candidate_waits_for_the_lease_of_an_electing_process_that_is_cut_off()
    {
        await using CpgConnection elects = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Nodes[1].SetKey(Key, Chosen);
        Task<ILeaderTerm> leading = LeadAsync();
        await SaysAsync("a process on node 2 elects a leader");

        long cut = Time.GetTimestamp();
        Nodes.Cluster.Partition([2], [1, 3]);
        Assert.That(await SourceOfAsync(leading), Is.EqualTo(LeaderSource.Pacemaker));
        Assert.That(Time.GetElapsedTime(cut), Is.AtLeast(TimeSpan.FromSeconds(15)));
    }

    [Test]
    public async Task Candidate_that_stands_by_makes_no_new_connection()
    {
        await using CpgConnection pacemaker = await JoinAsync(2, Controllers);
        await using CpgConnection leader = await JoinAsync(2, Key);
        await AssertNoNewConnectionAsync();
    }

    [Test]
    public Task Candidate_that_waits_for_Pacemaker_to_start_makes_no_new_connection() => AssertNoNewConnectionAsync();

    [TestCase(1u, false)]
    [TestCase(2u, false)]
    [TestCase(2u, true)]
    public async Task Chosen_candidate_that_waits_for_another_process_makes_no_new_connection(uint node, bool elects)
    {
        await using CpgConnection pacemaker = await JoinAsync(2, Controllers);
        await using CpgConnection other = await JoinAsync(node, elects ? ElectionGroups.Candidates(Name) : Key);
        Nodes[1].SetKey(Key, Chosen);
        await AssertNoNewConnectionAsync();
    }

    // Counts the connections to cpg. The monitor may connect to other services again if the test's clock runs ahead.
    private async Task AssertNoNewConnectionAsync()
    {
        int connections = 0;
        int lists = 0;
        Refuses = (service, id) =>
        {
            // Each new connection asks for its node.
            Interlocked.Add(ref connections, service == "cpg" && id == CpgLocalGetRequest.ResponseId ? 1 : 0);
            Interlocked.Add(ref lists, service == "cpg" && id == CpgMembershipRequest.ResponseId ? 1 : 0);
            return null;
        };
        using CancellationTokenSource stop = new();
        Task leading = LeadAsync(stop.Token);
        await PassUntilAsync(() => Volatile.Read(ref lists) >= 2, "the first looks");
        int atStart = Volatile.Read(ref connections);
        await PassUntilAsync(() => Volatile.Read(ref lists) >= 10, "further looks");
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
        Assert.That(connections, Is.Positive.And.EqualTo(atStart));
    }

    private Task<ILeaderTerm> LeadAsync(CancellationToken stop = default)
    {
        Candidacy candidacy = new(0, null, _reports = new());
        LeaderElectionOptions options = OptionsAt(1) with { Source = LeaderSource.Pacemaker };
        return LeaderSources.Create(Name, options, ConnectorAt(1), Time).LeadAsync(candidacy, stop);
    }

    private Task SaysAsync(string text) =>
        PassUntilAsync(() => Reason?.Contains(text, StringComparison.Ordinal) == true, text);

    private async Task<LeaderSource> SourceOfAsync(Task<ILeaderTerm> leading)
    {
        ILeaderTerm term = await PassUntilAsync(leading, "the term");
        await term.EndAsync(staysCandidate: false);
        return term.Source;
    }
}
