namespace Quorum.Managed;

// A timer of the expiry thread. It takes a moment, because a length of time would begin again if this process were
// suspended just after it had computed that length.
internal interface IExpiryTimer : IDisposable
{
    // Runs once, at that moment of its clock, or at once if that has passed. Replaces the moment before.
    void SetTo(Moment due);
}
