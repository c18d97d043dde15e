namespace Quorum.Managed.Simulation.Tests;

// The clocks and the memory of a node. Scheduler.Now is the true time, which no process can read.
internal sealed class Machine
{
    private static readonly DateTimeOffset Beginning = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private Moment _since;
    private TimeSpan _uptimeThen = Chance.Seconds(20, 100_000);
    private DateTimeOffset _wallClockThen = Beginning;

    // How far the wall clock has been moved since the election's file was begun.
    private TimeSpan _movedSinceFile;

    // How far the rate of any machine has been from 1, in the times that the library can still be measuring.
    public static double LargestDrift => Scheduler.Now < Drift.MattersUntil ? Drift.Largest : 0;

    public static (double Largest, Moment MattersUntil) Drift { get; set; }

    // Of all clocks, against the true time.
    public double Rate { get; private set; } = 1;

    // CLOCK_BOOTTIME.
    public TimeSpan Uptime => _uptimeThen + Elapsed;

    // CLOCK_MONOTONIC.
    public TimeSpan Awake => Uptime - Suspended;

    public DateTimeOffset WallClock => _wallClockThen + Elapsed;

    public Moment WallClockSetAt { get; private set; }

    // CLOCK_BOOTTIME minus CLOCK_MONOTONIC.
    public TimeSpan Suspended { get; private set; }

    public Moment WakesAt { get; private set; }

    public bool IsAsleep => Scheduler.Now < WakesAt;

    // The files of the two elections in /dev/shm.
    public byte[] File { get; set; } = [];

    public byte[] SecondFile { get; set; } = [];

    public HashSet<string> FileNames { get; } = new(StringComparer.Ordinal);

    public FileTrouble FileTrouble { get; set; }

    // The wall clock as it ran when that file was begun. Elections go by it until the machine is started again. Without
    // a file each process has its own, and this is the earliest that any can have.
    public DateTimeOffset ClockOfFile => WallClock - _movedSinceFile;

    public static DateTimeOffset TrueWallClock => Beginning.AddTicks(Scheduler.Now.Ticks);

    private TimeSpan Elapsed => new((long)((Scheduler.Now - _since).Ticks * Rate));

    public TimeSpan TrueLength(TimeSpan time) => new((long)(time.Ticks / Rate));

    public void SetRate(double rate) =>
        (_uptimeThen, _wallClockThen, _since, Rate) = (Uptime, WallClock, Scheduler.Now, rate);

    public void MoveWallClock(TimeSpan by)
    {
        (_wallClockThen, WallClockSetAt) = (_wallClockThen + by, Scheduler.Now);
        _movedSinceFile += File.Length > 0 || (FileTrouble != FileTrouble.None && by.Ticks > 0) ? by : TimeSpan.Zero;
    }

    // Nothing on it may read a clock before it wakes.
    public void Sleep(TimeSpan time) => (Suspended, WakesAt) = (Suspended + (time * Rate), Scheduler.Now + time);

    public void Boot()
    {
        (_uptimeThen, Suspended) = (Chance.Seconds(20, 30) - Elapsed, default);
        (File, SecondFile, _movedSinceFile) = ([], [], default);
        FileNames.Clear();
    }
}
