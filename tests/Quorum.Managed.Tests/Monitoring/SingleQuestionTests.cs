using System.Net.Sockets;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The question of quorum status and quorum check.</summary>
public sealed class SingleQuestionTests
{
    private static readonly TimeSpan TimeForProof = TimeSpan.FromSeconds(2);
    private static readonly RingId Ring = new(new NodeId(1), 0xd);
    private static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    // The thread loses the processor at one of its readings of the clock, and the daemon's answer arrives meanwhile.
    [Test]
    public async Task Thread_that_is_held_up_while_the_answer_arrives_sees_no_change([Range(1, 30)] int reading)
    {
        FakeDaemon daemon = new();
        daemon.Say(true, Ring, All);
        daemon.Hang();
        SingleAnswer answer = await AskAsync(daemon, reading, core =>
        {
            // The session's own report of the answer comes on another thread, and so perhaps too late for this test.
            _ = core.Answered(true, core.Time.Now(), core.Facts.Notifications, null, null);
            daemon.Continue();
        });
        Assert.That((answer.Snapshot.State, answer.IsOfOlderRing), Is.EqualTo((QuorumState.Quorate, false)));
    }

    [Test]
    public async Task Thread_that_is_held_up_between_two_notifications_sees_no_change([Range(1, 30)] int reading)
    {
        FakeDaemon daemon = new() { Quorate = true };
        SingleAnswer answer = await AskAsync(
            daemon,
            reading,
            _ => daemon.Tell(new QuorumChanged(true, Ring, All)),
            new NodeListChanged(Ring, All, NodeList.Empty, NodeList.Empty));
        Assert.That((answer.Snapshot.State, answer.IsOfOlderRing), Is.EqualTo((QuorumState.Quorate, false)));
    }

    [Test]
    public async Task Answer_that_has_the_no_of_the_daemon_is_never_quorate()
    {
        for (int reading = 1; reading <= 60; reading++)
        {
            FakeDaemon daemon = new();
            daemon.Say(true, Ring, All);
            SingleAnswer answer = await AskAsync(daemon, reading, core =>
            {
                // On another thread, which must wait if the clock is being read under the monitor's lock.
                daemon.Say(false, Ring, All);
                Thread other = new(() => core.Answered(false, core.Time.Now(), core.Facts.Notifications, null, null));
                other.Start();
                Wait.Until(() => !other.IsAlive || other.ThreadState.HasFlag(ThreadState.WaitSleepJoin), "the no");
            });
            Assert.That(answer is { Facts.Answer: false, Snapshot.IsQuorate: true }, Is.False, $"reading {reading}");
        }
    }

    [TestCase(true, QuorumState.Unknown, true)]
    [TestCase(false, QuorumState.Inquorate, false)]
    public async Task Answer_whose_ring_never_gets_its_quorum_is_given_after_a_while(
        bool quorate, QuorumState state, bool isOfOlderRing)
    {
        FakeDaemon daemon = new();
        daemon.Say(true, Ring, All);
        daemon.Quorate = quorate;
        daemon.Asked = () =>
        {
            daemon.Asked = null;
            daemon.Tell(new NodeListChanged(new RingId(new NodeId(1), 0x11), All, NodeList.Empty, NodeList.Empty));
        };
        (SingleAnswer answer, _) = await AskLiveAsync(daemon);
        Assert.That((answer.Snapshot.State, answer.IsOfOlderRing), Is.EqualTo((state, isOfOlderRing)));
        Assert.That(answer.Facts.Newest?.Sequence, Is.EqualTo(0x11));
    }

    [Test]
    public async Task Daemon_without_a_provider_is_reported_with_its_members_or_after_a_while([Values] bool hasRing)
    {
        FakeDaemon daemon = new() { Type = QuorumType.Free, Quorate = true };
        daemon.Asked = () =>
        {
            daemon.Asked = null;
            if (hasRing)
            {
                daemon.Say(true, Ring, All);
            }
        };
        (SingleAnswer answer, _) = await AskLiveAsync(daemon);
        Assert.That(
            (answer.Snapshot.UnknownReason, answer.Facts.Answer, answer.Facts.Newest is not null),
            Is.EqualTo((QuorumUnknownReason.NoQuorumProvider, (bool?)true, hasRing)));
    }

    [Test]
    public void Refusal_of_the_question_reaches_the_caller()
    {
        QuorumException refusal = new(CorosyncError.Access, 0, Ipc.IpcStage.Request, "No.");
        FakeDaemon daemon = new() { Asked = () => throw refusal };
        daemon.Say(true, Ring, All);
        Assert.That(() => AskLiveAsync(daemon), Throws.Exception.SameAs(refusal));
    }

    [Test]
    public async Task Yes_that_cannot_be_proved_is_given_with_its_reason_after_the_time_for_a_proof()
    {
        FakeDaemon daemon = new() { RecordError = new IOException("No.") };
        daemon.Say(true, Ring, All);
        (SingleAnswer answer, TimeSpan took) = await AskLiveAsync(daemon);
        Assert.That(answer.Snapshot.Error?.Message, Does.Contain("could not be read"));
        Assert.That(took, Is.GreaterThan(TimeForProof));
    }

