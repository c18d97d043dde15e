using System.Diagnostics.Metrics;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class MonitorCoreTests
{
    // Other threads cancel the tokens, so a missing wait shows only in some rounds.
    private const int Rounds = 200;

    private static readonly RingId Ring = new(new NodeId(1), 9);

    private SuspendableTimeProvider _time = null!;
    private MonitorIdentity _identity = null!;

    [SetUp]
    public void Create() => (_time, _identity) = (new(), MonitorIdentity.Take(Guid.NewGuid().ToString("N")));

    [TearDown]
    public void End() => _identity.Dispose();

    [Test]
    public void Tokens_are_cancelled_when_a_reader_sees_the_loss_or_the_monitor_is_disposed([Values] bool isDisposed)
    {
        for (int round = 0; round < Rounds; round++)
        {
            using MonitorCore core = Quorate(static _ => { });
            QuoratePeriod period = core.Period!;
            if (isDisposed)
            {
                core.Dispose();
            }
            else
            {
                core.Suspect();
                _ = core.Current;
            }

            Assert.That(AreCancelled(period));
        }
    }

    [Test]
    public async Task Tokens_are_cancelled_when_a_handler_is_told_of_the_loss()
    {
        for (int round = 0; round < Rounds; round++)
        {
            QuoratePeriod? period = null;
            TaskCompletionSource<bool> told = new(TaskCreationOptions.RunContinuationsAsynchronously);
            using MonitorCore core = Quorate(now =>
                _ = now.UnknownReason == QuorumUnknownReason.Stale && told.TrySetResult(AreCancelled(period!)));
            period = core.Period;
            core.Suspect();
            Assert.That(await Wait.ForAsync(told.Task));
        }
    }

    // The process was suspended, and its timers have not run yet.
    [Test]
    public async Task Yes_that_has_become_old_is_not_seen([Values] bool isWatched)
    {
        using MonitorCore core = Quorate(static _ => { });
        QuoratePeriod period = core.Period!;
        _time.Jump(TimeSpan.FromMinutes(1));
        Assert.That(isWatched ? (await core.WatchAsync(default).FirstAsync()).IsQuorate : period.Lasts, Is.False);
    }

    // The node is cut off. Nobody reads the state, and the monitor asks nothing. Times are in milliseconds.
    [TestCase(20_000, LeaseScene.Consensus, LeaseScene.Lease, Description = "the lease ends")]
    [TestCase(20_000, 3000, 3000 - LeaseScene.Margin, Description = "a reload has shortened the lease")]
    [TestCase(2000, LeaseScene.Consensus, 2000, Description = "the yes becomes too old first")]
    public void QuorumLost_is_cancelled_at_the_end_of_a_leased_yes_and_not_before(
        int maxStaleness, int consensus, int lasts)
    {
        using MonitorCore core = Leased(maxStaleness);
        (QuoratePeriod period, CancellationToken lost) = (core.Period!, core.QuorumLost);
        _time.Advance(TimeSpan.FromSeconds(1));
        Prove(core);
        core.ConfigurationRead(new(TimingOf(consensus), null, OnlyTiming: true, _time.Now()));

        _time.Advance(TimeSpan.FromMilliseconds(lasts - 1));
        Assert.That(period.IsLost, Is.False);
        _time.Advance(TimeSpan.FromMilliseconds(2));
        Assert.That(period.IsLost, Is.True);
        Wait.Until(() => lost.IsCancellationRequested && AreCancelled(period), "the cancellation");
    }

    // The process was suspended, and its timers have not run yet.
    [Test]
    public void Reader_does_not_see_a_lease_that_has_ended([Values] bool readsToken)
    {
        using MonitorCore core = Leased(maxStaleness: 20_000);
        CancellationToken lost = core.QuorumLost;

        _time.Jump(TimeSpan.FromMilliseconds(LeaseScene.Lease - 1));
        Assert.That(SeesLoss(), Is.False);
        _time.Jump(TimeSpan.FromMilliseconds(1));
        Assert.That((SeesLoss(), lost.IsCancellationRequested), Is.EqualTo((true, true)));

        bool SeesLoss() => readsToken ? core.QuorumLost.IsCancellationRequested : !core.Current.IsQuorate;
    }

    [Test]
    public async Task Listener_of_metrics_does_not_run_on_the_thread_that_finds_a_yes_too_old([Values] bool isReader)
    {
        using MonitorCore core = Quorate(static _ => { });
        TaskCompletionSource<bool> counted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using MeterListener listener = new();
        listener.InstrumentPublished = static (instrument, self) => self.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) =>
        {
            if (instrument.Name == "quorum.monitor.transitions" && Equals(tags[0].Value, _identity.Name))
            {
                _ = counted.TrySetResult(Thread.CurrentThread.IsThreadPoolThread);
            }
        });
        listener.Start();

        _time.Jump(TimeSpan.FromMinutes(1));
        await OwnThread.Run(isReader ? new Action(() => _ = core.Current) : () => core.Expire(countElsewhere: true));
        Assert.That(await Wait.ForAsync(counted.Task));
    }

    [Test]
    public async Task Watch_that_is_cancelled_gives_no_snapshot()
    {
        using MonitorCore core = Quorate(static _ => { });
        await Assert.CatchAsync<OperationCanceledException>(
            () => core.WatchAsync(new(canceled: true)).FirstAsync().AsTask());
    }

    [Test]
    public void Age_above_MaxStaleness_is_not_shown_before_the_loss([Range(1, 3)] int reading)
    {
        JumpingClock time = new();
        using MonitorCore core = Quorate(static _ => { }, time);
        QuoratePeriod period = core.Period!;
        time.JumpAt(reading);

        Assert.That(core.ConfirmationAge == TimeSpan.Zero || AreCancelled(period));
    }

    [Test]
    public async Task Change_while_a_watcher_is_busy_is_not_missed()
    {
        using MonitorCore core = Quorate(static _ => { });
        IAsyncEnumerator<QuorumSnapshot> watch = core.WatchAsync(default).GetAsyncEnumerator();
        _ = await watch.MoveNextAsync();

        core.Suspect();

        _ = await Wait.ForAsync(watch.MoveNextAsync().AsTask());
        Assert.That(watch.Current.IsQuorate, Is.False);
    }

    [Test]
    public void Listener_of_metrics_holds_up_neither_the_loss_nor_other_threads()
    {
        using MonitorCore core = Quorate(static _ => { });
        QuoratePeriod period = core.Period!;
        (bool IsLost, bool OthersRun) seen = default;
        using MeterListener listener = new();
        listener.InstrumentPublished = static (instrument, self) => self.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) =>
        {
            if (instrument.Name == "quorum.monitor.transitions" && Equals(tags[0].Value, _identity.Name))
            {
                seen = (period.IsLost, OwnThread.Run(() => core.Expire()).Wait(Wait.Bound));
            }
        });
        listener.Start();

        core.Suspect();

        Assert.That(seen, Is.EqualTo((true, true)));
    }

    private static bool AreCancelled(QuoratePeriod period) =>
        period.Lost.IsCancellationRequested && period.Users.IsCancellationRequested;

    private static TotemTokenTiming TimingOf(int consensus) =>
        LeaseScene.TimingOf(LeaseScene.Token, consensus, LeaseScene.Retransmit);

    // Its lease has just been renewed.
    private MonitorCore Leased(int maxStaleness)
    {
        QuorumMonitorOptions options =
            new() { Assurance = QuorumAssurance.Leased, MaxStaleness = TimeSpan.FromMilliseconds(maxStaleness) };
        MonitorCore core = new(options, _identity, _time, static _ => { });
        core.Connected(_time.Now(), null);
        core.Notified(new QuorumChanged(true, Ring, LeaseScene.All), _time.Now());
        for (int second = 0; second < 5; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Prove(core);
        }

        Assert.That(core.Current.IsQuorate);
        return core;
    }

    private void Prove(MonitorCore core)
    {
        ConfiguredVotes votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1));
        core.ConfigurationRead(new(TimingOf(LeaseScene.Consensus), votes, OnlyTiming: false, _time.Now()));
        core.ProofRead(new(new RingProof(Ring, _time.Now()), null));
        TotemTokenReading counters = new(new TotemTokenState(1, 1, 1, 1), false, _time.Now());
        _ = core.Answered(true, _time.Now(), core.Facts.Notifications, counters, null);
    }

    private MonitorCore Quorate(Action<QuorumSnapshot> changed, TimeProvider? time = null)
    {
        time ??= _time;
        MonitorCore core = new(new() { Assurance = QuorumAssurance.None }, _identity, time, changed);
        core.Started();
        core.Connected(time.Now(), null);
        core.Notified(new QuorumChanged(true, Ring, LeaseScene.All), time.Now());
        _ = core.Answered(true, time.Now(), core.Facts.Notifications, null, null);
        return core;
    }
}
