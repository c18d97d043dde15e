using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a candidate with the default source does and says when Pacemaker comes and goes.
[Category(Lane.Slow)]
public sealed class AutomaticSourceTests : SimulatorFixture
{
    private const string Controllers = "crmd\0";
    private const string TwoNode = "quorum.two_node";

    private static readonly CmapValue Chosen = CmapValue.Of("version=1 token=7 since=1");

    private ElectionReports _reports = null!;
    private ILeaderSource _source = null!;
    private CancellationTokenSource _stop = null!;
    private Task<ILeaderTerm> _leading = null!;
    private int _lists;
    private int _connections;

    private string? Failure => _reports.Failures.LastOrDefault()?.Message;

    private string Key => ElectionGroups.NamedByPacemaker(Name);

    [SetUp]
    public void CreateSource()
    {
        (_reports, _stop, _leading) = (new(), new(), Task.FromCanceled<ILeaderTerm>(new(canceled: true)));
        _source = LeaderSources.Create(Name, OptionsAt(1), ConnectorAt(1), Time);
        Refuses = (service, id) =>
        {
            // Each new connection asks for its node.
            Interlocked.Add(ref _connections, service == "cpg" && id == CpgLocalGetRequest.ResponseId ? 1 : 0);
            Interlocked.Add(ref _lists, service == "cpg" && id == CpgMembershipRequest.ResponseId ? 1 : 0);
            return null;
        };
    }