    [Test]
    public async Task Daemon_without_a_provider_is_reported_as_soon_as_its_members_are_known()
    {
        FakeDaemon daemon = new() { Type = QuorumType.Free, Quorate = true };
        using MonitorIdentity identity = MonitorIdentity.Take("quorum");
        QuorumMonitorOptions options = new() { Assurance = QuorumAssurance.None };
        SuspendableTimeProvider time = new();
        TimeSpan interval = TimeSpan.FromMilliseconds(10);
        using MonitorCore core = new(options with { ProbeInterval = interval }, identity, time, static _ => { });
        Task<SingleAnswer> asking = new SingleQuestion(core, TimeForProof)
            .AskAsync(await daemon.ConnectAsync(options, identity, core.Time, default), CancellationToken.None);
        time.Advance(interval);
        await Wait.UntilAsync(() => core.Facts.Answer is not null, "the answer");
        daemon.Say(true, Ring, All);
        Assert.That((await Wait.ForAsync(asking)).Facts.Newest?.Members, Is.EqualTo(All));
    }

    [Test]
    public async Task Service_that_keeps_the_question_waiting_is_named([Values("cmap", "quorum")] string silent)
    {
        string prefix = Guid.NewGuid().ToString("N");
        using Socket daemon = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        daemon.Bind(new UnixDomainSocketEndPoint(("\0" + prefix + silent).PadRight(108, '\0')));
        daemon.Listen();
        using CancellationTokenSource limit = new();
        string? blamed = null;
        Task asking = SingleQuestion.AskOnceAsync(
            new() { Endpoint = QuorumEndpoint.Abstract(prefix + "quorum"), ConnectTimeout = Wait.Bound },
            wantsMembers: true,
            service => blamed = service,
            limit.Token);

        using Socket waiting = await Wait.ForAsync(daemon.AcceptAsync());
        await limit.CancelAsync();

        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(asking));
        Assert.That(blamed, Is.EqualTo(silent));
    }

    // The clock moves only while the question waits for a timer.
    private static async Task<(SingleAnswer Answer, TimeSpan Took)> AskLiveAsync(FakeDaemon daemon)
    {
        SuspendableTimeProvider time = new();
        using MonitorIdentity identity = MonitorIdentity.Take("test");
        QuorumMonitorOptions options = new() { AsksOnce = true, MaxStaleness = Wait.Bound };
        using MonitorCore core = new(options, identity, time, static _ => { });
        Moment start = time.Now();
        Task<SingleAnswer> asking = new SingleQuestion(core, TimeForProof)
            .AskAsync(await daemon.ConnectAsync(options, identity, time, default), CancellationToken.None);
        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(time.IsArmed(default, TimeForProof / 4) ? 50 : 0));
                return asking.IsCompleted;
            },
            "the answer");
        return (await asking, time.Now() - start);
    }

    private static async Task<SingleAnswer> AskAsync(
        FakeDaemon daemon, int reading, Action<MonitorCore> meanwhile, QuorumNotification? waiting = null)
    {
        using MonitorIdentity identity = MonitorIdentity.Take("test");
        QuorumMonitorOptions options = new()
        {
            AsksOnce = true,
            MaxStaleness = Wait.Bound,
            Assurance = QuorumAssurance.None,
        };
        IMonitorConnection connection = await daemon.ConnectAsync(options, identity, TimeProvider.System, default);
        if (waiting is not null)
        {
            daemon.Tell(waiting);
        }

        HeldUpClock clock = new();
        using MonitorCore core = new(options, identity, clock, static _ => { });
        clock.HoldUpAt(reading, () => meanwhile(core));
        Task<SingleAnswer> asking = new SingleQuestion(core, Wait.Bound).AskAsync(connection, CancellationToken.None);
        clock.HoldUp();
        await Wait.UntilAsync(
            () =>
            {
                clock.Time.Advance(TimeSpan.FromMilliseconds(1));
                return asking.IsCompleted;
            },
            "the answer");
        return await asking;
    }

    // One of its readings takes 400 ms, in which something else happens.
    private sealed class HeldUpClock : TimeProvider
    {
        private Action? _meanwhile;
        private int _readingsLeft;

        public SuspendableTimeProvider Time { get; } = new();

        public override long TimestampFrequency => Time.TimestampFrequency;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Time.CreateTimer(callback, state, dueTime, period);

        public override long GetTimestamp()
        {
            if (Interlocked.Decrement(ref _readingsLeft) == 0)
            {
                HoldUp();
            }

            return Time.GetTimestamp();
        }

        public void HoldUpAt(int reading, Action meanwhile) => (_readingsLeft, _meanwhile) = (reading, meanwhile);

        // Only the first call has an effect.
        public void HoldUp()
        {
            if (Interlocked.Exchange(ref _meanwhile, null) is { } happen)
            {
                Time.Jump(TimeSpan.FromMilliseconds(400));
                happen();
            }
        }
    }
}
