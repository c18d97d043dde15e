namespace Quorum.Managed.Ipc.Interleavings;

// The schedule's clock.
internal static class Stopwatch
{
    public const long Frequency = 1_000_000_000;

    public static long GetTimestamp()
    {
        Schedule.Current.ClockReadings++;
        return Schedule.Now;
    }

    public static TimeSpan GetElapsedTime(long from) => GetElapsedTime(from, Schedule.Now);

    public static TimeSpan GetElapsedTime(long from, long to) => TimeSpan.FromTicks((to - from) / 100);

    // Null for a time that never comes.
    public static long? After(TimeSpan time) =>
        time == Timeout.InfiniteTimeSpan ? null : Schedule.Now + (long)(time.TotalSeconds * Frequency);
}
