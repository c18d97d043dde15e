namespace Quorum.Managed;

// A point in time of a monitor's clock. A bare number could be a time-stamp, a length or a wall clock's time, and to
// compare two of them by mistake would let a node act at the wrong time. The clock is CLOCK_BOOTTIME, which every
// process of the machine can read: so a moment can be handed on as nanoseconds.
internal readonly record struct Moment(long Ticks)
{
    public long Nanoseconds => Ticks * TimeSpan.NanosecondsPerTick;

    public static Moment At(long nanoseconds) => new(nanoseconds / TimeSpan.NanosecondsPerTick);

    // The later of the two moments. If the first is null, the second.
    public static Moment Later(Moment? one, Moment other) => one is { } known && known > other ? known : other;

    // The earlier of the two moments. If the first is null, the second.
    public static Moment Earlier(Moment? one, Moment other) => one is { } known && known < other ? known : other;

    public static TimeSpan operator -(Moment later, Moment earlier) => new(later.Ticks - earlier.Ticks);

    public static Moment operator +(Moment moment, TimeSpan time) => new(moment.Ticks + time.Ticks);

    public static Moment operator -(Moment moment, TimeSpan time) => new(moment.Ticks - time.Ticks);

    public static bool operator <(Moment one, Moment other) => one.Ticks < other.Ticks;

    public static bool operator >(Moment one, Moment other) => one.Ticks > other.Ticks;

    public static bool operator <=(Moment one, Moment other) => one.Ticks <= other.Ticks;

    public static bool operator >=(Moment one, Moment other) => one.Ticks >= other.Ticks;
}

internal static class MomentOfClock
{
    public static Moment Now(this TimeProvider time)
    {
        (long seconds, long rest) = Math.DivRem(time.GetTimestamp(), time.TimestampFrequency);
        return new Moment(
            (seconds * TimeSpan.TicksPerSecond) + (rest * TimeSpan.TicksPerSecond / time.TimestampFrequency));
    }
}
