using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class AutomaticSourceTests
{
    private SuspendableTimeProvider _time = null!;
    private FakeLeaderSource _pacemaker = null!;
    private FakeLeaderSource _election = null!;

    [SetUp]
    public void SetUp()
    {
        _time = new SuspendableTimeProvider();
        _pacemaker = new FakeLeaderSource();
        _election = new FakeLeaderSource();
    }

    [Test]
    public async Task Pacemaker_names_the_leader_where_it_decides()
    {
        _pacemaker.Give(token: 1);
        _election.Give(token: 2);
        Assert.That((await LeadAsync(Create(new Presence(decides: true)))).Token, Is.EqualTo(1));
    }

    [Test]
    public async Task Process_that_has_seen_Pacemaker_never_elects_again()
    {
        Presence presence = new(decides: false);
        AutomaticSource source = Create(presence);
        _election.Give(token: 1);
        Assert.That((await LeadAsync(source)).Token, Is.EqualTo(1));

        presence.Appear();
        _pacemaker.Give(token: 2);
        _pacemaker.Give(token: 3);
        Assert.That((await LeadAsync(source)).Token, Is.EqualTo(2));
        _election.Give(token: 4);
        Assert.That((await LeadAsync(source)).Token, Is.EqualTo(3));
    }

    [Test]
    public async Task Candidate_moves_over_when_Pacemaker_appears()
    {
        Presence presence = new(decides: false);
        _pacemaker.Give(token: 1);
        Task<ILeaderTerm> leading = LeadAsync(Create(presence));
        presence.Appear();
        Assert.That((await leading).Token, Is.EqualTo(1));
    }

    [Test]
    public async Task Process_does_not_elect_while_Pacemaker_restarts()
    {
        Presence presence = new(decides: true);
        AutomaticSource source = Create(presence);
        _pacemaker.Give(token: 1);
        _pacemaker.Give(token: 2);
        _election.Give(token: 3);
        _ = await LeadAsync(source);
        presence.Decides = false;
        Assert.That((await LeadAsync(source)).Token, Is.EqualTo(2));
    }

    [Test]
    public async Task Only_the_first_term_of_Pacemaker_waits_for_the_writes_of_an_elected_leader()
    {
        Presence presence = new(decides: false);
        AutomaticSource source = Create(presence);
        Candidacy candidacy = new(0, null, CreateStatus());
        _pacemaker.Give(token: 1);
        _pacemaker.Give(token: 2);
        presence.Appear();

        Task<ILeaderTerm> first = source.LeadAsync(candidacy, CancellationToken.None);
        Assert.That(_time.IsArmed(ElectionRule.MaxRemaining, ElectionRule.MaxRemaining));
        Assert.That(first.IsCompleted, Is.False);
        _time.Advance(ElectionRule.MaxRemaining);
        _ = await Wait.ForAsync(first);
        Assert.That((await Wait.ForAsync(source.LeadAsync(candidacy, CancellationToken.None))).Token, Is.EqualTo(2));
    }

    [Test]
    public async Task Wait_for_the_writes_of_an_elected_leader_does_not_count_if_it_was_cancelled()
    {
        using CancellationTokenSource stop = new();
        Presence presence = new(decides: false);
        AutomaticSource source = Create(presence);
        Candidacy candidacy = new(0, null, CreateStatus());
        _pacemaker.Give(token: 1);
        presence.Appear();
        Task first = source.LeadAsync(candidacy, stop.Token);
        await stop.CancelAsync();
        Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(first));

        Task<ILeaderTerm> second = source.LeadAsync(candidacy, CancellationToken.None);
        Assert.That(second.IsCompleted, Is.False);
        _time.Advance(ElectionRule.MaxRemaining);
        _ = await Wait.ForAsync(second);
    }

    [TestCase(true, 1)]
    [TestCase(false, 0)]
    public async Task Process_that_follows_Pacemaker_is_told_once_to_set_the_source(bool decides, int count)
    {
        List<string> warnings = [];
        ElectionStatus status = CreateStatus();
        status.Warned += warnings.Add;
        AutomaticSource source = Create(new Presence(decides));
        for (ulong token = 1; token <= 2; token++)
        {
            (decides ? _pacemaker : _election).Give(token);
            _ = await source.LeadAsync(new(0, null, status), CancellationToken.None);
        }

        Assert.That(warnings, Has.Count.EqualTo(count).And.All.Contains("set Source to Pacemaker"));
    }

    private ElectionStatus CreateStatus() => new("billing", _time);

    private AutomaticSource Create(Presence presence) => new("billing", _pacemaker, _election, presence, _time);

    // Lets the time pass for which writes of an elected leader can be under way.
    private async Task<ILeaderTerm> LeadAsync(AutomaticSource source)
    {
        Task<ILeaderTerm> leading = source.LeadAsync(new(0, null, CreateStatus()), CancellationToken.None);
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return leading.IsCompleted;
            },
            "a term");
        return await leading;
    }

    [SuppressMessage("Design", "CA1001", Justification = "A source without a timer owns nothing.")]
    private sealed class Presence(bool decides) : IPacemakerPresence
    {
        private readonly CancellationTokenSource _appeared = new();

        public bool Decides { get; set; } = decides;

        public CancellationToken Appeared => _appeared.Token;

        public Task<bool> DecidesAsync(Action<Exception?> report, CancellationToken cancellationToken) =>
            Task.FromResult(Decides);

        public void Appear() => _appeared.Cancel();
    }
}
