using Quorum.Managed.Protocol;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>exec's permission by quorum, with a fake daemon and a clock that only the test moves.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public abstract class MonitorFixture
{
    private protected static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(25);
    private static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    private readonly FakeDaemon _daemon = new()
    {
        Timing = new TotemTokenTiming(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(3.6), TimeSpan.FromSeconds(0.7)),
        Token = new TotemTokenState(1000, 3, 3, 3),
    };

    private RingId _ring = new(new NodeId(1), 0xd);

    private protected SuspendableTimeProvider Time { get; } = new();

    private protected QuorumMonitor Monitor { get; private set; } = null!;

    [TearDown]
    public async Task DisposeMonitorAsync() => await Monitor.DisposeAsync();

    // Returns a permission that is held.
    private protected QuorumPermission Start(bool isStrict)
    {
        QuorumMonitorOptions options = new()
        {
            Assurance = isStrict ? QuorumAssurance.Leased : QuorumAssurance.Live,
            MaxStaleness = Usual.Options.MaxStaleness,
            ProbeInterval = Step,
            RecoverySettleTime = TimeSpan.Zero,
        };
        Monitor = new QuorumMonitor(options, Time, _daemon.ConnectAsync);
        QuorumPermission permission = new(Monitor, Usual.Options with { Strict = isStrict }, Grace);
        _daemon.Say(true, _ring, All);
        permission.Start(static () => { });
        if (isStrict)
        {
            PassUntilLeased();
        }

        WaitFor(QuorumState.Quorate);
        permission.Read(Time.Now());
        permission.Begin();
        Assert.That(permission.IsHeld);
        return permission;
    }

    // Returns when the monitor knows it.
    private protected void SetQuorate(bool isQuorate)
    {
        _ring = new RingId(new NodeId(1), _ring.Sequence + 4);
        _daemon.Say(isQuorate, _ring, isQuorate ? All : NodeList.Create([new(1)]));
        WaitFor(isQuorate ? QuorumState.Quorate : QuorumState.Inquorate);
    }

    // The daemon answers no more, and this time passes.
    private protected void HangFor(TimeSpan time)
    {
        _daemon.Hang();
        Time.Jump(time);
    }

    // The clock moves only while the monitor waits for its next question, so no renewal is under way at the end.
    private void PassUntilLeased()
    {
        for (int step = 0; step < 1000; step++)
        {
            Wait.Until(() => Time.IsArmed(Step, Step), "the timer of the monitor's next question");
            if (Monitor.Current.IsQuorate)
            {
                return;
            }

            _daemon.Proof = new ProofResult(new RingProof(_ring, Time.Now()), null);
            Time.Advance(Step);
        }

        Assert.Fail($"There is no lease: {Monitor.Current}");
    }

    private void WaitFor(QuorumState state) => Wait.Until(() => Monitor.Current.State == state, $"{state}");
}
