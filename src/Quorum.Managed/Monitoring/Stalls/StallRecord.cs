using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// The newest stall that the daemon has recorded; End is null if it has recorded none.
internal readonly record struct StallRecord(DateTimeOffset? End, TimeSpan Length)
{
    // Somebody has cleared the statistics, and nothing in them shows yet that this node is still in its ring. So the
    // record may be empty although the daemon has just stalled.
    public bool MayBeErased { get; init; }

    // The format R of a time of day is HH:mm:ss, and needs no culture.
    private TimeOnly? EndTime => End is { } end ? TimeOnly.FromDateTime(end.UtcDateTime) : null;

    // For a person.
    public override string ToString() => string.Create(
        Invariant.Numbers,
        $"corosync stalled for {Length.TotalSeconds:F1} s until {EndTime:R} UTC. "
        + $"The other nodes may have carried on without this one.");
}

// One attempt to read the daemon's record of stalls. Record is null in two cases that must not be confused. IsMissing:
// this daemon keeps no record, or does not let this process read it. Otherwise the daemon did not answer in time, and a
// daemon that is stalled does exactly that. AskedAt: when the question was sent that the daemon answered before.
internal readonly record struct StallReading(StallRecord? Record, bool IsMissing, Moment AskedAt);
