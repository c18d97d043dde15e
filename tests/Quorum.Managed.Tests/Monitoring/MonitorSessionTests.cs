using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a monitor reads beside its questions, and in which order.
public sealed class MonitorSessionTests
{
    private static readonly RingId Ring = new(new NodeId(1), 9);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private SuspendableTimeProvider _time = null!;
    private FakeDaemon _daemon = null!;
    private int _laterReadings;

    [SetUp]
    public void Create()
    {
        _time = new SuspendableTimeProvider();
        _daemon = new FakeDaemon { Timing = LeaseScene.TimingOf(3000, 3600, 700), Token = new(1, 1, 1, 1) };
        _daemon.Say(true, Ring, LeaseScene.All);
    }

    [Test]
    public async Task First_yes_has_the_votes_also_if_nothing_must_be_proved()
    {
        TaskCompletionSource listed = new();
        _daemon.VotesListed = listed.Task;
        await using QuorumMonitor monitor = Start(QuorumAssurance.None);
        await Wait.UntilAsync(() => _daemon.VoteReadings > 0, "the reading of the votes");
        Assert.That(_daemon.Answers, Is.Zero);

        listed.SetResult();
        Assert.That((await Wait.ForAsync(monitor.WaitForQuorumAsync())).IsExclusive, Is.True);
        Assert.That(((IQuoratePeriods)monitor).Period?.Period.IsSimulated, Is.True);
    }

    [Test]
    public async Task Configuration_is_never_read_twice_at_once(
        [Values(QuorumAssurance.Live, QuorumAssurance.Leased)] QuorumAssurance assurance)
    {
        await using QuorumMonitor monitor = Start(assurance);
        await BeginLongReadingAsync();

        // After this silence the next yes must be proved.
        _time.Jump(TimeSpan.FromSeconds(1));
        await PassAsync(rounds: 10);
        Assert.That(_laterReadings, Is.EqualTo(1));
    }

    [Test]
    public async Task Connection_is_not_disposed_while_it_is_read([Values] bool isBesideQuestions)
    {
        TaskCompletionSource cancelled = new();
        _daemon.Cancelled = cancelled.Task;
        _daemon.VotesListed = isBesideQuestions ? Task.CompletedTask : new TaskCompletionSource().Task;
        QuorumMonitor monitor = Start(QuorumAssurance.None);
        await (isBesideQuestions
            ? BeginLongReadingAsync()
            : Wait.UntilAsync(() => _daemon.VoteReadings > 0, "the reading of the votes"));

        Task disposing = monitor.DisposeAsync().AsTask();
        Quiet.For(Step);
        Assert.That(disposing.IsCompleted, Is.False);
        cancelled.SetResult();
        await Wait.ForAsync(disposing);
    }

    [Test]
    public async Task Unexpected_error_of_a_reading_beside_the_questions_ends_the_connection()
    {
        await using QuorumMonitor monitor = Start(QuorumAssurance.None);
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the first yes");
        _daemon.TimingError = new FormatException("Unexpected.");
        _daemon.Say(true, Ring, LeaseScene.All);
        await PassUntilAsync(() => _daemon.Connects > 1, "the next connection");
    }

    [Test]
    public async Task Lease_whose_timeouts_or_counters_fail_keeps_its_connection([Values] bool areCounters)
    {
        await using QuorumMonitor monitor = Start(QuorumAssurance.Leased);
        await PassUntilAsync(() => _daemon.Answers > 3, "some answers");
        (_daemon.TokenError, _daemon.Timing) = areCounters ? (new IOException("Late."), _daemon.Timing) : default;
        _daemon.Say(true, Ring, LeaseScene.All);

        int answers = _daemon.Answers;
        await PassUntilAsync(() => _daemon.Answers > answers + 5, "more answers");
        Assert.That(_daemon.Connects, Is.EqualTo(1));
    }

    // By time alone the doubt would last for hours.
    [Test]
    public async Task Ring_that_is_reported_after_a_stall_ends_the_doubt()
    {
        _daemon.Timing = LeaseScene.TimingOf(10_000_000, 12_000_000, 700);
        _daemon.Asked = () => _daemon.Token = _daemon.Token!.Value with { Received = (ulong)_daemon.Answers };
        await using QuorumMonitor monitor = Start(QuorumAssurance.Live);
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the first yes");

        _time.Jump(TimeSpan.FromSeconds(10));
        _daemon.Stall = new StallRecord(_time.GetUtcNow(), TimeSpan.FromSeconds(10));
        await PassUntilAsync(() => monitor.Current.Error?.Message.Contains("stalled") == true, "the doubt");
        _daemon.Say(true, Ring with { Sequence = 13 }, LeaseScene.All);
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the next yes");
    }

