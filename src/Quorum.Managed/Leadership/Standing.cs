using System.Text;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The part that a process plays in an election while it does not lead. The names are sent to other processes.
internal enum ElectionRole
{
    // It does not want to lead.
    Observer,

    Candidate,

    // It has not ended its last term yet.
    Stopping,

    // The work of its last term has outlived its grace.
    Stuck,
}

// What a process that does not lead says of itself when "quorum leaders" asks on the board. The command cannot ask in
// the candidates' group: a member there counts as a possible leader, and shortens the leader's lease.
//
// The question and the answer have the form of a Notice without a token. So a process that knows neither takes them for
// messages that name no leader. Reason: why a candidate waits, in the words of its own log; null if it has none.
internal sealed record Standing(ElectionRole Role, string? Reason = null)
{
    // The answer must fit into the smallest ring buffer.
    private const int LongestReason = 1000;

    private const string RoleField = "role=";

    public static ReadOnlySpan<byte> Question => "ask=role\n\n"u8;

    // Takes no lock and changes nothing, so that a question cannot hold up a renewal. last: the process's last term.
    public static Standing Of(SharedTerm? last, bool isCandidate, ElectionStatus status) =>
        last is { Ended.IsCompleted: false }
            ? new(last.WorkOverdue.IsCompleted ? ElectionRole.Stuck : ElectionRole.Stopping)
            : isCandidate ? new(ElectionRole.Candidate, status.Failure?.Message ?? status.Wait)
            : new(ElectionRole.Observer);

    // Null for any other message, and for a role that only a later version knows.
    public static Standing? TryRead(ReadOnlySpan<byte> message)
    {
        if (Encoding.UTF8.GetString(message).Split("\n\n", 2) is not [var fields, var reason])
        {
            return null;
        }

        return Enum.GetValues<ElectionRole>()
            .Where(role => fields.Split('\n').Contains(RoleField + role, StringComparer.Ordinal))
            .Select(role => new Standing(role, reason.Length == 0 ? null : Shortened(reason)))
            .FirstOrDefault();
    }

    public byte[] ToBytes() => Encoding.UTF8.GetBytes($"{RoleField}{Role}\n\n{Shortened(Reason ?? "")}");

    private static string Shortened(string reason) =>
        reason.Length <= LongestReason ? reason : reason[..(LongestReason - 3)] + "...";
}

// A process of an election that nobody leads. Answer: null if it has not answered. Elects: it is in the candidates'
// group. HasPacemakersTerm: it is in the group of those that lead by Pacemaker's choice.
internal sealed record ElectionProcess(CpgMember Member, Standing? Answer, bool Elects, bool HasPacemakersTerm)
{
    // Null if it is not known. A process that Pacemaker may choose is in no group but the board, like an observer.
    public ElectionRole? Role => Answer?.Role
        ?? (HasPacemakersTerm ? ElectionRole.Stopping : Elects ? ElectionRole.Candidate : null);
}
