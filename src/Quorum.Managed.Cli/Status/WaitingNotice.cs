using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Says why something is still awaited: one line after a second of waiting, and one more when the reason changes. A
// wait that is over within a second says nothing. Looks once a second, so that a daemon that comes and goes fills no
// log. Whoever waits asks it to look, so no line can come after the wait.
internal sealed class WaitingNotice(string awaited, Action<string> report)
{
    private long _next = Environment.TickCount64 + Interval;
    private WaitingReason? _reported;

    // In milliseconds.
    public static int Interval => 1000;

    public bool HasReported => _reported is not null;

    // read gives null if nothing is awaited any more.
    public void ReportIfDue(Func<WaitingReason?> read)
    {
        if (Environment.TickCount64 < _next)
        {
            return;
        }

        _next = Environment.TickCount64 + Interval;
        if (read() is { } reason
            && !reason.Codes.Equals(_reported?.Codes)
            && !string.Equals(reason.Text, _reported?.Text, StringComparison.Ordinal))
        {
            _reported = reason;
            report($"still waiting for {awaited}: {reason.Text}");
        }
    }
}

// Reasons are compared by Codes, because the text can change all the time, and some reasons share a text.
internal sealed record WaitingReason(object Codes, string Text)
{
    // The members count too, because each node that joins brings quorum nearer. Null if the node is quorate.
    public static WaitingReason? Of(QuorumSnapshot snapshot, bool isLeased = false) =>
        TextOf(snapshot, isLeased) is { } text
            ? new((StateReason.Of(snapshot), snapshot.State == QuorumState.Unknown ? default : snapshot.Members), text)
            : null;

    // An election's own reasons differ only in their texts. Those of a failed connection have codes.
    public static WaitingReason Of(Exception? error, LeaderInfo? leader, string text)
    {
        bool hasCodes = error is QuorumConnectException or QuorumException { Error: not CorosyncError.NotSupported };
        return new((FailureCodes.Of(error), hasCodes ? null : Failures.WithoutDetails(text), leader?.NodeId), text);
    }

    private static string? TextOf(QuorumSnapshot snapshot, bool isLeased) => snapshot.State switch
    {
        QuorumState.Quorate => null,
        QuorumState.Inquorate => $"this node is not quorate (ring {snapshot.RingName}, members {snapshot.Members})",
        _ => QuorumStateNames.Explain(snapshot.UnknownReason, isLeased)
            + (snapshot.Error is { } error ? ". " + error.Message : ""),
    };
}
