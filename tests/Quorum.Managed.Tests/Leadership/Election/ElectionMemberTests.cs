using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ElectionMemberTests : SimulatorFixture
{
    private const string Consensus = "runtime.config.totem.consensus";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Tick = Second / 10;

    private ElectionReports _reports = null!;
    private InterruptedClock _clock = null!;
    private ElectionMember _member = null!;

    [SetUp]
    public async Task JoinAsync()
    {
        _reports = new();
        _clock = new(Time);
        _member = await ElectionMember.JoinAsync(
            Name, OptionsAt(1), ConnectorAt(1), _clock, null, new(default), _reports.Fails, default);
    }

    [TearDown]
    public async Task EndAsync() => await _member.DisposeAsync();

    [Test]
    public async Task Member_answers_a_newcomer_at_once_and_ends_if_it_is_no_candidate_for_a_second()
    {
        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        await HearAsync(witness, ElectionMessageKind.Idle);
        await TimerAsync(0.1);
        Assert.That(await TickUntilAsync(() => !_member.IsRunning), Is.InRange(Second, 2 * Second));
    }

    [Test]
    public async Task Term_is_lost_by_the_first_reading_of_its_end_after_a_suspension()
    {
        ElectionTerm term = await LeadAsync();
        Time.Jump(TimeSpan.FromMinutes(1));
        Assert.That(term.RenewOrExpire() < Time.Now());
        Assert.That(term.IsLost);
    }

    [Test]
    public async Task Term_that_nobody_reads_is_lost_with_its_time_or_its_daemon([Values] bool isKilled)
    {
        ElectionTerm term = await LeadAsync();
        if (isKilled)
        {
            Nodes.Cluster.Kill(1);
        }
        else
        {
            Nodes.Cluster.Partition([1]);

            // The lease lasts for less than the consensus timeout of 12 s.
            Assert.That(await TickUntilAsync(() => term.IsLost), Is.LessThan(13 * Second));
        }

        await Wait.UntilAsync(() => term.Lost.IsCancellationRequested, "the loss");
    }

    [Test]
    [NonParallelizable]
    public async Task Term_is_lost_with_its_connection_although_the_thread_pool_is_starved()
    {
        ElectionTerm term = await LeadAsync();
        using HeldRenewalThread held = new();
        using BlockedPool blocked = new();
        Nodes.Cluster.Kill(1);
        Wait.Until(() => term.RenewOrExpire() is not null && term.IsLost, "the loss");
    }

    [Test]
    public async Task Process_that_is_elected_while_its_last_work_runs_gets_a_new_term_for_the_next()
    {
        ElectionTerm first = await LeadAsync();
        Moment? end = first.RenewOrExpire();
        Time.Jump(TimeSpan.FromMinutes(1));
        await PassUntilAsync(() => first.IsLost, "the loss");
        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        _ = await PassUntilAsync(HearAsync(witness, ElectionMessageKind.Lead, times: 4), "its messages that it leads");

        ElectionTerm second = await LeadAsync();
        Assert.That(second.Token, Is.GreaterThan(first.Token));
        Assert.That(first.RenewOrExpire(), Is.EqualTo(end));
    }

    [Test]
    public async Task Process_whose_term_has_lapsed_stays_for_a_second_and_claims_nothing()
    {
        ElectionTerm term = await LeadAsync();
        Time.Jump(TimeSpan.FromMinutes(1));
        await term.EndAsync(staysCandidate: false);

        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        await HearAsync(witness, ElectionMessageKind.Idle);
        await using CpgConnection newcomer = await JoinAsync(3, ElectionGroups.Candidates(Name));
        await HearAsync(newcomer, ElectionMessageKind.Idle);
        Assert.That(await TickUntilAsync(() => !_member.IsRunning), Is.InRange(Second, 2 * Second));
    }

    [TestCase(true, 11, true)]
    [TestCase(true, 0, false)]
    [TestCase(false, 11, false)]
    [Category(Lane.Slow)]
    public async Task Leader_stays_in_the_group_only_as_a_candidate_after_a_steady_term(
        bool staysCandidate, int seconds, bool stays)
    {
        ElectionTerm term = await LeadAsync();

        // The clock slows down when a renewal is late.
        Moment end = Time.Now() + (seconds * Second);
        await Wait.UntilAsync(
            () =>
            {
                Time.Advance(Second / (IsRenewed(term) ? 10 : 1000));
                return Time.Now() > end;
            },
            "the length of the term");
        Assert.That(_member.EndCandidacy(term, staysCandidate), Is.EqualTo(stays));
    }

    // The others would wait for a process that has merely ended.
    [Test]
    public async Task Leader_leaves_the_group_although_a_message_of_its_own_still_waits()
    {
        ElectionTerm term = await LeadAsync();
        IDisposable busy = Nodes[1].Inject(SimulatorFault.FlowControl());
        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        await TimerAsync(1);
        Quiet.For(Second / 5);
        Task ending = term.EndAsync(staysCandidate: false).AsTask();
        Quiet.For(Second / 5);
        busy.Dispose();

        CpgNotification left = await Wait.ForAsync(
            witness.ReadNotificationsAsync(), static one => one is CpgGroupChanged { Left.Count: > 0 }, "its end");
        Assert.That(((CpgGroupChanged)left).Left[0].Reason, Is.EqualTo(CpgReason.Leave));
        await Wait.ForAsync(ending);
    }

    [Test]
    public async Task Candidate_is_told_why_its_connection_has_ended_and_can_still_leave()
    {
        Task leading = _member.LeadAsync(new(0, null, _reports), CancellationToken.None);
        Nodes.Cluster.Kill(1);
        await Assert.CatchAsync<QuorumException>(() => Wait.ForAsync(leading));
        await _member.LeaveAsync();
    }

    [Test]
    public async Task Message_that_corosync_did_not_take_in_time_is_sent_later()
    {
        Task leading = _member.LeadAsync(new(0, null, _reports), CancellationToken.None);
        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        await HearAsync(witness, ElectionMessageKind.Idle);

        IDisposable hang = Nodes[1].Inject(SimulatorFault.FlowControl());
        await using CpgConnection newcomer = await JoinAsync(3, ElectionGroups.Candidates(Name));
        await TimerAsync(1);
        Time.Advance(Second);
        await PassUntilAsync(() => Time.IsArmed(Second, Second), "the next attempt");
        hang.Dispose();

        await HearAsync(newcomer, ElectionMessageKind.Idle);
        await _member.DisposeAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
    }

    [Test]
    public async Task Refused_look_for_the_leader_of_Pacemaker_delays_the_claim_and_is_reported()
    {
        _ = await LeadAsync();

        int refusals = 0;
        Refuses = (service, id) => (service, id) == ("cpg", CpgMembershipRequest.ResponseId) && ++refusals < 3
            ? CorosyncError.Access
            : null;
        Time.Jump(TimeSpan.FromMinutes(1));
        _ = await LeadAsync();
        Assert.That(_reports.Failures.Any(static one => one is QuorumException { Error: CorosyncError.Access }));
    }

    [Test]
    public async Task Leader_of_Pacemaker_on_a_node_that_has_gone_delays_no_claim()
    {
        AddMemberOfMissingNode(ElectionGroups.NamedByPacemaker(Name));
        Assert.That((await LeadAsync()).GroupSocket, Is.Not.Null);
    }

    [Test]
    public async Task Process_whose_grace_is_refused_is_no_candidate([Values] bool isLeaseTooShort)
    {
        await _member.DisposeAsync();
        await using SimulatorGroup nodes = SimulatorGroup.Start(
            new SimulatedCluster(3), new() { TokenTimeout = isLeaseTooShort ? Second / 10 : Second });
        PatientOptions connection = PatientOptions.At(nodes[1].Endpoint);
        LeaderElectionOptions options = new() { Connection = connection };
        ElectionConnector connector = new(connection, Time);
        await using ElectionMember member =
            await ElectionMember.JoinAsync(Name, options, connector, Time, null, new(default), _ => { }, default);

        Task<ElectionTerm?> leading = member.LeadAsync(new(0, 5 * Second, _reports), CancellationToken.None);
        Assert.That(
            () => PassUntilAsync(leading, "the refusal"),
            Throws.InvalidOperationException.With.Message.Contains($"the term of '{Name}'"));
        await PassUntilAsync(() => !member.IsRunning, "the end of the member");
    }

    [Test]
    public async Task Candidate_claims_nothing_while_Pacemaker_has_a_leader()
    {
        await using CpgConnection named = await JoinAsync(2, ElectionGroups.NamedByPacemaker(Name));
        await using CpgConnection witness = await JoinAsync(3, ElectionGroups.Candidates(Name));
        Task leading = _member.LeadAsync(new(0, null, _reports), CancellationToken.None);
        await PassUntilAsync(
            () => _reports.Failures.Any(static one => one?.Message.Contains("has chosen") == true), "the reason");
        await _member.DisposeAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));

        CpgNotification next = await Wait.ForAsync(
            witness.ReadNotificationsAsync(),
            static one => one is CpgGroupChanged { Left.Count: > 0 } || Says(one, ElectionMessageKind.Claim),
            "its claim or its end");
        Assert.That(next, Is.InstanceOf<CpgGroupChanged>());
    }

    [Test]
    public async Task Only_node_of_a_cluster_with_two_node_has_no_lease_to_lead_by()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(1);
        nodes[1].SetKey("quorum.two_node", CmapValue.Of("1"));
        await _member.DisposeAsync();
        await using ElectionLease lease = new(PatientOptions.At(nodes[1].Endpoint), Time);
        await PassUntilAsync(() => lease.Problem?.Message.Contains("left over") == true, "the reason");

        Moment end = Time.Now() + (10 * Second);
        await PassUntilAsync(() => lease.Current is not null || Time.Now() > end, "the end of its first wait");
        Assert.That(lease.Current, Is.Null);
    }

    [Test]
    public async Task Process_that_is_elected_while_its_last_work_learns_of_a_higher_token_is_elected_again()
    {
        ElectionTerm first = await LeadAsync();
        Time.Jump(TimeSpan.FromMinutes(1));
        await PassUntilAsync(() => first.IsLost, "the loss");
        await using CpgConnection witness = await JoinAsync(2, ElectionGroups.Candidates(Name));
        _ = await PassUntilAsync(HearAsync(witness, ElectionMessageKind.Lead, times: 4), "its messages that it leads");

        ulong seen = first.Token * 2;
        Task<ElectionTerm?> leading = _member.LeadAsync(new(seen, null, _reports), CancellationToken.None);
        Assert.That((await PassUntilAsync(leading, "a term"))?.Token, Is.GreaterThan(seen));
    }

    [Test]
    public async Task Each_candidacy_is_told_once_that_nothing_is_in_its_way()
    {
        _ = await LeadAsync();
        ConcurrentQueue<Exception?> reports = [];
        ElectionStatus status = new(Name, Time);
        status.Fails(new IOException("An earlier attempt has failed."));
        status.FailureChanged += reports.Enqueue;
        Task leading = _member.LeadAsync(new(0, null, status), CancellationToken.None);
        for (int tick = 0; tick < 3; tick++)
        {
            await TimerAsync(0.1);
            Time.Advance(Second / 10);
        }

        await Wait.UntilAsync(() => !reports.IsEmpty, "the first report");
        await _member.DisposeAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
        Assert.That(reports, Is.EqualTo(new Exception?[] { null }));
    }

    // A process that has started since the reload waits only for the new length.
    [Test]
    public async Task Term_ends_within_the_new_length_when_a_reload_has_shortened_the_lease()
    {
        ElectionTerm term = await LeadAsync();
        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        await using ElectionLease shared = new(At(1), _clock);
        TimeSpan length = TimeSpan.FromMilliseconds(400);

        Nodes[1].SetKey(Consensus, CmapValue.Of(400u));
        await Time.PassUntilAsync(Second / 50, () => shared.Facts?.Timing.Consensus == length, "the new timeouts");

        Assert.That(term.RenewOrExpire() - Time.Now(), Is.AtMost(length));
        Time.Jump(length);
        _ = term.RenewOrExpire();
        Assert.That(term.IsLost);
    }

    [Test]
    public async Task Term_that_a_reload_has_cut_short_names_no_end_in_the_future()
    {
        ElectionTerm term = await LeadAsync();
        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        Nodes[1].SetKey(Consensus, CmapValue.Of(400u));
        await Time.PassUntilAsync(Second / 50, () => term.IsLost, "the loss");
        Assert.That(term.RenewOrExpire() <= Time.Now());
    }

    [Test]
    public async Task Suspension_that_leaves_too_little_of_a_term_is_still_the_reason_after_the_next_step()
    {
        ElectionTerm term = await LeadAsync();
        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        Time.Pause(3.5);
        Time.Advance(TimeSpan.Zero);
        await TimerAsync(0.1);
        Assert.That(term.EndReason, Does.Contain("suspended"));
    }

    [Test]
    public async Task Term_is_lost_by_a_suspension_while_its_lease_is_read()
    {
        ElectionTerm term = await LeadAsync();
        _clock.InterruptAt(1, after: () => Time.Jump(TimeSpan.FromMinutes(1)));
        _ = term.RenewOrExpire();
        Assert.That(term.IsLost);
    }

    // Another process can have led between the two leases. The suspension is too short to end the hold.
    [Test]
    public async Task Lease_that_the_node_has_got_during_a_suspension_does_not_renew_a_term_that_has_ended()
    {
        Nodes[1].SetKey(Consensus, CmapValue.Of(3000u));
        await JoinAgainAsync();
        await using ElectionLease shared = new(At(1), _clock);
        ElectionTerm term = await LeadAsync();

        // The lease is a second old, so it ends during a suspension that is shorter than a whole lease.
        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        Time.Jump(Second);

        // The member's own reading of the clock, and none that its monitor makes for it.
        Thread reader = Thread.CurrentThread;
        _clock.InterruptWhen(isCaller => Thread.CurrentThread == reader && !IsInMonitor(isCaller), Suspend);
        _ = term.RenewOrExpire();

        _ = term.RenewOrExpire();
        Assert.That(term.IsLost);

        void Suspend()
        {
            Drops = null;
            Time.Jump(2 * Second);
            Wait.Until(
                () =>
                {
                    // The member's own timers wait for this thread.
                    _ = OwnThread.Run(() => Time.Advance(Second / 1000));
                    return shared.Current is not null;
                },
                "the next lease");
        }
    }

    // That candidate may know only the default, and then waits only for the hold.
    [Test]
    public async Task Long_term_is_not_extended_by_a_look_at_the_group_from_before_a_suspension()
    {
        await JoinAgainAsync(leaseDuration: 60 * Second);
        ElectionTerm term = await LeadAsync();
        Drops = static (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id);
        TaskCompletionSource<Moment> joined = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // The reader asks the monitor after each look that has found no event. Earlier looks have extended the term.
        Moment later = Time.Now() + Second;
        _clock.InterruptWhen(
            isCaller => Time.Now() > later && isCaller(typeof(ElectionReader)) && IsInMonitor(isCaller),
            () =>
            {
                Moment now = Time.Now();
                ChangeGroup(ElectionGroups.Candidates(Name), [], [new(new NodeId(2), 99, CpgReason.Join)]);
                Time.Jump(3 * Second);
                joined.SetResult(now);
            });
        _ = await TickUntilAsync(() => joined.Task.IsCompleted);

        _ = term.RenewOrExpire();
        Time.Jump(await joined.Task + ElectionRule.Hold - Time.Now());
        _ = term.RenewOrExpire();
        Assert.That(term.IsLost);
    }

    [Test]
    public async Task End_that_is_read_while_the_connection_ends_is_within_the_wait_of_the_others([Values] bool isEarly)
    {
        ElectionTerm term = await LeadAsync();
        Moment othersLead = Time.Now() + ElectionRule.MaxRemaining;
        using Socket socket = new(new SafeSocketHandle(term.GroupSocket!.DangerousGetHandle(), ownsHandle: false));
        _clock.InterruptAt(0);
        _ = term.RenewOrExpire();

        _clock.InterruptAt(isEarly ? 1 : _clock.Readings, before: () =>
        {
            socket.Shutdown(SocketShutdown.Both);
            Time.Jump(Second);
        });
        Moment? end = term.RenewOrExpire();
        _clock.InterruptAt(0);
        Assert.That(end <= othersLead);
    }

    // The next message of the leader would save the token too.
    [Test]
    public async Task Fencing_token_is_saved_before_its_term_begins()
    {
        Task<ElectionTerm?> leading = _member.LeadAsync(new(0, null, _reports), CancellationToken.None);
        Drops = (service, id) => (service, id) == ("cpg", CpgMessageEvent.Id) && leading.IsCompleted;
        ElectionTerm term = (await PassUntilAsync(leading, "a term"))!;
        using ElectionMemory memory = ElectionMemory.Open(OptionsAt(1).Connection.SharedMemoryDirectory, Name);
        Assert.That(memory.Recall(Time.GetUtcNow(), Time.Now()).HighestToken, Is.EqualTo(term.Token));
    }

    // The file's descriptor is turned into one of /dev/full.
    [Test]
    public async Task Write_that_fails_after_the_start_is_reported()
    {
        ConcurrentQueue<IOException> reported = new();
        _member.ReportMemoryTo(reported.Enqueue);
        await LeadAsync();
        Assert.That(reported, Is.Empty);

        string name = "/" + ElectionGroups.Candidates(Name);
        string link = Directory.GetFileSystemEntries("/proc/self/fd")
            .Single(one => TargetOf(one).EndsWith(name, StringComparison.Ordinal));
        using SafeHandle full = File.OpenHandle("/dev/full", FileMode.Open, FileAccess.ReadWrite);
        int descriptor = int.Parse(Path.GetFileName(link), CultureInfo.InvariantCulture);
        Assert.That(Duplicate((int)full.DangerousGetHandle(), descriptor), Is.EqualTo(descriptor));

        await PassUntilAsync(() => !reported.IsEmpty, "the report");
        Assert.That(reported.First().Message, Does.Contain("cannot be written (No space left on device)"));

        // Other tests close their descriptors meanwhile.
        static string TargetOf(string link) => new FileInfo(link).LinkTarget ?? "";
    }

    [DllImport("libc", EntryPoint = "dup2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Duplicate(int descriptor, int replaced);

    private static Task<CpgNotification> HearAsync(CpgConnection witness, ElectionMessageKind kind, int times = 1) =>
        Wait.ForAsync(witness.ReadNotificationsAsync(), one => Says(one, kind) && --times == 0, $"the message {kind}");

    private static bool Says(CpgNotification notification, ElectionMessageKind kind) =>
        notification is CpgMessage said && ElectionMessage.Read(said.Data.Span)?.Kind == kind;

    private static bool IsInMonitor(Predicate<Type> isCaller) =>
        isCaller(typeof(MonitorCore)) || isCaller(typeof(QuorumEvaluator));

    private bool IsRenewed(ElectionTerm term) => term.RenewOrExpire() - Time.Now() == ElectionRule.MaxRemaining;

    // Returns the time that has passed. The clock waits for each step of the member, however busy the machine is.
    private async Task<TimeSpan> TickUntilAsync(Func<bool> condition)
    {
        Moment from = Time.Now();
        await Wait.UntilAsync(
            () =>
            {
                Time.Advance(Time.IsArmed(Tick, Tick) ? Tick : TimeSpan.Zero);
                return condition();
            },
            "what the test waits for");
        return Time.Now() - from;
    }

    // The new member has a new monitor, which reads the keys as they are now.
    private async Task JoinAgainAsync(TimeSpan leaseDuration = default)
    {
        await _member.DisposeAsync();
        _member = await ElectionMember.JoinAsync(
            Name, OptionsAt(1), ConnectorAt(1), _clock, null, new(leaseDuration), _reports.Fails, default);
    }

    // The clock stands still afterwards. On a busy machine it may have run ahead, and a term is over by then.
    private async Task<ElectionTerm> LeadAsync()
    {
        while (true)
        {
            Task<ElectionTerm?> leading = _member.LeadAsync(new(0, null, _reports), CancellationToken.None);
            ElectionTerm term = (await PassUntilAsync(leading, "a term"))!;
            await Time.PassUntilAsync(Second / 1000, () => IsRenewed(term) || term.IsLost, "its renewal");
            if (!term.IsLost)
            {
                return term;
            }
        }
    }
}
