namespace Quorum.Managed;

// Whether the daemon is forming a ring, as far as readings of its counters show that. It does no I/O and has no lock.
internal sealed class RingForming
{
    private TotemTokenState? _ring;
    private TotemTokenState _last;

    // The reading that showed the present ring may be inconsistent: its numbers are read one after the other, and the
    // ring may have been formed between two of them.
    private bool _isTorn;

    // This node has left the present ring, and has not finished another one.
    public bool IsForming { get; private set; }

    // The last reading shows that an operator has cleared the statistics. Earlier readings say nothing any more.
    public bool WasCleared { get; private set; }

    public void Add(TotemTokenState counters)
    {
        WasCleared = counters.Received < _last.Received
            || counters.GatherEntered < _last.GatherEntered
            || counters.OperationalEntered < _last.OperationalEntered;
        _last = counters;
        if (WasCleared || _ring is not { } ring || counters.OperationalEntered != ring.OperationalEntered)
        {
            _ring = counters;
            _isTorn = true;
            IsForming = false;
        }
        else if (_isTorn)
        {
            _ring = counters;
            _isTorn = false;
        }
        else if (counters.GatherEntered != ring.GatherEntered)
        {
            IsForming = true;
        }
    }
}
