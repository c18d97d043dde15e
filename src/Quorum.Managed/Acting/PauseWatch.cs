using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Notices that this process was paused, so that no message blames corosync or the cluster for that. The expiry thread
// wakes four times a second in any case, and never waits for corosync or for the thread pool. So if it wakes late, the
// process did not run. The watch only explains, and decides nothing. Thread-safe.
// collected: for how long garbage collection has paused this process since its start.
internal sealed class PauseWatch(TimeProvider time, Func<TimeSpan> collected)
{
    // A thread that wakes less late than this has only waited for its turn on a busy machine.
    private static readonly TimeSpan ShortestDelay = TimeSpan.FromMilliseconds(250);

    // A pause can have begun at any time during the sleep before it.
    private static readonly TimeSpan Inaccuracy = TimeSpan.FromMilliseconds(150);

    // The state Quorate or a term can also end a moment after a pause, before the answer that would have renewed it has
    // come.
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(1.5);

    private readonly Lock _lock = new();

    // Null while there is no expiry thread.
    private (Moment Began, TimeSpan Length, TimeSpan Collected)? _sleep;
    private ProcessPause? _last;

    // Null for a clock that a user has given. A test's clock stands still during a pause, which then ends nothing.
    public static PauseWatch? Of(TimeProvider clock) =>
        MonitorClock.IsReal(clock) ? ThisProcess.Pauses : (clock as IPausableClock)?.Pauses;

    // The expiry thread runs now, and runs again after this time at the latest. Null: the thread ends.
    public void Sleeps(TimeSpan? length)
    {
        Moment now = time.Now();
        TimeSpan total = collected();
        lock (_lock)
        {
            _last = LongestRecent(now, total);
            _sleep = length is { } longest ? (now, longest, total) : null;
        }
    }

    // The pause that explains why the state Quorate or a term has just ended; null if there is none. shortest: a
    // shorter pause cannot have ended that state or term, and must not hide a hung corosync.
    public ProcessPause? Find(TimeSpan shortest)
    {
        Moment now = time.Now();
        TimeSpan total = collected();
        lock (_lock)
        {
            return LongestRecent(now, total) is { } pause && pause.Length + Inaccuracy >= shortest ? pause : null;
        }
    }

    // The expiry thread need not be the first that runs after a pause, so a sleep that is overdue counts too.
    private ProcessPause? LongestRecent(Moment now, TimeSpan total)
    {
        ProcessPause? last = now - _last?.End <= Aftermath ? _last : null;
        if (_sleep is not { } sleep || now - sleep.Began < sleep.Length + ShortestDelay)
        {
            return last;
        }

        // The pause began at some time during the sleep.
        TimeSpan length = now - sleep.Began - (sleep.Length / 2);
        TimeSpan collecting = total - sleep.Collected;
        return last?.Length > length ? last : new(now, length > collecting ? length : collecting, collecting);
    }
}

// A time in which this process did not run. Collecting: how much of it garbage collection took.
internal readonly record struct ProcessPause(Moment End, TimeSpan Length, TimeSpan Collecting)
{
    public const string Beginning = "this process was paused";

    // In the form of ILeaderTerm.EndReason.
    public override string ToString() =>
        $"{Beginning} for about {TextOf(Length)}"
        + (Collecting > Length / 2
            ? $", and garbage collection took {TextOf(Collecting)} of that"
            : ": it was suspended, as by a debugger or for a dump, had no processor, or had used up a CPU limit or a "
                + "MemoryHigh=")
        + ". See docs/timing.md#pauses-of-your-process";

    private static string TextOf(TimeSpan time) =>
        Durations.Format(TimeSpan.FromSeconds(Math.Round(time.TotalSeconds, 1)));
}

// A pause as a snapshot's Error. It is never thrown.
internal sealed class ProcessPausedException(ProcessPause pause)
    : QuorumException(CorosyncError.TryAgain, 0, IpcStage.Request, $"Quorum was not confirmed in time: {pause}.")
{
    public ProcessPause Pause => pause;
}

// The clock of a test, which has pauses of its own.
internal interface IPausableClock
{
    PauseWatch? Pauses { get; }
}
