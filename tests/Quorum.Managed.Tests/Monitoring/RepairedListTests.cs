using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Two of four nodes are dead, and the administrator deletes one of them from the node list.</summary>
[TestFixture(QuorumAssurance.None)]
[TestFixture(QuorumAssurance.Live)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class RepairedListTests(QuorumAssurance assurance) : IDisposable
{
    private static readonly RingId Ring = new(new NodeId(1), 9);
    private static readonly NodeList Two = [new(1), new(2)];

    private readonly SuspendableTimeProvider _time = new();
    private readonly FakeDaemon _daemon = new();
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MonitorIdentity _identity = null!;
    private MonitorCore _core = null!;
    private DaemonProbe _probe = null!;

    [SetUp]
    public async Task StartAsync()
    {
        QuorumMonitorOptions options = new() { Assurance = assurance };
        _identity = MonitorIdentity.Take("repair");
        _core = new(options, _identity, _time, static _ => { });
        _probe = new(_core, await _daemon.ConnectAsync(options, _identity, _time, default));
        _core.Connected(_time.Now(), null);
        List(4);
        Notify(true, LeaseScene.All);
        Task first = ProbeAsync();
        _time.Advance(GapJudge.RecordingTime);
        await first;
        Notify(false, Two);
    }

    public void Dispose()
    {
        _core.Dispose();
        _identity.Dispose();
    }

    [Test]
    public async Task Yes_after_the_repair_has_a_fencing_token([Values] bool hasAnsweredNo)
    {
        await (hasAnsweredNo ? ProbeAsync() : Task.CompletedTask);
        _daemon.VotesListed = _listed.Task;
        Repair();
        await ProbeAsync();
        Assert.That(_core.Current.IsQuorate, Is.False, "before the list is read");

        await EndReadingAsync();
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
    }

    [Test]
    public async Task Reading_that_began_before_the_repair_is_repeated_when_it_has_ended()
    {
        _daemon.VotesListed = _listed.Task;
        await ProbeAsync();
        int readings = _daemon.VoteReadings;
        Repair();
        await ProbeAsync();
        Assert.That(_daemon.VoteReadings, Is.EqualTo(readings), "cmap's connection serves one reader at a time");

        Assert.That(_core.Facts.Plan.Within, Is.LessThan(_core.ProbeInterval));
        bool wasQuorate = false;
        _daemon.Reads = () => wasQuorate |= _core.Current.IsQuorate;
        await EndReadingAsync();
        Assert.That(wasQuorate, Is.False, "by the old list");
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
    }

    // After a gap, the yes would need the record of stalls, which is in cmap too.
    [Test]
    public async Task Slow_reading_causes_no_gap()
    {
        _daemon.VotesListed = _listed.Task;
        _daemon.RecordError = new IOException("Late.");
        Repair();
        Assert.That(await CountReadingsAsync(seconds: 5), Is.EqualTo(1));
        await EndReadingAsync();
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
    }

    [Test]
    public async Task No_counts_at_once_and_stays_fresh_while_cmap_hangs()
    {
        _daemon.VotesListed = _listed.Task;
        for (int round = 0; round < 10; round++)
        {
            Assert.That(_core.Current.State, Is.EqualTo(QuorumState.Inquorate));
            _time.Advance(_core.ProbeInterval);
            await ProbeAsync();
        }
    }

    [Test]
    public async Task Yes_does_not_wait_for_cmap_if_the_known_list_gives_a_fencing_token()
    {
        await ProbeAsync();
        _daemon.VotesListed = _listed.Task;
        Notify(true, LeaseScene.All);
        await ProbeAsync();
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
    }

    [TestCase(false, ExpectedResult = 1)]
    [TestCase(true, ExpectedResult = 0)]
    public async Task<int> Yes_waits_for_one_failed_reading_at_most(bool hasFailedBefore)
    {
        _daemon.TimingError = hasFailedBefore ? new IOException("Late.") : null;
        await ProbeAsync();
        int readings = 0;
        _daemon.TimingError = new IOException("Late.");
        _daemon.Reads = () => readings += _core.Current.IsQuorate ? 0 : 1;
        Repair();
        await ProbeAsync();
        Assert.That((_core.Current.IsQuorate, _core.Current.FencingToken), Is.EqualTo((true, (ulong?)null)));

        _daemon.TimingError = null;
        await ProbeAsync();
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
        return readings;
    }

    // corosync-quorumtool -e has brought quorum back, so corosync reports nothing at the repair.
    [Test]
    public async Task Repair_without_a_notification_is_noticed_within_ten_seconds()
    {
        Notify(true, Two);
        await ProbeAsync();
        List(3);
        Assert.That(await CountReadingsAsync(seconds: 10), Is.EqualTo(1));
        Assert.That(_core.Current.FencingToken, Is.EqualTo(Ring.Sequence));
        Assert.That(await CountReadingsAsync(seconds: 30), Is.Zero);
    }

    [Test]
    public async Task List_is_not_read_again_without_quorum_or_if_a_device_gives_quorum([Values] bool hasDevice)
    {
        _daemon.HasDevice = hasDevice;
        Notify(hasDevice, Two);
        await ProbeAsync();
        Assert.That(await CountReadingsAsync(seconds: 30), Is.Zero);
    }

    private async Task<int> CountReadingsAsync(int seconds)
    {
        int before = _daemon.VoteReadings;
        for (Moment end = _time.Now() + TimeSpan.FromSeconds(seconds); _time.Now() < end;)
        {
            _time.Advance(_core.ProbeInterval);
            await ProbeAsync();
        }

        return _daemon.VoteReadings - before;
    }

    private async Task ProbeAsync() => _probe.Report((await Wait.ForAsync(_probe.ProbeAsync(default)))!.Value, default);

    private Task EndReadingAsync()
    {
        _listed.SetResult();
        return Wait.ForAsync(_probe.Reading);
    }

    private void List(int nodes) =>
        _daemon.Votes = Enumerable.Range(1, nodes).ToDictionary(static id => new NodeId((uint)id), static _ => 1UL);

    private void Repair()
    {
        List(3);
        Notify(true, Two);
    }

    private void Notify(bool quorate, NodeList members)
    {
        _daemon.Quorate = quorate;
        _core.Notified(new QuorumChanged(quorate, Ring, members), _time.Now());
    }
}
