using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// The tokens of work that has finished in a quorate period. Something that the work has started may still run, and hears
// through its token when quorum is lost. Thread-safe.
[SuppressMessage("Design", "CA1001", Justification = "Users keep the tokens. A source without a timer owns nothing.")]
internal sealed class FinishedWork
{
    // Some callers run a short step many times a second, for months, so only the tokens of the last steps are kept. An
    // older token is cancelled when it is dropped, because it could not hear of a loss afterwards.
    public const int Most = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<CancellationTokenSource> _tokens = new();
    private bool _isOver;

    public void Keep(CancellationTokenSource token, Action<Exception>? unobservedError)
    {
        CancellationTokenSource dropped;
        lock (_lock)
        {
            _tokens.Enqueue(token);
            if (!_isOver && _tokens.Count <= Most)
            {
                return;
            }

            dropped = _tokens.Dequeue();
        }

        LossSignal.Close(dropped, unobservedError);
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
