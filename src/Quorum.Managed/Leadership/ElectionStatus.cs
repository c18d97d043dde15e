using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// All that an election says about itself: its present failure, its present wait, and the end of its last term. Only
// this class drops repeats. Thread-safe. The events are for the log, and their handlers must not throw.
internal sealed class ElectionStatus : IElectionReports
{
    // An ordinary wait reaches the log and Error only after this time, so that a healthy start stays silent.
    private static readonly TimeSpan LongestOrdinaryWait = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly string _election;
    private readonly TimeProvider _time;
    private readonly UserCalls _log = new();
    private Exception? _failure;
    private Exception? _observingFailure;
    private bool _candidateMayRepeat;
    private volatile string? _wait;
    private bool _isWaitOrdinary;
    private Moment? _waitingSince;
    private string? _loggedWait;
    private string? _end;
    private SharedTerm? _entered;
    private volatile SharedTerm? _ended;
    private SharedTerm? _loggedEnd;
    private LeaderInfo? _leader;
    private NotLeadingException? _lastExplanation;

    public ElectionStatus(string election, TimeProvider time) => (_election, _time) = (election, time);

    public event Action<Exception?>? FailureChanged;

    // Raised for each new reason why this process cannot learn who leads, unless it has a failure as a candidate.
    public event Action<Exception>? ObservingFailed;

    public event Action<string>? Warned;

    // Raised on the thread pool, because no user code may run while work is being told to stop.
    public event Action<IdleReason>? Idled;

    public Exception? Failure => Volatile.Read(ref _failure);

    public string? Wait => _wait;

    // Why no work runs although nothing has failed: the same object for as long as the reasons are the same.
    // stopping: a term whose work has been told to stop, perhaps before WorkStops was called.
    public NotLeadingException? Explain(SharedTerm? stopping)
    {
        string? reason = stopping?.EndReason;
        lock (_lock)
        {
            reason = stopping is null || stopping == _ended ? _end : HasSuccessor(stopping) ? null : reason;
            string? message = (reason, _loggedWait) switch
            {
                (null, null) => null,
                (null, var wait) => $"This process cannot lead '{_election}' yet: {wait}.",
                (var end, null) => $"This process has stopped leading '{_election}': {end}.",
                var (end, wait) =>
                    $"This process has stopped leading '{_election}': {end}. It cannot lead again yet: {wait}.",
            };
            if (!Failures.AreSame(message, _lastExplanation?.Message))
            {
                _lastExplanation = message is null ? null : new NotLeadingException(message);
            }

            return _lastExplanation;
        }
    }

    public void Fails(Exception? failure)
    {
        if (!Failures.AreSame(failure, Failure))
        {
            Volatile.Write(ref _failure, failure);
            _log.RunOrPost(() => FailureChanged?.Invoke(failure));
        }
    }

    // failure: null when this process can observe again.
    public void ObservingFails(Exception? failure)
    {
        lock (_lock)
        {
            if (failure is null)
            {
                (_observingFailure, _candidateMayRepeat) = (null, false);
            }
            else if (Failure is null && !Failures.AreSame(failure, _observingFailure))
            {
                (_observingFailure, _candidateMayRepeat) = (failure, true);
                _log.Post(() => ObservingFailed?.Invoke(failure));
            }
        }
    }

    // For a handler of both events. Returns false if a candidate's failure only repeats the one that ObservingFailed
    // has just raised. The codes are compared, because the two texts name different services of corosync.
    public bool TryClaimReport(Exception failure)
    {
        lock (_lock)
        {
            bool mayRepeat = _candidateMayRepeat;
            _candidateMayRepeat = false;
            return !(mayRepeat && failure is QuorumException one && _observingFailure is QuorumException other
                && (one.Error, one.Errno, one.Stage) == (other.Error, other.Errno, other.Stage));
        }
    }

    public void Warns(string advice) => _log.RunOrPost(() => Warned?.Invoke(advice));

    public void Waits(string? reason, bool isOrdinary = false)
    {
        lock (_lock)
        {
            (_wait, _isWaitOrdinary) = (reason, isOrdinary);
            LogWait();
        }
    }

    public void TermEntered(SharedTerm term)
    {
        lock (_lock)
        {
            (_entered, _end, _ended) = (term, null, null);
        }
    }

    // Makes the next stop a new loss for the log. Entering the term does not: while one job is stopping, the others
    // enter the same term again, without starting their work.
    public void WorkStarts()
    {
        lock (_lock)
        {
            _loggedEnd = null;
        }
    }

    // Records and logs why the work of a term is told to stop. Only the first call for a term counts, because a late
    // renewal removes the reason. term: null if the stop is planned.
    public void WorkStops(SharedTerm? term)
    {
        // Return early if possible: each call that shares the term comes here, and finding the reason takes longer than
        // cancelling a call.
        if (term is null || term == _ended)
        {
            return;
        }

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
                _end = HasSuccessor(term) ? null : reason;
                if (term != _loggedEnd)
                {
                    _loggedEnd = term;
                    Post(new IdleReason(reason, HasLed: true));
                }
            }
        }
    }

    public void LeaderChanged(LeaderInfo? leader)
    {
        lock (_lock)
        {
            _leader = leader;
            _end = HasSuccessor(_ended) ? null : _end;
            LogWait();
        }
    }

    private void Post(IdleReason why) => _log.Post(() => Idled?.Invoke(why));

    // Logs the current wait if it is new. An ordinary wait is dropped if there is a failure or another process leads,
    // because either explains it.
    private void LogWait()
    {
        _wait = _isWaitOrdinary && (Failure is not null || HasSuccessor(_entered)) ? null : _wait;
        _waitingSince = _wait is null ? null : _waitingSince ?? _time.Now();
        string? wait = _isWaitOrdinary && _time.Now() - _waitingSince < LongestOrdinaryWait ? null : _wait;
        if (wait is not null && !Failures.AreSame(wait, _loggedWait))
        {
            Post(new IdleReason(wait, HasLed: false));
        }

        _loggedWait = wait;
    }

    // Whether the board names a leader other than this term. It is not an error that another process leads. The start
    // times are compared because the board can still name the term that has ended for a while.
    private bool HasSuccessor(SharedTerm? ended) => _leader is { } leader
        && (!leader.IsThisNode || leader.Since.ToUnixTimeMilliseconds() != ended?.Term.Since.ToUnixTimeMilliseconds());
}

// HasLed: the text says why a term has ended. Otherwise it says why none begins.
internal sealed record IdleReason(string Text, bool HasLed);

// Carries the reason why a term has ended, or why none begins, as LeaderElection.Error. It is never thrown.
internal sealed class NotLeadingException(string message)
    : QuorumException(CorosyncError.TryAgain, 0, IpcStage.Event, message);
