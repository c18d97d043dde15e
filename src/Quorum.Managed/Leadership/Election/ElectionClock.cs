namespace Quorum.Managed;

// The clock from which fencing tokens come, in milliseconds since 1970. All processes of an election share it: each
// message has the sender's reading, and a process that hears a later reading adopts it. Between messages the clock
// advances with the time since the machine's start. So it only goes forward, whatever happens to the wall clocks. And a
// later term has a higher token even if nobody has heard of the term before.
//
// A moment is the time since the machine's start.
internal sealed class ElectionClock
{
    // How far a reading may be ahead of this machine's wall clock. A store may have seen tokens of another scheme, such
    // as DateTime.Ticks or nanoseconds, and the next token must be above those. A reading further ahead was made up. It
    // would leave higher tokens for less than half a million years, because a token is below 2^63.
    private const long FurthestAhead = long.MaxValue - (1L << 54);

    // The limit for readings, as it was when the machine started. It advances with the time since then (LeavesHigher).
    private readonly long _latestAtStart;

    private ElectionClock(DateTimeOffset wallClock, Moment now)
    {
        AtStart = wallClock.ToUnixTimeMilliseconds() - Milliseconds(now);
        _latestAtStart = AtStart + FurthestAhead;
    }

    // What the clock said when the machine started.
    public long AtStart { get; private set; }

    // The highest token of a term that has begun, as far as is known here.
    public long HighestToken { get; private set; }

    // Starts a clock from the wall clock, if no earlier reading is known. Setting the wall clock later changes nothing.
    public static ElectionClock Begin(DateTimeOffset wallClock, Moment now) => new(wallClock, now);

    // Continues from what an earlier process on this machine knew.
    public static ElectionClock Continue(long atStart, long highestToken, DateTimeOffset wallClock, Moment now)
    {
        ElectionClock clock = new(wallClock, now);
        if (atStart < clock._latestAtStart && clock.LeavesHigher((ulong)highestToken, now))
        {
            clock.AtStart = atStart;
            clock.HighestToken = highestToken;
        }

        return clock;
    }

    // The current reading, which is always above HighestToken.
    public long Read(Moment now) => Math.Max(AtStart + Milliseconds(now), HighestToken + 1);

    // Whether an election can give a higher token than this.
    public bool LeavesHigher(ulong reading, Moment now) => reading < (ulong)(_latestAtStart + Milliseconds(now));

    // Takes a reading of another process's clock. Later readings here are above it, because it can be a fencing token.
    public void Hear(long reading, Moment now)
    {
        if (reading > 0 && LeavesHigher((ulong)reading, now))
        {
            AtStart = Math.Max(AtStart, reading + 1 - Milliseconds(now));
        }
    }

    public void HearToken(long token, Moment now)
    {
        if (token > HighestToken && LeavesHigher((ulong)token, now))
        {
            HighestToken = token;
            Hear(token, now);
        }
    }

    private static long Milliseconds(Moment now) => now.Ticks / TimeSpan.TicksPerMillisecond;
}
