namespace Quorum.Managed.Ipc;

// An awaited request that only reads, so that calls which wait together can share one answer. All such requests of a
// connection must ask the same.
//
// The rule: a call takes only the answer to a request that was sent after the call began. So no answer is older than
// the call's own one could be.
internal abstract class SharedExchange : Exchange
{
    // The calls up to this Number had begun before the request was sent.
    private long _lastSharer;

    // If the daemon has refused the request, that is this call's failure alone, and the next call asks again.
    protected abstract bool IsAnswerOk { get; }

    public sealed override bool TryStep(RequestChannel channel)
    {
        // Read this before the step that sends. Afterwards the daemon may have answered, and another call have begun.
        if (!IsSent)
        {
            _lastSharer = channel.LastAwaitedNumber;
        }

        return base.TryStep(channel);
    }

    // Gives the answer to the call directly behind this one, if the rule allows it. That call can pass it on in turn.
    public bool TryPassAnswerTo(SharedExchange next)
    {
        if (next.Number > _lastSharer || !IsAnswerOk || next.Limits.IsGivenUp)
        {
            return false;
        }

        next._lastSharer = _lastSharer;
        next.CopyAnswerOf(this);
        return true;
    }
}
