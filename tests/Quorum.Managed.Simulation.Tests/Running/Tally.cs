using System.Globalization;

namespace Quorum.Managed.Simulation.Tests;

// What one seed, or many, have tried. A fault counts only when it changes something: a cut when it drops its first
// packet, a suspension when it holds up its first step. Repairs do not count.
// DuringWork: faults that struck while work ran that had not been told to stop.
// NearLeaseEnd: faults that struck in the last 0.3 s of a lease.
// EarlyEnds: seeds that Verdict.EndEarly has ended.
// NewLists: seeds in which the administrator has added, removed or replaced a node, or has tried to.
internal readonly record struct Tally(
    long Faults, long DuringWork, long NearLeaseEnd, long EarlyEnds, long NewLists = 0)
{
    public static Tally operator +(Tally one, Tally other) => new(
        one.Faults + other.Faults,
        one.DuringWork + other.DuringWork,
        one.NearLeaseEnd + other.NearLeaseEnd,
        one.EarlyEnds + other.EarlyEnds,
        one.NewLists + other.NewLists);

    public static Tally Parse(string text)
    {
        long[] counts = [.. text.Split(' ').Select(static count => long.Parse(count, CultureInfo.InvariantCulture))];
        return new Tally(counts[0], counts[1], counts[2], counts[3], counts[4]);
    }

    public override string ToString() => $"{Faults} {DuringWork} {NearLeaseEnd} {EarlyEnds} {NewLists}";
}
