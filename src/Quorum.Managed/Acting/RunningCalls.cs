namespace Quorum.Managed;

// What the running calls of one period share, so that no call needs a thread or a timer of its own.
internal sealed class RunningCalls(LossThreads? threads = null)
{
    private bool _isExiting;
    private Action? _lookAtFirstOverdue;

    // One loss can end all real periods, so they share the threads of the process. A fake's period has its own, so that
    // tests which run side by side do not count each other's calls.
    public LossThreads Threads { get; } = threads ?? new();

    public EndAlarms Alarms { get; } = new();

    // Of the calls that wait for a renewal of the period, only the one that holds this lock looks for it.
    public SemaphoreSlim RenewalCheckLock { get; } = new(1);

    // Looks at the first of the overdue calls that may end the process, if its next look is due. Null without one.
    public Action? LookAtFirstOverdue => Volatile.Read(ref _lookAtFirstOverdue);

    // Has no effect while another call is the first.
    public void OfferOverdue(Action look) => Interlocked.CompareExchange(ref _lookAtFirstOverdue, look, null);

    public void ForgetOverdue(Action look) => Interlocked.CompareExchange(ref _lookAtFirstOverdue, null, look);

    // True only for the first caller. Thousands of calls can be overdue at once, and each exit starts two threads.
    public bool TryClaimExit() => !Interlocked.Exchange(ref _isExiting, true);
}
