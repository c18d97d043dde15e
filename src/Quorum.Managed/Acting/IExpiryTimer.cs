namespace Quorum.Managed;

// A timer of the expiry thread. It is set to a point in time, not to a delay. If this process were suspended just after
// computing a delay, the whole delay would start afterwards.
internal interface IExpiryTimer : IDisposable
{
    // Runs once, at that moment of its clock, or at once if that has passed. Replaces the moment before.
    void SetTo(Moment due);
}
