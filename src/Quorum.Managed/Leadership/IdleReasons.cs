using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Why the work of an election does not run although nothing has failed: its last term has ended, or none can begin.
// Thread-safe. It runs no user code, because it is used while work is being told to stop.
internal sealed class IdleReasons(string election, Action<IdleReason> announce)
{
    private readonly Lock _lock = new();
    private volatile string? _wait;
    private string? _end;
    private SharedTerm? _ended;
    private LeaderInfo? _leader;
    private int _runs;
    private NotLeadingException? _error;

    public string? Wait => _wait;

    // The same object for as long as the reasons are the same.
    public NotLeadingException? Error
    {
        get
        {
            lock (_lock)
            {
                string? message = (_end, _runs > 0 ? _wait : null) switch
                {
                    (null, null) => null,
                    (null, var wait) => $"This process cannot lead '{election}' yet: {wait}.",
                    (var end, null) => $"This process has stopped leading '{election}': {end}.",
                    var (end, wait) =>
                        $"This process has stopped leading '{election}': {end}. It cannot lead again yet: {wait}.",
                };
                if (!string.Equals(message, _error?.Message, StringComparison.Ordinal))
                {
                    _error = message is null ? null : new NotLeadingException(message);
                }

                return _error;
            }
        }
    }

    // Counts the calls of RunWhileLeaderAsync. Without one, no work waits. exec makes none: it takes each error of the
    // election for a failure, and finds its reasons itself.
    public void CountRun(int change)
    {
        lock (_lock)
        {
            _runs += change;
            _wait = _runs == 0 ? null : _wait;
        }
    }

    // As Candidacy has it.
    public void Waits(string? reason)
    {
        lock (_lock)
        {
            if (reason is not null && !string.Equals(reason, _wait, StringComparison.Ordinal))
            {
                announce(new IdleReason(reason, HasLed: false));
            }

            _wait = reason;
        }
    }

    public void TermEntered()
    {
        lock (_lock)
        {
            (_wait, _end, _ended) = (null, null, null);
        }
    }

    // The first reason counts, because a late renewal removes it.
    public void WorkStops(SharedTerm term)
    {
        string? reason = term.EndReason;
        lock (_lock)
        {
            if (term == _ended)
            {
                return;
            }

            _ended = term;
            if (reason is not null)
            {
                _end = reason;
                announce(new IdleReason(reason, HasLed: true));
                ForgetIfSucceeded();
            }
        }
    }

    public void LeaderChanged(LeaderInfo? leader)
    {
        lock (_lock)
        {
            _leader = leader;
            ForgetIfSucceeded();
        }
    }

    // It is not an error that another process leads. But the term that has ended can still be named for a while.
    private void ForgetIfSucceeded()
    {
        if (_leader is { } leader
            && (!leader.IsThisNode
                || leader.Since.ToUnixTimeMilliseconds() != _ended?.Term.Since.ToUnixTimeMilliseconds()))
        {
            _end = null;
        }
    }
}

// HasLed: the text says why a term has ended. Otherwise it says why none begins.
internal sealed record IdleReason(string Text, bool HasLed);

// The reasons as the election's Error. It is never thrown.
internal sealed class NotLeadingException(string message)
    : QuorumException(CorosyncError.TryAgain, 0, IpcStage.Event, message);
