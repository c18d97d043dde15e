namespace Quorum.Managed;

// When a lease's group sends its next pair of messages in one ring. It is no part of the proof: a wrong moment only
// costs time. It does no I/O and has no lock.
internal sealed class PairSchedule(TimeProvider time)
{
    // While no ring can be formed, corosync keeps all messages. So the pause between pairs doubles, this often.
    private const int MostDoublings = 6;

    private (Moment At, DateTimeOffset Utc)? _pairBegan;
    private Moment _sentAt;
    private int _doublings;

    // No message has come back since the last pair began.
    public bool IsSilent { get; private set; }

    // Zero or less if the next pair is due. It is rounded up, because timers round down to milliseconds.
    public TimeSpan UntilNextPair(TimeSpan interval)
    {
        if (_pairBegan is not { } began)
        {
            return TimeSpan.Zero;
        }

        // A message wakes the idle totem token for dozens of rounds. If all processes of the cluster send when the wall
        // clock reaches a multiple of the interval, one wake-up serves all.
        TimeSpan sinceMultiple = TimeSpan.FromTicks(began.Utc.UtcTicks % interval.Ticks);
        Moment due = IsSilent ? _sentAt + (interval * (1 << _doublings)) : began.At + (interval - sinceMultiple);
        return TimeSpan.FromMilliseconds(Math.Ceiling((due - time.Now()).TotalMilliseconds));
    }

    public void PairBegins()
    {
        _doublings = IsSilent ? Math.Min(_doublings + 1, MostDoublings) : 0;
        _pairBegan = (time.Now(), time.GetUtcNow());
        IsSilent = true;
    }

    public void MessageSent() => _sentAt = time.Now();

    public void MessageCameBack() => IsSilent = false;
}
