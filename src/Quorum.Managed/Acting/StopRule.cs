namespace Quorum.Managed;

// Decides what happens to work that was told to stop and still runs. It does no I/O and reads no clock: WorkWatcher
// gives it the facts and the time. docs/stopping-work.md has its table. Not thread-safe.
//
// Work is overdue when it has outlived its grace. Overdue work is too late while others may act, and the process is
// then ended. An exception is not enough, because the caller may catch it, or never await the call. Nor is it enough to
// stop a host: a foreground thread, or another service that is slow to stop, would keep the process alive.
internal sealed class StopRule(Moment toldAt, TimeSpan grace, bool hasDefaultGrace, bool isSimulated)
{
    public static readonly TimeSpan DefaultExitDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    // What work with a default grace gets while nobody else may act. It is a .NET host's default ShutdownTimeout.
    private static readonly TimeSpan PlannedGrace = TimeSpan.FromSeconds(30);

    // Enough for a last write, and less than the sample units leave between ShutdownTimeout and SIGKILL.
    private static readonly TimeSpan LeastShutdownWait = TimeSpan.FromSeconds(5);

    private Moment? _overdueSince;
    private Moment? _tooLateSince;

    public Moment? FirstLook => grace == Timeout.InfiniteTimeSpan ? null : toldAt + grace;

    public static void CheckExitDelay(TimeSpan delay)
    {
        if (delay != Timeout.InfiniteTimeSpan && (delay < TimeSpan.Zero || delay > TimeSpan.FromDays(1)))
        {
            throw new ArgumentException("ExitDelay must be between zero and a day, or never.");
        }
    }

    // How long a service that is told to stop waits for its work, even if the caller's token is cancelled before. All
    // services share the host's ShutdownTimeout. A web server stops first, and one open stream uses it up.
    public static TimeSpan LeastWaitForWork(HostFacts? facts) => facts switch
    {
        { HasStartedService: true, IsStopping: true, ShutdownTimeout: var timeout } =>
            timeout == Timeout.InfiniteTimeSpan || timeout > LeastShutdownWait ? LeastShutdownWait : timeout,
        _ => TimeSpan.Zero,
    };

    // NextLook is null if nothing is left to decide.
    public (StopAction Action, Moment? NextLook) Decide(StopFacts facts, Moment now)
    {
        if (facts.HasEnded || (_overdueSince is null && GetsMoreTime(facts, now)))
        {
            return (StopAction.Wait, facts.HasEnded ? null : now + Interval);
        }

        _overdueSince ??= now;
        bool isTooLate = facts.OthersMayAct || (facts.Host is { } host && HasShutdownTimeoutPassed(host, now));
        _tooLateSince = isTooLate ? _tooLateSince ?? now : null;

        // A host that stops the service waits for the work, until that is too late.
        bool hostWaits = facts.Host is { StopsService: true } && !isTooLate;
        StopAction action = facts.Host is null || hostWaits ? StopAction.Throw : StopAction.StopHost;
        if (!MayEndProcess(facts) || IsReleased(facts))
        {
            return (action, hostWaits ? now + Interval : null);
        }

        return now - _tooLateSince >= facts.ExitDelay && !facts.IsDebugged
            ? (StopAction.EndProcess, null)
            : (action, now + Interval);
    }

    // If so, no exception may become unhandled while the work is overdue. .NET would suspend the process for a crash
    // dump, and then let the work continue beside the next leader. So a background service keeps the TimeoutException
    // from its host, and any unhandled exception ends the process at once.
    public bool MayEndProcess(StopFacts facts) => !isSimulated && facts.ExitDelay != Timeout.InfiniteTimeSpan;

    public bool EndsProcessAtCrash(StopFacts facts) =>
        _overdueSince is not null && facts is { HasEnded: false, IsDebugged: false } && MayEndProcess(facts);

    // A disposed monitor cannot say whether its node is quorate. That is no reason to end a program that only used it
    // for a while. But a loss before the disposal still counts: with "await using", the TimeoutException itself
    // disposes the monitor. And a host disposes its monitor because the process is to end.
    private static bool IsReleased(StopFacts facts) => facts is { Host: null, WasQuorateAtDisposal: true };

    // Work cannot end while it stands at a breakpoint. A test, however, may wait for just the exception.
    // While nobody else may act, as at a planned stop, the time in the pool's queue does not count. If a host stops the
    // work's service, the host waits instead, for its own ShutdownTimeout.
    private bool GetsMoreTime(StopFacts facts, Moment now) => (facts.IsDebugged && !isSimulated)
        || (facts is { OthersMayAct: false, Host: not { StopsService: true } }
            && now - (toldAt + facts.WaitedForPool) < (hasDefaultGrace ? PlannedGrace : grace));

    // Without this limit, a process whose service hangs would keep its term forever.
    private bool HasShutdownTimeoutPassed(HostFacts host, Moment now) =>
        (host.HasStartedService || host.IsStopping) && host.ShutdownTimeout != Timeout.InfiniteTimeSpan
        && now - _overdueSince + grace >= host.ShutdownTimeout;
}

// Each action includes those before it. With Throw, the call that runs the work throws TimeoutException.
internal enum StopAction
{
    Wait,
    Throw,
    StopHost,
    EndProcess,
}

// OthersMayAct: now, or within the grace. Host: null unless the work belongs to a background service that has a host.
internal readonly record struct StopFacts(
    bool OthersMayAct,
    bool HasEnded,
    bool WasQuorateAtDisposal,
    bool IsDebugged,
    TimeSpan WaitedForPool,
    TimeSpan ExitDelay,
    HostFacts? Host);

// StopsService: whether the service was told to stop. IsStopping: whether the whole host stops.
// ExitDelay: the one that the host gives this work. Null if nothing sets it, or if the library does not run the work.
internal readonly record struct HostFacts(
    bool HasStartedService, bool StopsService, bool IsStopping, TimeSpan ShutdownTimeout, TimeSpan? ExitDelay);

// What a background service hands to the PeriodWork that runs its work. ReadHost returns null without a host.
// StoppedByPause is called on the thread pool if a pause of this process has stopped the work although its period goes
// on. A monitor still reports Quorate then, so its Error does not name the pause.
internal sealed record ServiceOfWork(string Name, Func<HostFacts?> ReadHost, Action<ProcessPause>? StoppedByPause);
