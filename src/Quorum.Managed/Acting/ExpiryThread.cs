namespace Quorum.Managed;

// One thread for the expiry of all monitors of this process. A loss must not wait for the thread pool, which may be
// starved. The thread lives while there are timers. Thread-safe.
internal static class ExpiryThread
{
    private static readonly AutoResetEvent Changed = new(false);
    private static readonly ExpiryTimers Timers = new(Start, static () => Changed.Set());

    [ThreadStatic]
    private static bool _isCurrent;

    public static bool IsCurrent => _isCurrent;

    // expire runs on this thread. If the user has given the clock, expire also runs as a timer of that clock, and both
    // can run at once. It must not block and not throw.
    public static IExpiryTimer Create(TimeProvider time, Action expire) => Timers.Create(time, expire);

    private static void Start() => new Thread(Run) { IsBackground = true, Name = "quorum expiry" }.UnsafeStart();

    private static void Run()
    {
        _isCurrent = true;
        PoolKeeper pool = new();
        while (Timers.RunDue() is { } wait)
        {
            pool.KeepIfDue();
            ThisProcess.Pauses.Sleeps(wait);
            Changed.WaitOne(wait);
            ThisProcess.Pauses.Sleeps(TimeSpan.Zero);
        }

        ThisProcess.Pauses.Sleeps(null);
    }
}