    [Test]
    public async Task Ring_that_was_reported_just_before_a_stall_and_is_read_after_it_ends_no_doubt()
    {
        _daemon.Timing = LeaseScene.TimingOf(10_000_000, 12_000_000, 700);
        _daemon.Asked = () => _daemon.Token = _daemon.Token!.Value with { Received = (ulong)_daemon.Answers };
        await using QuorumMonitor monitor = Start(QuorumAssurance.Live);
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the first yes");

        TimeSpan stall = TimeSpan.FromSeconds(10);
        _daemon.Looked = () =>
        {
            _daemon.Looked = null;
            _daemon.Say(true, Ring with { Sequence = 13 }, LeaseScene.All);
            _time.Jump(stall);
            _daemon.Stall = new StallRecord(_time.GetUtcNow(), stall);
        };
        await PassUntilAsync(() => monitor.Current.RingSequence == 13, "the new ring");
        int answers = _daemon.Answers;
        await PassUntilAsync(() => _daemon.Answers > answers + 6, "more answers");
        Assert.That(monitor.Current.IsQuorate, Is.False);
    }

    [Test]
    public async Task Question_that_fails_ends_the_connection_only_if_that_is_closed([Values] bool isClosed)
    {
        _daemon.Asked = () =>
        {
            _daemon.Asked = null;
            throw isClosed
                ? new QuorumConnectionClosedException(CorosyncError.Library, 0, IpcStage.Request, "Gone.")
                : new QuorumException(CorosyncError.TryAgain, 0, IpcStage.Request, "Busy.");
        };
        await using QuorumMonitor monitor = Start(QuorumAssurance.None);
        await PassUntilAsync(() => monitor.Current.IsQuorate, "the first yes");
        Assert.That(_daemon.Connects, Is.EqualTo(isClosed ? 2 : 1));
    }

    // The clock stands still.
    [Test]
    public async Task Messages_of_a_lease_begin_right_after_the_first_answer()
    {
        await using QuorumMonitor monitor = Start(QuorumAssurance.Leased);
        await Wait.UntilAsync(() => _daemon.IsFollowed, "the wish for messages");
    }

    // The clock stands still, and the record of stalls is read only after a pause.
    [Test]
    public async Task No_does_not_wait_for_the_record_of_stalls()
    {
        _daemon.Quorate = false;
        await using QuorumMonitor monitor = Start(QuorumAssurance.Live);
        await Wait.UntilAsync(() => monitor.Current.State == QuorumState.Inquorate, "the no");
    }

    [Test]
    public async Task Notification_during_the_reading_of_the_record_is_confirmed_at_once()
    {
        _daemon.Asked = () =>
        {
            _daemon.Asked = null;
            _daemon.Say(true, Ring, LeaseScene.All);
        };
        await using QuorumMonitor monitor = Start(QuorumAssurance.Live);
        await Wait.UntilAsync(() => _time.IsArmed(Step, Step), "the pause before the record");
        _time.Advance(Step);
        await _daemon.WaitAnswersAsync(2);
    }

    [Test]
    public async Task Questions_leave_no_waits_for_a_notification_behind()
    {
        await using QuorumMonitor monitor = Start(QuorumAssurance.None);
        await PassUntilAsync(() => _daemon.Answers > 5, "some answers");
        Assert.That(_daemon.Waits, Is.EqualTo(1));
    }

    // The clock stands still.
    [Test]
    public async Task Connection_to_cmap_ends_with_the_reading_of_the_votes()
    {
        await using QuorumMonitor monitor = Start(QuorumAssurance.None);
        await Wait.UntilAsync(() => _daemon.EndedReadings > 0, "the end of the first reading");
        TaskCompletionSource listed = new();
        _daemon.VotesListed = listed.Task;
        _daemon.Tell(new QuorumChanged(true, Ring, LeaseScene.All));
        await Wait.UntilAsync(() => _daemon.VoteReadings > 1, "the next reading of the votes");

        int ended = _daemon.EndedReadings;
        listed.SetResult();
        await Wait.UntilAsync(() => _daemon.EndedReadings > ended, "the end of that reading");
    }

