using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Interop.Tests;

/// <summary>A time during which a monitor said quorate, in one ring.</summary>
/// <remarks>Times are of <see cref="Stopwatch.GetTimestamp"/>, the one clock of the experiments.</remarks>
internal readonly record struct YesSpan(long From, long To, RingId? Ring, NodeList Members)
{
    // The manual allows old members only "just after" a join. That takes milliseconds, and longer on a busy machine.
    private static readonly long LongestChange = 5 * Stopwatch.Frequency;

    /// <summary>The last time at which the monitor did not say IsChanging.</summary>
    public long SteadyTo { get; init; } = To;

    /// <summary>How long this yes of a node, and that of another node, broke the promise of docs/lease.md.</summary>
    /// <remarks>A node that has joined the other's ring may briefly show its old members, with IsChanging.</remarks>
    public TimeSpan Conflict(int node, YesSpan other, int otherNode) =>
        Ring!.Value.Sequence > other.Ring!.Value.Sequence ? other.Conflict(otherNode, this, node)
        : !other.Has(node) ? Overlap(other) ?? TimeSpan.Zero
        : !Has(otherNode)
            ? other.Within(From, SteadyTo) ?? Within(other.From + LongestChange, other.To) ?? TimeSpan.Zero
        : TimeSpan.Zero;

    public bool Has(int node) => Members.Any(member => member.Value == (uint)node);

    /// <summary>The length of the part between two times; null when no part of the span lies between them.</summary>
    public TimeSpan? Within(long from, long to) => Common(from, to) is { } common ? common.Length : null;

    /// <summary>The part that two spans have in common; null when they have none.</summary>
    public TimeSpan? Overlap(YesSpan other) => Within(other.From, other.To);

    private (long From, TimeSpan Length)? Common(long from, long to)
    {
        long first = Math.Max(From, from);
        long last = Math.Min(To, to);
        return first < last || (first == last && From == To) ? (first, Stopwatch.GetElapsedTime(first, last)) : null;
    }
}
