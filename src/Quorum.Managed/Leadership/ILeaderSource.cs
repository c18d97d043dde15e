using System.Runtime.InteropServices;

namespace Quorum.Managed;

// One way to become the leader. It knows nothing of the work, and need not tell others who leads: LeaderElection does.
internal interface ILeaderSource
{
    // Waits until this process leads. Until then this process is a candidate. If the call throws, this process is no
    // candidate any more, and nothing is left of the attempt. There is one call at a time, and none before the last
    // term has ended.
    Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken);
}

// The request of a process that wants to lead. TokenAbove: the token must be higher than this. Grace: what the user has
// set for the work; null for the default. A grace that cannot fit is refused at once.
internal sealed record Candidacy(ulong TokenAbove, TimeSpan? Grace, IElectionReports Reports);

// How a source tells the user why this process does not lead. Failures and waits may be repeated, and null ends them.
internal interface IElectionReports
{
    // An error that may pass, such as a lost connection.
    void Fails(Exception? failure);

    // Why no term can begin although nothing has failed, in the form of ILeaderTerm.EndReason. Unlike a failure, it
    // changes no exit code and no health check. isOrdinary: a healthy start or handover has this wait too.
    void Waits(string? reason, bool isOrdinary = false);

    // A sentence for the log about a setting that works, but should be corrected.
    void Warns(string advice);
}

// The time for which this process leads. Any thread may use it at any time.
internal interface ILeaderTerm
{
    // Pacemaker or Election.
    LeaderSource Source { get; }

    // The fencing token. It is below 2^63, and higher than in the terms before, except for a key of Pacemaker
    // without uptime, and for the rare cases in docs/design.md, "Leaders". Both sources begin at the milliseconds since
    // 1970, or above the highest token known, so that a cluster can go from one to the other.
    ulong Token { get; }

    // The token by which observers know this term.
    ulong NoticeToken => Token;

    DateTimeOffset Since { get; }

    // Whether the term ends by itself unless it is renewed. Otherwise others wait for EndAsync, however long it takes.
    bool Expires => MinRemaining is not null;

    // The least time that a healthy term has left, just before it is renewed. Null if the term does not expire.
    TimeSpan? MinRemaining { get; }

    // Cancelled when the term is over or must end. If a term runs out, its work is told to stop earlier: one grace
    // before the end.
    CancellationToken Lost { get; }

    // Whether the term is lost, so that a user can have learnt of it. That can be a moment before Lost is cancelled.
    bool IsLost => Lost.IsCancellationRequested;

    // Whether a fake, or a simulator in this process, has given the term.
    bool IsSimulated { get; }

    // The threads that stop the work of this term. Null for a fake, which gets threads of its own.
    LossThreads? Threads => null;

    // Why the term is lost or its end is near, and what helps: a clause in lower case, without a full stop at its end.
    // Ask when the work is told to stop, because a late renewal removes the reason. Null if the source knows none.
    string? EndReason => null;

    // Applies every renewal that has arrived, and returns the time at which others may lead if this process hears
    // nothing more. Ends a term whose time is over. Null if the term does not expire.
    Moment? RenewOrExpire();

    // Called once, when no work of this term runs any more. Others may lead from then on. Does not throw, and leaves
    // nothing behind. staysCandidate: the work was stopped only because the end was near, so this process wants to
    // lead again.
    ValueTask EndAsync(bool staysCandidate);

    // The socket that keeps this process in the leader's group. While any process has the socket open, the other
    // candidates see this process in the group, even after this process has died. exec's guard holds a copy until the
    // command has ended, so that nobody else leads before then. Null if there is no such socket.
    SafeHandle? GroupSocket => null;
}
