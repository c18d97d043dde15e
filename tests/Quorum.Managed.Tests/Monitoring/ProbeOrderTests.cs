using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a monitor concludes if time passes, or the daemon changes, in the middle of a probe.
public sealed class ProbeOrderTests
{
    private static readonly RingId Ring = new(new NodeId(1), 9);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // These timeouts give a lease of 2 s. Before the reload it lasts 3.5 s.
    private static readonly TotemTokenTiming Reloaded = LeaseScene.TimingOf(1750, 2100, 400);

    private SuspendableTimeProvider _time = null!;
    private FakeDaemon _daemon = null!;
    private MonitorIdentity _identity = null!;
    private MonitorCore _core = null!;
    private IMonitorConnection _connection = null!;
    private DaemonProbe _probe = null!;

    [TearDown]
    public async Task EndAsync()
    {
        await _connection.DisposeAsync();
        _core.Dispose();
        _identity.Dispose();
    }

    [Test]
    public async Task Answer_is_as_old_as_its_question([Values(1, 3)] int seconds)
    {
        await ConnectAsync(QuorumAssurance.None);
        _daemon.Asked = () => _time.Jump(seconds * Second);
        await ProbeAsync();
        Assert.That(_core.Current.IsQuorate, Is.EqualTo(seconds == 1));
    }

    [Test]
    public async Task Yes_does_not_confirm_a_notification_that_came_after_its_question()
    {
        await ConnectAsync(QuorumAssurance.None);
        _daemon.Asked = Notify;
        await ProbeAsync();
        Assert.That(_core.Current.IsQuorate, Is.False);
    }

    [Test]
    public async Task Yes_does_not_count_before_the_no_that_was_reported_ahead_of_it()
    {
        await ConnectAsync(QuorumAssurance.None);
        _daemon.Say(true, Ring, LeaseScene.All);
        TaskCompletionSource answered = new();
        _daemon.Answered = answered.Task;
        _daemon.Asked = () => _daemon.Looked = () =>
        {
            (_daemon.Asked, _daemon.Looked) = (null, null);
            _daemon.Tell(new QuorumChanged(false, Ring, LeaseScene.All));
            answered.SetResult();
        };

        // On a thread of the pool, the probe has ended when SetResult returns.
        MonitorSession session = new(_core, _connection);
        await Wait.ForAsync(
            Task.Run(() => session.RunAsync(() => _core.Current.State != QuorumState.Unknown, default)));
        Assert.That(_core.Current.State, Is.EqualTo(QuorumState.Inquorate));
    }

    [Test]
    public async Task Record_of_stalls_is_read_only_when_the_daemon_has_had_time_to_write_it()
    {
        await ConnectAsync(QuorumAssurance.Live);
        Task probing = ProbeAsync();
        _daemon.Stall = new StallRecord(_time.GetUtcNow(), 10 * Second);
        _time.Advance(GapJudge.RecordingTime);
        await probing;
        Assert.That(_core.Current.Error?.Message, Does.Contain("stalled"));
    }

    [Test]
    public async Task Question_that_is_repeated_after_a_slow_record_proves_nothing_of_what_came_later()
    {
        await ConnectAsync(QuorumAssurance.Live);
        Moment first = _time.Now();
        (Moment At, int Notifications) second = default;
        _daemon.Reads = () => _time.Jump(Second);
        _daemon.Asked = () =>
        {
            second = (_time.Now(), _core.Facts.Notifications);
            _time.Jump(Second / 10);
            Notify();
        };
        Task<DaemonProbe.Answer> probing = ProbeAsync();
        _time.Advance(TimeSpan.Zero);

        DaemonProbe.Answer answer = await probing;
        Assert.That((answer.SentAt, answer.Notifications), Is.EqualTo(second));
        Assert.That((_daemon.Answers, answer.Stall?.AskedAt), Is.EqualTo((2, first)));
    }

    // An earlier time would shorten the wait of the next ring.
    [Test]
    public async Task Counters_are_dated_by_the_end_of_their_reading_and_the_question_follows_them()
    {
        await ConnectAsync(QuorumAssurance.Leased);
        Moment read = _time.Now() + Second;
        _daemon.ReadsStatistics = () => _time.Jump(Second);
        DaemonProbe.Answer answer = await ProbeAsync();
        Assert.That((answer.Token?.ReceivedAt, answer.SentAt), Is.EqualTo((read, read)));
    }

