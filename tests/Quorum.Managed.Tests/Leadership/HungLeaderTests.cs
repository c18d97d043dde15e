using System.Collections.Concurrent;
using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// The leader has a clock of its own. While only the observer's clock moves, the leader hangs.
public sealed class HungLeaderTests : SimulatorFixture
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private SuspendableTimeProvider _leaderTime = null!;
    private LeaderElection _observer = null!;

    [SetUp]
    public async Task ObserveAsync()
    {
        _leaderTime = new();
        _observer = new(Name, new() { Connection = At(1) }, Time);
        _observer.Start();
        await using CpgConnection witness = await CpgConnection.ConnectAsync(At(3));
        await Wait.UntilAsync(() => witness.GetMembers(ElectionGroups.Board(Name)).Count > 0, "the observer");
    }

    [TearDown]
    public async Task EndAsync() => await _observer.DisposeAsync();

    [TestCase(5)]
    [TestCase(600)]
    public async Task Silent_leader_is_named_while_its_term_can_last_and_again_when_it_speaks(int seconds)
    {
        ConcurrentQueue<LeaderInfo?> changes = [];
        _observer.Changed += (_, leader) => changes.Enqueue(leader);
        Term term = new(Second * seconds);
        await using LeaderElection leader = await LeadAsync(term);

        // No message is delivered, as while a ring forms.
        Drops = static (service, _) => service == "cpg";
        Time.Advance(Second * seconds);
        Assert.That(_observer.Leader, Is.Not.Null);
        Time.Advance(Second * 5);
        Assert.That(_observer.Leader, Is.Null);
        await Wait.UntilAsync(() => changes.ToArray() is [.., { Source: LeaderSource.Election }, null], "the event");

        Drops = null;
        for (int round = 0; round < 3; round++)
        {
            await _leaderTime.PassUntilAsync(Second, () => _observer.Leader is not null, "a repeated notice");
            await Time.PassUntilAsync(Second * seconds, () => _observer.Leader is null, "its end");
        }
    }

    [Test]
    public async Task Long_lease_does_not_keep_a_hung_leader_named_while_messages_are_delivered()
    {
        await using CpgConnection hung = await JoinAsync(2, ElectionGroups.Board(Name));
        await hung.SendAsync("source=Election\ntoken=7\nsince=1\nlifetime=2000000000\n\n"u8.ToArray());
        await Wait.UntilAsync(() => _observer.Leader is not null, "the leader");
        await PassUntilAsync(() => _observer.Leader is null, "the end of the leader");
    }

    [Test]
    public async Task Leader_that_wakes_after_its_term_has_lapsed_does_not_announce_it_again()
    {
        Term term = new(Second * 5);
        await using LeaderElection leader = await LeadAsync(term);
        term.HasLapsed = true;

        await using CpgConnection newcomer = await JoinAsync(3, ElectionGroups.Board(Name));
        CpgNotification first = await Wait.ForAsync(
            newcomer.ReadNotificationsAsync(), static one => one is CpgMessage, "the leader's answer");
        Assert.That(Notice.TryRead(((CpgMessage)first).Data.Span), Is.Null);
    }

    [TestCase("source=Election\ntoken=7\nsince=1\n\n")]
    [TestCase("source=Pacemaker\ntoken=7\nsince=1\n\n")]
    [TestCase("source=Election\ntoken=7\nsince=1\nlifetime=18446744073709551615\n\n")]
    public async Task Leader_that_promises_no_repeats_stays_named(string notice)
    {
        await using CpgConnection leader = await JoinAsync(2, ElectionGroups.Board(Name));
        await leader.SendAsync(Encoding.UTF8.GetBytes(notice));
        await Wait.UntilAsync(() => _observer.Leader is not null, "the leader");
        Time.Advance(TimeSpan.FromDays(1));
        Assert.That(_observer.Leader, Is.Not.Null);
    }

    [TestCase(1u)]
    [TestCase(2u)]
    public async Task Hung_process_is_not_named_after_Pacemaker_has_left_its_node(uint node)
    {
        string key = ElectionGroups.NamedByPacemaker(Name);
        await using LeaderElection neighbour = new(Name, new() { Connection = At(node) }, Time);
        neighbour.Start();
        Nodes[node].SetKey(key, CmapValue.Of("version=1 token=7 since=1"));
        await Wait.UntilAsync(() => _observer.Leader is not null, "the chosen node");
        await using CpgConnection hung = await JoinAsync(node, ElectionGroups.Board(Name));
        await hung.SendAsync(Notice.ToBytes(new(LeaderSource.Pacemaker, 7, DateTimeOffset.UnixEpoch, "hung")));
        await Wait.UntilAsync(() => _observer.Leader?.Value == "hung", "the leader");

        Nodes[node].SetKey(key, null);
        await Wait.UntilAsync(() => _observer.Leader is null, "the end of the leader");
    }

    // The term begins when the leader's board has read its join and the key. So it sends exactly one notice.
    private async Task<LeaderElection> LeadAsync(Term term)
    {
        LeaderElection leader =
            new(Name, new() { Connection = At(2), LeaseDuration = term.Hold }, _leaderTime, (_, _, _) => term);
        Nodes[2].SetKey(ElectionGroups.NamedByPacemaker(Name), CmapValue.Of("version=1 token=1 since=1"));
        leader.Start();
        await Wait.UntilAsync(() => leader.Leader is not null, "the leader's board");
        Nodes[2].SetKey(ElectionGroups.NamedByPacemaker(Name), null);
        await Wait.UntilAsync(() => leader.Leader is null, "the end of the key");

        SharedTerm shared = await leader.EnterTermAsync(null, CancellationToken.None);
        _ = shared.Lost.Register(shared.LeaveAndEndIfLast);
        await Wait.UntilAsync(() => _observer.Leader?.Source == LeaderSource.Election, "the leader");
        return leader;
    }

    private sealed class Term(TimeSpan hold) : ILeaderTerm, ILeaderSource
    {
        public bool HasLapsed { get; set; }

        public bool IsLost { get; private set; }

        public TimeSpan? Hold => hold;

        public LeaderSource Source => LeaderSource.Election;

        public ulong Token => 7;

        public DateTimeOffset Since => DateTimeOffset.UnixEpoch;

        public TimeSpan? MinRemaining => null;

        public CancellationToken Lost => CancellationToken.None;

        public bool IsSimulated => true;

        public Moment? RenewOrExpire()
        {
            IsLost = HasLapsed;
            return null;
        }

        public ValueTask EndAsync(bool staysCandidate) => default;

        public Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
            Task.FromResult<ILeaderTerm>(this);
    }
}
