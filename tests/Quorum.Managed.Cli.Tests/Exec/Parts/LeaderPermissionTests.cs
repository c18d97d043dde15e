using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The times that <c>exec --leader</c> takes from its term.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class LeaderPermissionTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KillTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MinRemaining = TimeSpan.FromSeconds(1.5);
    private static readonly Moment Now = new(TimeSpan.TicksPerDay);
    private static readonly Moment End = Now + TimeSpan.FromSeconds(4);

    private readonly FakeLeaderSource _source = new();

    private LeaderPermission Permission { get; set; } = null!;

    [SetUp]
    public void CreatePermission() => Permission = new LeaderPermission(
        new LeaderElection("billing", null, new SuspendableTimeProvider(), (_, _, _) => _source) { Observes = false },
        Grace,
        Options.MaxStaleness);

    [TearDown]
    public void DisposePermission() => Permission.Dispose();

    [Test]
    public void Command_has_its_grace_and_is_dead_before_the_term_ends([Values(0, 1, -1)] int secondsMoved)
    {
        FakeTerm term = Lead(End);
        Moment end = End + TimeSpan.FromSeconds(secondsMoved);
        term.End = () => end;
        Permission.Read(Now);
        Assert.That(Permission.Deadlines, Is.EqualTo(new CommandDeadlines(end - KillTime - Grace, end - KillTime)));
    }

    [Test]
    public void Permission_ends_when_the_grace_would_no_longer_fit_into_the_term()
    {
        _ = Lead(End);
        Permission.Read(End - KillTime - Grace - Instant);
        Assert.That(Permission.MayContinue);
        Permission.Read(End - KillTime - Grace);
        Assert.That(Permission.MayContinue, Is.False);
    }

    [Test]
    public void Command_does_not_start_in_a_term_that_is_running_out()
    {
        _ = Lead(End);
        Permission.Read(End - MinRemaining);
        Assert.That(Permission.CanStart(TimeSpan.Zero));
        Permission.Read(End - MinRemaining + Instant);
        Assert.That(Permission.CanStart(TimeSpan.Zero), Is.False);
    }

    [Test]
    public void Lost_term_ends_the_permission_at_once([Values] bool isElected)
    {
        Lead(isElected ? End : null).Lose();
        Assert.That((Permission.IsHeld, Permission.MayContinue), Is.EqualTo((false, false)));
    }

    [Test]
    public void Term_that_is_cut_short_during_the_stop_brings_sigkill_forward()
    {
        FakeTerm term = Lead(End);
        term.Lose();
        term.End = static () => Now;
        Permission.Read(Now);
        Assert.That(Permission.Deadline, Is.EqualTo(Now - KillTime));
    }

    // exec then ends, so that its container or unit takes along the processes that exec may not kill.
    [Test]
    public void Others_may_soon_lead_when_an_elected_term_is_lost_or_about_to_end()
    {
        FakeTerm term = Lead(End);
        Assert.That(Permission.IsEnding(End - KillTime - Instant), Is.False);
        Assert.That(Permission.IsEnding(End - KillTime));
        term.Lose();
        Assert.That(Permission.IsEnding(Now));
    }

    [Test]
    public void Command_of_a_leader_that_Pacemaker_names_is_stopped_if_exec_hangs()
    {
        _ = Lead(end: null);
        Assert.That(Permission.Deadlines.TermAt, Is.EqualTo(Now + Options.MaxStaleness));
    }

    // Pacemaker waits for a leader that is suspended, and then has its node fenced.
    [Test]
    public void Only_an_elected_leader_may_be_suspended([Values] bool isElected)
    {
        _ = Lead(isElected ? End : null);
        Assert.That(Permission.WhyNotSuspend, isElected ? Is.Null : Does.Contain("this node would be fenced"));
    }

    [Test]
    public async Task Lost_term_is_kept_until_exec_releases_it_and_stands_for_the_next()
    {
        FakeTerm term = Lead(end: null);
        term.Lose();
        Permission.Read(Now);
        Permission.Begin();
        Assert.That(term.Ended.IsCompleted, Is.False);
        Permission.Release();
        await Wait.ForAsync(term.Ended);
        _ = _source.Give(token: 8);
        Assert.That(TakeTerm(), Is.EqualTo(8));
    }

    private FakeTerm Lead(Moment? end)
    {
        FakeTerm term = _source.Give(token: 7, end);
        term.MinRemaining = end is null ? null : MinRemaining;
        Permission.Start(static () => { });
        Permission.Read(Now);
        Assert.That(TakeTerm(), Is.EqualTo(7));
        return term;
    }

    // Returns its fencing token.
    private ulong TakeTerm()
    {
        Wait.Until(
            () =>
            {
                Permission.Begin();
                return Permission.IsHeld;
            },
            "the term");
        return Permission.Token;
    }
}