    [Test]
    public async Task Proof_that_comes_while_the_timeouts_are_read_waits_for_their_next_reading()
    {
        await LeaseAsync();
        Moment? end = _core.LeaseEnd;
        _time.Jump(Second);
        _daemon.Reads = Prove;
        await ProbeAsync();
        Assert.That(_core.LeaseEnd, Is.EqualTo(end));

        await ProbeAsync();
        Assert.That(_core.LeaseEnd, Is.EqualTo(end + Second));
    }

    [Test]
    public async Task Proof_renews_nothing_while_the_timeouts_cannot_be_read()
    {
        await LeaseAsync();
        Moment? end = _core.LeaseEnd;
        _time.Jump(Second / 100);
        _daemon.TimingError = new IOException("Late.");
        Prove();
        await ProbeAsync();
        Assert.That(_core.LeaseEnd, Is.EqualTo(end));
    }

    [Test]
    public async Task Reload_shortens_the_lease_although_no_proof_comes()
    {
        await LeaseAsync();
        Moment reload = _time.Now();
        _daemon.Timing = Reloaded;
        _time.Jump(Second / 2);
        await ProbeAsync();
        Assert.That(_core.LeaseEnd - reload, Is.EqualTo(2 * Second));
    }

    // The reload can have come while the answer with the old timeouts was on its way.
    [Test]
    public async Task Shorter_lease_counts_from_the_start_of_the_last_reading_of_the_old_timeouts()
    {
        await LeaseAsync();
        Moment asked = _time.Now();
        Prove();
        _daemon.Reads = () => _time.Jump(Second);
        await ProbeAsync();

        (_daemon.Reads, _daemon.Timing, _daemon.Proof) = (null, Reloaded, new(_daemon.Proof.Proof, null));
        await ProbeAsync();
        Assert.That(_core.LeaseEnd - asked, Is.EqualTo(2 * Second));
    }

    // This node had refused the shorter list, and the other nodes made it quorate. Nothing reports its second reload.
    [Test]
    public async Task Leased_monitor_without_a_majority_notices_a_shorter_list_within_a_second()
    {
        await ConnectAsync(QuorumAssurance.Leased);
        Dictionary<NodeId, ulong> shorter = _daemon.Votes;
        _daemon.Votes = new(shorter) { [new(4)] = 3 };
        await ProbeAsync();
        Assert.That(_core.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));

        _daemon.Votes = shorter;
        _time.Jump(Second);
        await ProbeAsync();
        Assert.That(_core.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
    }

    private async Task ConnectAsync(QuorumAssurance assurance)
    {
        (_time, _identity) = (new(), MonitorIdentity.Take("probe"));
        _daemon = new() { Quorate = true, Timing = LeaseScene.TimingOf(3000, 3600, 700), Token = new(1, 1, 1, 1) };
        QuorumMonitorOptions options = new() { Assurance = assurance };
        _core = new(options, _identity, _time, static _ => { });
        _connection = await _daemon.ConnectAsync(options, _identity, _time, default);
        _probe = new(_core, _connection);
        _core.Connected(_time.Now(), null);
        _core.Notified(new NodeListChanged(Ring, LeaseScene.All, NodeList.Empty, NodeList.Empty), _time.Now());
        Notify();
    }

    private async Task LeaseAsync()
    {
        await ConnectAsync(QuorumAssurance.Leased);
        for (int round = 0; round < 10 && !_core.Current.IsQuorate; round++)
        {
            _time.Jump(Second);
            Prove();
            await ProbeAsync();
        }

        Assert.That(_core.LeaseEnd, Is.Not.Null);
    }

    private async Task<DaemonProbe.Answer> ProbeAsync()
    {
        DaemonProbe.Answer answer = (await Wait.ForAsync(_probe.ProbeAsync(default)))!.Value;
        _ = _probe.Report(answer, default);
        return answer;
    }

    private void Notify() => _core.Notified(new QuorumChanged(true, Ring, LeaseScene.All), _time.Now());

    private void Prove() => _daemon.Proof = new(new RingProof(Ring, _time.Now()), null);
}
