using Quorum.Managed.Protocol;

namespace Quorum.Managed.Gateway;

// One change of the state or of the members, as the log, the command, the page and the counters show it. Immutable.
internal sealed record Change(
    DateTimeOffset Time,
    QuorumState State,
    QuorumUnknownReason Reason,
    RingId? RingId,
    ulong? RingSequence,
    NodeList Members)
{
    // A gateway needs some seconds until its first answer, and longer on a busy machine.
    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(30);

    // Whether the monitor is still on its way to an answer, and only a busy machine delays it.
    private bool IsOnTheWay { get; init; }

    public static Change Of(QuorumSnapshot snapshot, DateTimeOffset time) =>
        new(time, snapshot.State, snapshot.UnknownReason, snapshot.RingId, snapshot.RingSequence, snapshot.Members)
        {
            IsOnTheWay = snapshot is
            {
                State: QuorumState.Unknown,
                UnknownReason: QuorumUnknownReason.Stale or QuorumUnknownReason.Settling
            }
                or
            {
                State: QuorumState.Unknown,
                UnknownReason: QuorumUnknownReason.NotStarted or QuorumUnknownReason.Disconnected
                    or QuorumUnknownReason.Starting or QuorumUnknownReason.Stopped,
                Error: null,
            },
        };

    // A gateway that is suspended notices only afterwards that its last answer has expired.
    public static DateTimeOffset StartOfState(QuorumSnapshot snapshot, TimeSpan maxStaleness) =>
        snapshot.State == QuorumState.Unknown
        && snapshot.ConfirmedBefore + maxStaleness is { } expiry && expiry < snapshot.Since
            ? expiry
            : snapshot.Since;

    // Whether to report this change to a receiver that already knows the last one. A renewed proof is not reported. The
    // start of a gateway is not reported either, because it says nothing about the cluster. But if the start takes
    // long, it is reported, because work from before the start may still be running.
    public bool IsNewsAfter(Change? last, TimeSpan sinceStart) =>
        last is null ? !IsOnTheWay || sinceStart > LongestStart
        : IsOnTheWay && last.State == QuorumState.Unknown ? false
        : this with { Time = last.Time, IsOnTheWay = last.IsOnTheWay } != last;
}

// The last changes, the newest first, and how often each state was reached. Thread-safe.
internal sealed class ChangeHistory
{
    private const int Kept = 20;

    private readonly Lock _lock = new();
    private readonly long[] _transitions = new long[3];
    private Change[] _changes = [];

    public IReadOnlyList<Change> Changes => Volatile.Read(ref _changes);

    public long Transitions(QuorumState state)
    {
        lock (_lock)
        {
            return _transitions[(int)state];
        }
    }

    // Returns whether the change was worth reporting.
    public bool Add(Change change, TimeSpan sinceStart)
    {
        lock (_lock)
        {
            Change? last = _changes.FirstOrDefault();
            if (!change.IsNewsAfter(last, sinceStart))
            {
                return false;
            }

            if (last?.State != change.State)
            {
                _transitions[(int)change.State]++;
            }

            Volatile.Write(ref _changes, [change, .. _changes.Take(Kept - 1)]);
            return true;
        }
    }
}
