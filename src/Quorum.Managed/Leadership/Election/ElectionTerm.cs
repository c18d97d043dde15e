using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Quorum.Managed;

// A term that was won in an election.
[SuppressMessage("Design", "CA1001", Justification = "Users keep the token. A source without a timer owns nothing.")]
internal sealed class ElectionTerm(ElectionMember member, ulong token, DateTimeOffset since, Moment end) : ILeaderTerm
{
    private readonly CancellationTokenSource _lost = new();
    private string? _whyLost;

    public LeaderSource Source => LeaderSource.Election;

    public ulong Token => token;

    public DateTimeOffset Since => since;

    public TimeSpan? MinRemaining => member.MinRemaining;

    public CancellationToken Lost => _lost.Token;

    public bool IsLost => Volatile.Read(ref _whyLost) is not null;

    public string? EndReason => Volatile.Read(ref _whyLost) ?? member.WhyEnding();

    public bool IsSimulated => member.IsSimulated;

    public LossThreads Threads => ThisProcess.LossThreads;

    public SafeHandle? GroupSocket => member.GroupSocket;

    // The end that RenewOrExpire last returned while the term ran, or an earlier one if the term was shortened since.
    public Moment LastEnd { get; set; } = end;

    public Moment? RenewOrExpire() => member.RenewOrExpire(this);

    public void Lose(string reason)
    {
        if (Interlocked.CompareExchange(ref _whyLost, reason, null) is null)
        {
            Threads.RunOwn(() => TokenCanceller.Cancel(_lost, null));
        }
    }

    // Ends the candidacy. A process that still leads leaves the group, so that another process leads at once. If the
    // term had run out, or a new lease came too late for the work of a steady term (EndCandidacy), this process stays a
    // member, and goes first when it can lead again.
    public ValueTask EndAsync(bool staysCandidate) =>
        member.EndCandidacy(this, staysCandidate) ? ValueTask.CompletedTask : member.LeaveAsync();
}

// Why a grace was refused, for callers that add to their user's grace and so have a message of their own. It is the
// inner exception, because programs and their tests expect exactly an InvalidOperationException.
internal sealed class ShortTermException(TimeSpan minRemaining)
    : Exception($"A term may have only {Durations.FormatExact(minRemaining)} left when it is renewed.")
{
    public TimeSpan MinRemaining => minRemaining;
}
