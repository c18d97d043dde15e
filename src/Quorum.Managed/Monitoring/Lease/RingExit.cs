namespace Quorum.Managed;

// What the daemon's counters show about when this node left a ring. RingWait shortens the wait of the next ring by it.
// Each time is that of a reading's arrival, so a reading that is late or missing only makes the times later.
//
// first: a reading that began after the ring was reported, so the forming of that ring is counted in it.
internal sealed class RingExit(TokenState first)
{
    private TokenState _first = first;
    private TokenState _last = first;

    // If the last reading says that the totem token is lost: by when the last token had come. That counts only when the
    // daemon has answered again without a new token, because one may wait in its sockets after a stall.
    private Moment? _unconfirmedTokenBy;

    // This node had left the ring by then. Null while no reading shows that.
    public Moment? LeftBy { get; private set; }

    // The ring has lost its token, and the last one had come by then. Null if no reading shows that.
    public Moment? LastTokenBy { get; private set; }

    // Whether exactly one ring was formed between the first reading and this one.
    public bool IsFollowedBy(TokenState counters) =>
        LeftBy is not null && counters.OperationalEntered == _first.OperationalEntered + 1;

    public void Add(TokenState counters, Moment readBy, TokenTiming timing)
    {
        if (counters.Received < _last.Received || counters.GatherEntered < _last.GatherEntered)
        {
            // An operator has cleared the statistics, which may hide a ring.
            _first = counters;
            LeftBy = LastTokenBy = _unconfirmedTokenBy = null;
        }
        else if (counters.CommitEntered == _first.CommitEntered)
        {
            ReadAge(counters, readBy, timing);
        }
        else if (counters.CommitEntered != _first.CommitEntered + 1)
        {
            // A ring was begun and never finished. Other nodes may have finished it.
            LastTokenBy = null;
        }

        if (!counters.IsSameRing(_first))
        {
            LeftBy ??= readBy;
        }

        _last = counters;
    }

    // The daemon writes the age of its last real token every 1.5 s. A node leaves its ring after the token timeout, so
    // with a greater age no further token of that ring can come.
    private void ReadAge(TokenState counters, Moment readBy, TokenTiming timing)
    {
        if (counters.Received != _last.Received)
        {
            LastTokenBy = _unconfirmedTokenBy = null;
            return;
        }

        LastTokenBy = _unconfirmedTokenBy ?? LastTokenBy;
        if (counters.Age is { } milliseconds and <= int.MaxValue && milliseconds != _last.Age)
        {
            TimeSpan age = TimeSpan.FromMilliseconds(milliseconds);
            _unconfirmedTokenBy = age > timing.Token + timing.Retransmit ? readBy - age : _unconfirmedTokenBy;
        }
    }
}
