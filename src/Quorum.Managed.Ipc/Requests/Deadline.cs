using System.Diagnostics;

namespace Quorum.Managed.Ipc;

// A point in monotonic time. The default value has already passed.
internal readonly struct Deadline
{
    // An endless wait consists of many waits of this length, because the kernel's calls do not accept a longer time.
    private static readonly TimeSpan LongestPoll = TimeSpan.FromMinutes(30);

    private readonly long _timestamp;

    private Deadline(long timestamp) => _timestamp = timestamp;

    public static Deadline Never => new(long.MaxValue);

    public bool IsNever => _timestamp == long.MaxValue;

    public bool IsPast => _timestamp != long.MaxValue && Stopwatch.GetTimestamp() >= _timestamp;

    // Never negative. Timeout.InfiniteTimeSpan if the deadline never comes.
    public TimeSpan Remaining
    {
        get
        {
            if (IsNever)
            {
                return Timeout.InfiniteTimeSpan;
            }

            long now = Stopwatch.GetTimestamp();
            return now >= _timestamp ? TimeSpan.Zero : Stopwatch.GetElapsedTime(now, _timestamp);
        }
    }

    // If the time is longer than the clock can count, the deadline never comes.
    public static Deadline After(TimeSpan time)
    {
        long now = Stopwatch.GetTimestamp();
        double length = time.TotalSeconds * Stopwatch.Frequency;
        return time == Timeout.InfiniteTimeSpan || now + length >= long.MaxValue
            ? Never
            : new Deadline(now + (long)length);
    }

    // How long to block in one call, rounded up to whole milliseconds. The runtime rounds down, so during the last
    // millisecond a thread would spin instead of sleep, on a processor that the daemon may need.
    public TimeSpan PollSlice => TimeSpan.FromMilliseconds(Math.Ceiling(Slice(LongestPoll).TotalMilliseconds));

    public static int Compare(Deadline one, Deadline other) => one._timestamp.CompareTo(other._timestamp);

    // How long one of several waits may last: the slice, or the remaining time if that is shorter.
    public TimeSpan Slice(TimeSpan slice)
    {
        TimeSpan remaining = Remaining;
        return remaining == Timeout.InfiniteTimeSpan || remaining > slice ? slice : remaining;
    }
}
