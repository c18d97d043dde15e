namespace Quorum.Managed.Tests;

// docs/stopping-work.md, "If cancelled work does not end". Times are seconds since the work was told to stop. Unless a
// test says otherwise, the grace is the default and lasts 2 s, ExitDelay is 1 s, and ShutdownTimeout is 20 s.
public sealed class StopRuleTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    private static readonly HostFacts Running =
        new(HasStartedService: true, StopsService: false, IsStopping: false, 20 * Second, Second);

    private static readonly StopFacts Healthy = new() { ExitDelay = Second };
    private static readonly StopFacts Lost = Healthy with { OthersMayAct = true };
    private static readonly StopFacts Disposed = Lost with { WasQuorateAtDisposal = true };
    private static readonly StopFacts Ended = Lost with { HasEnded = true };

    private static readonly StopFacts HostStops =
        Healthy with { Host = Running with { StopsService = true, IsStopping = true } };

    private static readonly StopFacts OnlyServiceStops = Healthy with { Host = Running with { StopsService = true } };

    private static readonly StopFacts MainStopsItsService =
        Healthy with { Host = Running with { HasStartedService = false, StopsService = true } };

    [Test]
    public void Loss_stops_the_host_after_the_grace_and_ends_the_process_after_ExitDelay() =>
        Assert.That(Play((0, Lost with { Host = Running })), Is.EqualTo("2 StopHost, 3 EndProcess"));

    [Test]
    public void Loss_ends_the_process_although_the_host_has_disposed_its_monitor() => Assert.That(
        Play((0, Lost with { Host = Running }), (2.5, Disposed with { Host = HostStops.Host })),
        Is.EqualTo("2 StopHost, 3 EndProcess"));

    [Test]
    public void Stop_of_the_host_is_clean_if_the_work_ends_within_ShutdownTimeout() =>
        Assert.That(Play((0, HostStops), (19.9, Ended with { Host = HostStops.Host })), Is.EqualTo("2 Throw"));

    [Test]
    public void Stop_of_the_host_waits_until_ShutdownTimeout() =>
        Assert.That(Play((0, HostStops)), Is.EqualTo("2 Throw, 20 StopHost, 21 EndProcess"));

    [Test]
    public void Stop_of_the_host_waits_only_until_a_loss() => Assert.That(
        Play((0, HostStops), (7, HostStops with { OthersMayAct = true })),
        Is.EqualTo("2 Throw, 7 StopHost, 8 EndProcess"));

    [Test]
    public void Stop_of_a_host_without_ShutdownTimeout_waits_forever() => Assert.That(
        Play((0, HostStops with { Host = HostStops.Host!.Value with { ShutdownTimeout = Never } })),
        Is.EqualTo("2 Throw, still watched"));

    [Test]
    public void Stop_of_one_hosted_service_leaves_the_host_running_if_the_work_ends_in_time() => Assert.That(
        Play((0, OnlyServiceStops), (19.9, Ended with { Host = OnlyServiceStops.Host })), Is.EqualTo("2 Throw"));

    [Test]
    public void Stop_of_one_hosted_service_waits_until_ShutdownTimeout() =>
        Assert.That(Play((0, OnlyServiceStops)), Is.EqualTo("2 Throw, 20 StopHost, 21 EndProcess"));

    [Test]
    public void Stop_of_a_service_that_Main_has_started_has_no_time_limit() =>
        Assert.That(Play((0, MainStopsItsService)), Is.EqualTo("2 Throw, still watched"));

    [Test]
    public void Stop_of_a_service_that_Main_has_started_waits_only_until_a_loss() => Assert.That(
        Play((0, MainStopsItsService), (50, MainStopsItsService with { OthersMayAct = true })),
        Is.EqualTo("2 Throw, 50 StopHost, 51 EndProcess"));

    [Test]
    public void Service_that_Main_has_started_gets_ShutdownTimeout_once_the_host_stops() => Assert.That(
        Play(
            (0, MainStopsItsService),
            (10, Healthy with { Host = MainStopsItsService.Host!.Value with { IsStopping = true } })),
        Is.EqualTo("2 Throw, 20 StopHost, 21 EndProcess"));

    [Test]
    public void Disposal_of_the_host_without_a_stop_counts_as_a_loss() => Assert.That(
        Play((0, Disposed with { Host = OnlyServiceStops.Host })), Is.EqualTo("2 StopHost, 3 EndProcess"));

    [Test]
    public void Resignation_stops_the_host_after_30_s_and_ends_the_process_after_ShutdownTimeout() =>
        Assert.That(Play((0, Healthy with { Host = Running })), Is.EqualTo("30 StopHost, 49 EndProcess"));

    [Test]
    public void Loss_without_a_host_throws_after_the_grace_and_ends_the_process_after_ExitDelay() =>
        Assert.That(Play((0, Lost)), Is.EqualTo("2 Throw, 3 EndProcess"));

    [TestCase(1.9, "")]
    [TestCase(2.9, "2 Throw")]
    public void Work_that_ends_in_time_is_left_alone(double end, string actions) =>
        Assert.That(Play((0, Lost), (end, Ended)), Is.EqualTo(actions));

    [Test]
    public void Return_of_quorum_calls_off_the_end_and_the_next_loss_gets_the_whole_delay() =>
        Assert.That(Play((0, Lost), (2.9, Healthy), (10, Lost)), Is.EqualTo("2 Throw, 11 EndProcess"));

    [Test]
    public void Planned_stop_gets_30_s_and_never_ends_the_process() =>
        Assert.That(Play((0, Healthy)), Is.EqualTo("30 Throw, still watched"));

    [Test]
    public void Loss_cuts_a_planned_stop_short() =>
        Assert.That(Play((0, Healthy), (7, Lost)), Is.EqualTo("7 Throw, 8 EndProcess"));

    [TestCase(0, "2 Throw, still watched")]
    [TestCase(5, "7 Throw, still watched")]
    public void Grace_that_is_set_limits_a_planned_stop_once_the_pool_has_a_thread(int waited, string actions) =>
        Assert.That(
            Play(RuleFor(hasDefaultGrace: false), (0, Healthy with { WaitedForPool = waited * Second })),
            Is.EqualTo(actions));

    [Test]
    public void Wait_for_the_pool_does_not_extend_the_grace_after_a_loss() =>
        Assert.That(Play((0, Lost with { WaitedForPool = 5 * Second })), Is.EqualTo("2 Throw, 3 EndProcess"));

    [Test]
    public void Infinite_grace_never_runs_out() =>
        Assert.That(Play(new StopRule(default, Never, false, false), (0, Lost)), Is.Empty);

    [Test]
    public void Disposal_of_a_quorate_monitor_releases_work_without_a_host() =>
        Assert.That(Play((0, Disposed)), Is.EqualTo("2 Throw"));

    [TestCase(0, "2 EndProcess")]
    [TestCase(60, "2 Throw, 62 EndProcess")]
    public void ExitDelay_says_when_the_process_is_ended(int delay, string actions) =>
        Assert.That(Play((0, Lost with { ExitDelay = delay * Second })), Is.EqualTo(actions));

    [Test]
    public void ExitDelay_of_never_only_throws() =>
        Assert.That(Play((0, Lost with { ExitDelay = Never })), Is.EqualTo("2 Throw"));

    [Test]
    public void ExitDelay_of_never_only_stops_a_host() =>
        Assert.That(Play((0, HostStops with { ExitDelay = Never })), Is.EqualTo("2 Throw, 20 StopHost"));

    [Test]
    public void Debugger_holds_up_the_grace_and_the_end() => Assert.That(
        Play((0, Lost with { IsDebugged = true }), (10, Lost), (10.5, Lost with { IsDebugged = true }), (40, Lost)),
        Is.EqualTo("10 Throw, 40 EndProcess"));

    [Test]
    public void Simulated_work_stops_its_host_even_in_a_debugger_and_never_ends_the_process(
        [Values] bool isDebugged) => Assert.That(
        Play(RuleFor(isSimulated: true), (0, Lost with { Host = Running, IsDebugged = isDebugged })),
        Is.EqualTo("2 StopHost"));

    [TestCase(false, 1000, true)]
    [TestCase(false, Timeout.Infinite, false)]
    [TestCase(true, 1000, false)]
    public void Exception_is_kept_from_becoming_unhandled_only_where_the_library_may_end_the_process(
        bool isSimulated, int exitDelay, bool isKept)
    {
        StopRule rule = RuleFor(isSimulated: isSimulated);
        StopFacts facts = Lost with { ExitDelay = TimeSpan.FromMilliseconds(exitDelay) };
        _ = Play(rule, (0, facts));
        Assert.That((rule.MayEndProcess(facts), rule.EndsProcessAtCrash(facts)), Is.EqualTo((isKept, isKept)));
    }

    // The process ends anyway, and its term would run out during a crash dump.
    [Test]
    public void Crash_ends_the_process_at_once_even_if_nobody_else_may_act_yet()
    {
        StopRule rule = RuleFor();
        _ = Play(rule, (0, Healthy));
        Assert.That(rule.EndsProcessAtCrash(Healthy));
    }

    [Test]
    public void Crash_is_left_alone_within_the_grace_after_the_work_and_in_a_debugger()
    {
        StopRule rule = RuleFor();
        Assert.That(rule.EndsProcessAtCrash(Lost), Is.False);
        _ = Play(rule, (0, Lost));
        Assert.That(rule.EndsProcessAtCrash(Ended), Is.False);
        Assert.That(rule.EndsProcessAtCrash(Lost with { IsDebugged = true }), Is.False);
    }

    [TestCase(true, true, 30_000, 5)]
    [TestCase(true, true, Timeout.Infinite, 5)]
    [TestCase(true, true, 2000, 2)]
    [TestCase(true, true, 0, 0)]
    [TestCase(true, false, 30_000, 0)]
    [TestCase(false, true, 30_000, 0)]
    public void Work_gets_5_s_at_the_stop_of_its_host_although_others_have_used_up_ShutdownTimeout(
        bool hasStartedService, bool isStopping, int shutdownTimeout, int seconds)
    {
        HostFacts host = new(hasStartedService, false, isStopping, TimeSpan.FromMilliseconds(shutdownTimeout), Second);
        Assert.That(StopRule.LeastWaitForWork(host), Is.EqualTo(seconds * Second));
    }

    [Test]
    public void Service_without_a_host_waits_only_as_long_as_its_caller_wants() =>
        Assert.That(StopRule.LeastWaitForWork(null), Is.EqualTo(TimeSpan.Zero));

    private static StopRule RuleFor(bool hasDefaultGrace = true, bool isSimulated = false) =>
        new(default, 2 * Second, hasDefaultGrace, isSimulated);

    private static string Play(params (double From, StopFacts Facts)[] story) => Play(RuleFor(), story);

    // Looks whenever the rule asks for it, for 100 s at most, and lists each action when it first comes.
    private static string Play(StopRule rule, params (double From, StopFacts Facts)[] story)
    {
        List<string> actions = [];
        StopAction reached = StopAction.Wait;
        for (Moment? look = rule.FirstLook; look is { } now;)
        {
            double seconds = (now - default(Moment)).TotalSeconds;
            if (seconds > 100)
            {
                actions.Add("still watched");
                break;
            }

            (StopAction action, look) = rule.Decide(story.Last(step => step.From <= seconds).Facts, now);
            if (action > reached)
            {
                actions.Add(FormattableString.Invariant($"{seconds} {action}"));
                reached = action;
            }
        }

        return string.Join(", ", actions);
    }
}
