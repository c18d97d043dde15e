using Quorum.Managed.Gateway;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>The times in the gateway's list of changes.</summary>
public sealed class ChangeTimeTests
{
    private static readonly QuorumMonitorOptions Options = new() { RecoverySettleTime = TimeSpan.FromSeconds(1) };

    private SuspendableTimeProvider _time = null!;
    private MonitorIdentity _identity = null!;
    private MonitorCore _core = null!;

    private DateTimeOffset StartOfState => Change.StartOfState(_core.Current, Options.MaxStaleness);

    [SetUp]
    public void BecomeQuorate()
    {
        (_time, _identity) = (new(), MonitorIdentity.Take(Guid.NewGuid().ToString("N")));
        _core = new MonitorCore(Options, _identity, _time, static _ => { });
        _core.Connected(_time.Now(), null);
        _core.Notified(new QuorumChanged(true, new RingId(new NodeId(1), 9), [new NodeId(1)]), _time.Now());
        AnswerUntilQuorate();
    }

    [TearDown]
    public void End()
    {
        _core.Dispose();
        _identity.Dispose();
    }

    // After a pause, the timer of the expiry and the next question to corosync run on different threads.
    [Test]
    public void Unknown_after_a_pause_begins_at_the_expiry_of_the_last_answer([Values] bool answerComesFirst)
    {
        DateTimeOffset expiry = _time.GetUtcNow() + Options.MaxStaleness;
        _time.Jump(TimeSpan.FromMinutes(1));
        if (answerComesFirst)
        {
            Answer();
        }

        Assert.That((_core.Current.State, StartOfState), Is.EqualTo((QuorumState.Unknown, expiry)));
    }

    [Test]
    public void Quorum_after_a_pause_begins_only_when_it_is_confirmed()
    {
        _time.Jump(TimeSpan.FromMinutes(1));
        _core.Expire();
        DateTimeOffset resumed = _time.GetUtcNow();
        _time.Advance(TimeSpan.FromSeconds(1));
        AnswerUntilQuorate();
        Assert.That(StartOfState, Is.EqualTo(_time.GetUtcNow()).And.GreaterThan(resumed));
    }

    [Test]
    public void Unknown_without_a_pause_begins_when_it_is_noticed()
    {
        _time.Advance(Options.MaxStaleness / 2);
        _core.Disconnected(new IOException("corosync has ended"));
        Assert.That((_core.Current.State, StartOfState), Is.EqualTo((QuorumState.Unknown, _time.GetUtcNow())));
    }

    private void AnswerUntilQuorate()
    {
        for (int answers = 0; answers < 10 && !_core.Current.IsQuorate; answers++)
        {
            _time.Advance(TimeSpan.FromSeconds(0.5));
            Answer();
        }

        Assert.That(_core.Current.IsQuorate);
    }

    private void Answer() => _core.Answered(true, _time.Now(), _core.Facts.Notifications, null, null);
}
