using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;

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

        LossSignal.Close(source, unobservedError);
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
            LossSignal.Close(source, unobservedError);
        }
        catch (ObjectDisposedException e)
        {
            UserCode.Report(unobservedError, e);
        }
    }

    private sealed class OlderTokens
    {
        private readonly ConditionalWeakTable<CancellationTokenSource, object?> _sources = [];

        // A token's WaitHandle does not keep the token alive, and a thread that waits holds only the SafeWaitHandle.
        // The source is not the value here, because its callbacks would then survive until the key was finalized.
        private readonly ConditionalWeakTable<SafeWaitHandle, EventWaitHandle> _handles = [];

        public void Add(CancellationTokenSource source)
        {
            _sources.Add(source, null);
            if (source.Token.WaitHandle is EventWaitHandle handle)
            {
                _ = _handles.TryAdd(handle.SafeWaitHandle, handle);
            }
        }

        public void Lose(Action<Exception>? unobservedError)
        {
            foreach ((CancellationTokenSource source, _) in _sources)
            {
                Cancel(source, unobservedError);
            }

            foreach ((_, EventWaitHandle handle) in _handles.Where(static entry => !entry.Key.IsClosed))
            {
                try
                {
                    _ = handle.Set();
                }
                catch (ObjectDisposedException)
                {
                    // Nobody held the handle, and it has just been finalized.
                }
            }
        }
    }
}