    [Test]
    public async Task Timeouts_are_read_once_for_each_question_while_a_stall_is_in_doubt()
    {
        _daemon.Stall = new StallRecord(_time.GetUtcNow(), TimeSpan.FromSeconds(10));
        int readings = 0;
        int most = 0;
        _daemon.Asked = () => readings = 0;
        _daemon.Reads = () => most = Math.Max(most, ++readings);
        await using QuorumMonitor monitor = Start(QuorumAssurance.Live);
        await PassUntilAsync(() => _daemon.Answers > 5, "some answers");
        Assert.That(most, Is.EqualTo(1));
    }

    // The clock stands still. A result that is replaced makes the next question due.
    [Test]
    public async Task Timeouts_are_not_read_for_messages_that_have_proved_nothing()
    {
        int readings = 0;
        _daemon.Reads = () => readings++;
        await using QuorumMonitor monitor = Start(QuorumAssurance.Leased);
        await _daemon.WaitAnswersAsync(2);
        ProofResult first = _daemon.Proof;
        _daemon.Proof = new(null, null);
        first.Replaced.Set();
        await _daemon.WaitAnswersAsync(3);
        Assert.That(readings, Is.EqualTo(1));
    }

    [Test]
    public async Task Counters_that_could_not_be_read_are_not_taken_for_missing_statistics()
    {
        _daemon.TokenError = new IOException("Late.");
        await using QuorumMonitor monitor = Start(QuorumAssurance.Leased);
        await Wait.UntilAsync(() => monitor.Current.Error is not null, "the error");
        Assert.That(monitor.Current.Error, Is.SameAs(_daemon.TokenError));
    }

    [Test]
    public async Task Step_waits_for_its_lease_on_the_clock_of_the_monitor()
    {
        using CancellationTokenSource stop = new();
        QuorumMonitorOptions options = new() { Assurance = QuorumAssurance.Leased };
        await using QuorumMonitor monitor = new(options, _time, _daemon.ConnectAsync);
        Task step = monitor.WaitForLeaseAsync(Step, stop.Token);

        // The call has started the monitor, whose own timers are longer, and come at any time.
        TimeSpan look = TimeSpan.FromMilliseconds(10);
        Assert.That(_time.IsArmed(look, look));
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(step));
    }

    // The clock stands still, so the lease needs no counters. The first notification arrives during a question.
    [Test]
    public async Task Configuration_is_never_read_twice_at_once_while_a_lease_is_renewed_in_time()
    {
        _daemon.Proof = new(new RingProof(Ring, _time.Now()), null);
        await using QuorumMonitor monitor = Start(QuorumAssurance.Leased);
        await _daemon.WaitAnswersAsync(2);
        _daemon.Asked = () =>
        {
            (_daemon.Asked, _daemon.VotesListed) = (null, new TaskCompletionSource().Task);
            _daemon.Tell(new QuorumChanged(true, Ring, LeaseScene.All));
        };
        int readings = _daemon.VoteReadings;
        ProofResult first = _daemon.Proof;
        _daemon.Proof = new(first.Proof, null);
        first.Replaced.Set();

        await Wait.UntilAsync(() => _daemon.VoteReadings > readings, "the reading of the votes");
        Quiet.For(Step);
        Assert.That(_daemon.VoteReadings, Is.EqualTo(readings + 1));
    }

    private QuorumMonitor Start(QuorumAssurance assurance)
    {
        QuorumMonitor monitor = new(new() { Assurance = assurance }, _time, _daemon.ConnectAsync);
        monitor.Start();
        return monitor;
    }

    // A notification that arrives during a question has the votes read after the answer, beside the next questions.
    private async Task BeginLongReadingAsync()
    {
        await PassUntilAsync(() => _daemon.Answers > 5, "some answers");
        _laterReadings = 0;
        _daemon.Asked = () =>
        {
            (_daemon.Asked, _daemon.VotesListed) = (null, new TaskCompletionSource().Task);
            _daemon.Reads = () => _laterReadings++;
            _daemon.Say(true, Ring, LeaseScene.All);
        };
        await PassUntilAsync(() => _laterReadings > 0, "the reading of the votes");
    }

    private Task PassAsync(int rounds) => PassUntilAsync(() => --rounds == 0, "some time");

    private Task PassUntilAsync(Func<bool> condition, string what) => _time.PassUntilAsync(Step, condition, what);
}
