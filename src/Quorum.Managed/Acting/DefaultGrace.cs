namespace Quorum.Managed;

// The grace of work that must end before a lease or a term does, if the user has set none. A fixed default would be
// refused on clusters with short timeouts.
internal static class DefaultGrace
{
    // A term is renewed less evenly than a lease, so its default grace leaves this much to spare.
    public static readonly TimeSpan SpareOfTerm = TimeSpan.FromSeconds(0.5);

    // The usual grace if it fits with that much to spare. Otherwise half of minRemaining, in whole milliseconds,
    // because messages name it.
    // minRemaining: what the period has left just before it is renewed; null if the cluster's timeouts are not known.
    public static TimeSpan For(TimeSpan? minRemaining, TimeSpan usual, TimeSpan spare = default) =>
        minRemaining is { } least && least <= usual + spare
            ? TimeSpan.FromMilliseconds(Math.Max(0, Math.Floor(least.TotalMilliseconds / 2)))
            : usual;
}
