namespace Quorum.Managed;

// The cancellation tokens of work that has finished in a quorate period. Something that the work has started may still
// run, and learns through its token that quorum is lost. Thread-safe.
//
// Some callers run a short step many times a second, for months, and leave a callback on each token. So older tokens are
// held weakly: a task that still runs keeps its token alive, and the others are collected with their callbacks. No token
// is cancelled or used again to save memory, because its callbacks can be emergency stops.
internal sealed class FinishedWork
{
    // The tokens of this many calls stay, even if only a callback waits for them.
    private const int RecentCount = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<CancellationTokenSource> _recent = new();
    private OlderTokens? _older;
    private bool _isLost;

    public void Keep(CancellationTokenSource source, Action<Exception>? unobservedError)
    {
        lock (_lock)
        {
            if (!_isLost)
            {
                if (_recent.Count == RecentCount)
                {
                    _older ??= new OlderTokens();
                    _older.Add(_recent.Dequeue());
                }

                _recent.Enqueue(source);
                return;
            }
        }

        TokenCanceller.CancelWithCallbacksOnPool(source, unobservedError);
    }

    // Quorum is lost. The callbacks run on the thread pool, because each of them may block.
    public void Lose(Action<Exception>? unobservedError)
    {
        CancellationTokenSource[] recent;
        OlderTokens? older;
        lock (_lock)
        {
            _isLost = true;
            recent = [.. _recent];
            _recent.Clear();
            older = _older;
            _older = null;
        }

        foreach (CancellationTokenSource source in recent)
        {
            Cancel(source, unobservedError);
        }

        older?.Lose(unobservedError);
    }

    // Cancelling throws if the work has disposed its token's WaitHandle. The other tokens must still be cancelled.
    private static void Cancel(CancellationTokenSource source, Action<Exception>? unobservedError)
    {
        try
        {
            TokenCanceller.CancelWithCallbacksOnPool(source, unobservedError);
        }
        catch (ObjectDisposedException e)
        {
            UserCode.Report(unobservedError, e);
        }
    }

    // Not a ConditionalWeakTable: with so many short-lived keys it keeps growing, and makes each collection slower.
    private sealed class OlderTokens
    {
        private readonly List<WeakReference<CancellationTokenSource>> _tokens = [];
        private int _pruneAt = RecentCount;

        public void Add(CancellationTokenSource source)
        {
            if (_tokens.Count >= _pruneAt)
            {
                _ = _tokens.RemoveAll(static token => !token.TryGetTarget(out _));
                _pruneAt = RecentCount + (2 * _tokens.Count);
            }

            _tokens.Add(new(source));
        }

        public void Lose(Action<Exception>? unobservedError)
        {
            foreach (WeakReference<CancellationTokenSource> token in _tokens)
            {
                if (token.TryGetTarget(out CancellationTokenSource? source))
                {
                    Cancel(source, unobservedError);
                }
            }
        }
    }
}
