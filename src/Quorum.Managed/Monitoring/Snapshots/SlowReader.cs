namespace Quorum.Managed;

// Decides what a reader of WatchAsync gets next, from a monitor and from the fake.
internal static class SlowReader
{
    // The reader skips to the newest snapshot. If quorum was lost and has come back meanwhile, it gets the loss first.
    // It never gets an old "quorate". seen: the version that it got last; null at the start.
    public static QuorumSnapshot Next(long? seen, QuorumSnapshot newest, QuorumSnapshot? lastLoss) =>
        newest.IsQuorate && lastLoss?.Version > seen ? lastLoss : newest;
}
