using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// The tokens of work that has finished in a quorate period. Something that the work has started may still run, and hears
// through its token when quorum is lost. Thread-safe.
[SuppressMessage("Design", "CA1001", Justification = "Users keep the tokens. A source without a timer owns nothing.")]
internal sealed class FinishedWork
{
    // Some callers run a short step many times a second, for months. So beyond this number, new work gets the oldest
    // token. That token must not be dropped, or it would miss the loss. Nor may it be cancelled, because its callbacks
    // can be emergency stops.
    public const int Most = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<CancellationTokenSource> _tokens = new();
    private bool _isOver;

    // The token for new work. Give it back with Keep, or cancel it.
    public CancellationTokenSource Take()
    {
        lock (_lock)
        {
            return _tokens.Count < Most ? new() : _tokens.Dequeue();
        }
    }

    public void Keep(CancellationTokenSource token, Action<Exception>? unobservedError)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                _tokens.Enqueue(token);
                return;
            }
        }

        LossSignal.Close(token, unobservedError);
    }

    // Quorum is lost. The callbacks run on the thread pool, because each of them may block.
    public void Lose(Action<Exception>? unobservedError)
    {
        CancellationTokenSource[] tokens;
        lock (_lock)
        {
            _isOver = true;
            tokens = [.. _tokens];
            _tokens.Clear();
        }

        foreach (CancellationTokenSource token in tokens)
        {
            LossSignal.Close(token, unobservedError);
        }
    }
}
