namespace Quorum.Managed;

// How long a daemon needs after a stall to learn that it was excluded. Until then its answers can be outdated.
internal sealed class StaleAnswerWindow(TimeProvider time)
{
    // How long a daemon can give outdated answers if its timeouts are not known.
    private static readonly TimeSpan UnknownTiming = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    private TimeSpan? _known;
    private Moment? _shorterSince;

    public TimeSpan Longest => _known ?? UnknownTiming;

    // A reload of corosync.conf changes the timeouts, but not on all nodes at the same moment. So a shorter time counts
    // only after it has been reported for a while.
    public void TimingRead(TotemTokenTiming timing)
    {
        TimeSpan next = timing.Token + timing.Consensus + Margin;
        _shorterSince = next < _known ? _shorterSince ?? time.Now() : null;
        if (_shorterSince is not { } since || time.Now() - since > 2 * _known)
        {
            _known = next;
            _shorterSince = null;
        }
    }
}