    [TearDown]
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(_leading));
        _stop.Dispose();
    }

    [Test]
    public async Task Candidate_that_starts_beside_Pacemaker_fails_whatever_its_duration([Values] bool hasDuration)
    {
        await using CpgConnection pacemaker = await JoinAsync(2, Controllers);
        Nodes[1].SetKey(Key, Chosen);
        LeaderElectionOptions options =
            OptionsAt(1) with { LeaseDuration = hasDuration ? TimeSpan.FromSeconds(15) : null };
        _source = LeaderSources.Create(Name, options, ConnectorAt(1), Time);

        Lead();

        await AssertIsRefusedAsync();
        Assert.That(await pacemaker.GetMembersAsync(ElectionGroups.Candidates(Name)), Is.Empty);
    }

    // A program may catch the exception and try again, until Pacemaker is stopped for an upgrade.
    [Test]
    public async Task Candidate_that_was_refused_is_refused_again_when_Pacemaker_has_gone()
    {
        await using (CpgConnection pacemaker = await JoinAsync(2, Controllers))
        {
            Lead();
            await AssertIsRefusedAsync();
            await pacemaker.LeaveAsync();
        }

        Lead();
        await AssertIsRefusedAsync();
    }

    [Test]
    public async Task Candidate_that_finds_Pacemaker_later_waits_and_asks_for_a_source()
    {
        await using CpgConnection pacemaker = await StartPacemakerLaterAsync(2);
        await SaysAsync("Pacemaker runs");
        int connections = Volatile.Read(ref _connections);
        await AssertKeepsWaitingAsync();
        AssertAsksForSource(Failure);
        Assert.That(_connections, Is.EqualTo(connections));
        Assert.That(await pacemaker.GetMembersAsync(ElectionGroups.Candidates(Name)), Is.Empty);
    }

    [Test]
    public async Task Leader_stops_each_time_that_Pacemaker_appears_and_is_elected_again_when_it_has_gone()
    {
        Lead();
        ILeaderTerm term = await PassUntilAsync(_leading, "the first term");
        for (int round = 0; round < 2; round++)
        {
            await using (CpgConnection pacemaker = await JoinAsync(2, Controllers))
            {
                await PassUntilAsync(() => term.IsLost, "the end of the term");
                await term.EndAsync(staysCandidate: false);
                Lead();
                await SaysAsync("Pacemaker runs");
                await Wait.UntilAsync(
                    () => pacemaker.GetMembers(ElectionGroups.Candidates(Name)).Count == 0, "an empty group");
            }

            term = await PassUntilAsync(_leading, "the next term");
            Assert.That((term.Source, Failure), Is.EqualTo((LeaderSource.Election, (string?)null)));
        }

        await term.EndAsync(staysCandidate: false);
    }

    [Test]
    public async Task Candidate_does_not_elect_while_a_partition_can_hide_Pacemaker()
    {
        await using (await StartPacemakerLaterAsync(3))
        {
            await SaysAsync("Pacemaker runs");
            Nodes.Cluster.Partition([1, 2], [3]);
            await SaysAsync("missing node");
            await AssertKeepsWaitingAsync();
        }

        Nodes.Cluster.Heal();
        await AssertIsElectedAsync();
    }

    // In maintenance mode, Pacemaker's leader works on while Pacemaker is stopped.
    [Test]
    public async Task Candidate_that_has_seen_a_leader_of_Pacemaker_never_elects([Values] bool pacemakerRuns)
    {
        await using (pacemakerRuns ? await StartPacemakerLaterAsync(2) : null)
        await using (await JoinAsync(2, Key))
        {
            if (!pacemakerRuns)
            {
                Lead();
            }

            await SaysAsync("Pacemaker has chosen a leader");
        }

        await AssertKeepsWaitingAsync();
        Assert.That(Failure, Does.Contain("Pacemaker has chosen a leader").And.Contain("Source to Pacemaker"));
    }

    [Test]
    public async Task Member_of_a_node_that_has_long_gone_is_no_leader_of_Pacemaker()
    {
        AddMemberOfMissingNode(Key);
        Lead();
        await AssertIsElectedAsync();
    }

    [Test]
    public async Task Source_election_elects_beside_Pacemaker()
    {
        await using CpgConnection pacemaker = await JoinAsync(2, Controllers);
        LeaderElectionOptions options = OptionsAt(1) with { Source = LeaderSource.Election };
        _source = LeaderSources.Create(Name, options, ConnectorAt(1), Time);
        Lead();
        await AssertIsElectedAsync();
    }

    [Test]
    public async Task Candidate_elects_after_a_reload_has_removed_two_node()
    {
        Nodes[1].SetKey(TwoNode, CmapValue.Of((byte)1));
        Lead();
        await SaysAsync("has 3 nodes, and 'two_node: 1' is left over");
        Nodes[1].SetKey(TwoNode, null);
        await AssertIsElectedAsync();
    }

    [Test]
    public async Task Observer_sees_the_leader_of_Pacemaker_and_has_no_error()
    {
        await using CpgConnection pacemaker = await JoinAsync(2, Controllers);
        Nodes[1].SetKey(Key, Chosen);
        await using LeaderElection observer = new(Name, OptionsAt(1), Time);
        observer.Start();
        await PassUntilAsync(() => observer.Leader is not null, "the leader");
        Assert.That((observer.Leader!.Source, observer.Error), Is.EqualTo((LeaderSource.Pacemaker, (Exception?)null)));
    }

    // One process that follows Pacemaker beside others that still elect can make two leaders.
    private static void AssertAsksForSource(string? message) => Assert.That(
        message,
        Does.Contain("set Source to Election (quorum exec: --leader-source election)")
            .And.Contain("first stop all candidates that elect, on every node, and then set Source to Pacemaker")
            .And.Contain("--leader-source pacemaker").And.Contain("two can lead"));

    private void Lead() => _leading = _source.LeadAsync(new(0, null, _reports), _stop.Token);

    // The candidate has had a term without Pacemaker, and then asks for the next one.
    private async Task<CpgConnection> StartPacemakerLaterAsync(uint node)
    {
        Lead();
        await AssertIsElectedAsync();
        CpgConnection pacemaker = await JoinAsync(node, Controllers);
        Lead();
        return pacemaker;
    }

    private async Task AssertIsRefusedAsync()
    {
        await PassUntilAsync(
            () => _leading.IsCompleted || Failure?.Contains("Source", StringComparison.Ordinal) == true, "the refusal");
        Assert.That(_leading.Exception?.InnerException, Is.InstanceOf<InvalidOperationException>());
        AssertAsksForSource(_leading.Exception.InnerException.Message);
    }

    private async Task SaysAsync(string text)
    {
        await PassUntilAsync(
            () => _leading.IsCompleted || Failure?.Contains(text, StringComparison.Ordinal) == true, text);
        Assert.That(_leading.IsCompleted, Is.False);
    }

    // Lets the candidate look for Pacemaker for much longer than an election takes.
    private async Task AssertKeepsWaitingAsync()
    {
        int lists = Volatile.Read(ref _lists);
        await PassUntilAsync(() => _leading.IsCompleted || Volatile.Read(ref _lists) >= lists + 24, "further looks");
        Assert.That(_leading.IsCompleted, Is.False);
    }

    private async Task AssertIsElectedAsync()
    {
        ILeaderTerm term = await PassUntilAsync(_leading, "the term");
        await term.EndAsync(staysCandidate: false);
        Assert.That(term.Source, Is.EqualTo(LeaderSource.Election));
    }
}
