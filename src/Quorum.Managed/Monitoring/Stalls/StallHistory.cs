namespace Quorum.Managed;

// Finds out when the stall in the daemon's record ended, and whether it still has to be judged. The record has the time
// of the wall clock, which anybody can set.
internal sealed class StallHistory(TimeProvider time)
{
    // The last answer before the first silence of this gap. Until an answer has counted, it is the attempt to connect.
    private AnsweredRequest _before;
    private bool _hasCounted;

    // The daemon's record as this connection last read it; null before the first reading.
    private StallRecord? _record;

    public void Connected(AnsweredRequest attempt) => (_before, _hasCounted, _record) = (attempt, false, null);

    public void GapBegan(AnsweredRequest before) => _before = before;

    public void GapEnded() => _hasCounted = true;

    // Returns the stall if it is new and can have made the daemon's answers outdated.
    public (Moment EndedBy, bool IsUndated)? Add(StallRecord record, TimeSpan learningTime)
    {
        bool isKnown = record == _record;
        _record = record;

        // An operator may have cleared the record. That does not count as a stall.
        if (isKnown || record.End is not { } end)
        {
            return null;
        }

        // The wall clock may have been set since the gap began. So the end of the stall is converted twice: by the wall
        // clock as it is now, and as it was before the gap. The later result is the safe one. If a result lies in the
        // future, the clock was set back.
        Moment now = time.Now();
        Moment byNow = now - (time.GetUtcNow() - end);
        Moment byThen = _before.SentAt + (end - _before.SentAtUtc);
        Moment? woke = byNow > now ? null : byNow;
        woke = byThen > now ? woke : Moment.Later(woke, byThen);

        // A stall that ended before the last timely answer was too short to matter, or has been judged already. A
        // later one counts however old it is, because the daemon can still be forming its next ring. A new connection
        // has no such answer, and goes by the stall's age.
        bool matters = woke is null || (_hasCounted ? woke >= _before.SentAt : now - woke.Value < learningTime);
        return matters ? (woke ?? now, woke is null) : null;
    }
}
