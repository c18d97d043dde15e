using System.Text;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// The part that a process plays in an election. The names are sent to other processes.
internal enum ElectionRole
{
    // It does not want to lead.
    Observer,

    Candidate,

    // It has not ended its last term yet.
    Stopping,

    // The work of its last term has outlived its grace.
    Stuck,

    // No process sends this role, because a leader answers with its notice.
    Leader,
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

    // Sent in place of the role Candidate. A reader that does not know this word keeps waiting for the next answer.
    private const string BusyRole = "Busy";

    public static ReadOnlySpan<byte> Question => "ask=role\n\n"u8;

    public static Standing Busy { get; } =
        new(ElectionRole.Candidate, "its thread pool has no free thread, so it cannot begin to lead") { IsBusy = true };

    // A candidate that waits for its thread pool, as its claim to lead would. It answers again when the pool has run.
    public bool IsBusy { get; private init; }

    // Its Source is not Pacemaker, so it never leads by Pacemaker's choice.
    public bool IgnoresPacemaker { get; init; }

    // The operating system's id, because the sender's number in the group can be random.
    public uint? ProcessId { get; init; }

    // The process is in a PID namespace from which it cannot see corosync. Outside, its id is that of another process.
    public bool IsInContainer { get; init; }

    // Takes no lock and changes nothing, so that a question cannot hold up a renewal. last: the process's last term.
    public static Standing Of(SharedTerm? last, bool isCandidate, ElectionStatus status) =>
        last is { Ended.IsCompleted: false }
            ? new(last.WorkOverdue.IsCompleted ? ElectionRole.Stuck : ElectionRole.Stopping)
            : isCandidate ? new(ElectionRole.Candidate, status.Failure?.Message ?? status.Wait)
            : new(ElectionRole.Observer);

    // Null for any other message, and for a role that only a later version knows.
    public static Standing? TryRead(ReadOnlySpan<byte> message)
    {
        Dictionary<string, string> fields = Notice.FieldsOf(message, out string? reason);
        Standing? standing = (fields.GetValueOrDefault("role"), reason) switch
        {
            (null, _) or (_, null) => null,
            (BusyRole, _) => Busy,

            // Enum.TryParse would also take a number.
            var (role, text) when Enum.GetNames<ElectionRole>().Contains(role, StringComparer.Ordinal) =>
                new(Enum.Parse<ElectionRole>(role), text.Length == 0 ? null : Shortened(text)),
            _ => null,
        };
        return standing is null ? null : standing with
        {
            ProcessId = uint.TryParse(fields.GetValueOrDefault("pid"), Invariant.Numbers, out uint id) ? id : null,
            IsInContainer = fields.GetValueOrDefault("container") is "yes",
            IgnoresPacemaker = fields.GetValueOrDefault("pacemaker") is "no",
        };
    }

    // Adds who this process is. board: its connection.
    public Standing From(CpgConnection board, LeaderSource source) => this with
    {
        ProcessId = (uint)Environment.ProcessId,
        IsInContainer = board.Ipc.Peer.ProcessId == 0,
        IgnoresPacemaker = Role == ElectionRole.Candidate && source != LeaderSource.Pacemaker,
    };

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(
        Notice.Line("role", IsBusy ? BusyRole : $"{Role}")
        + Notice.Line("pid", ProcessId)
        + Notice.Line("container", IsInContainer ? "yes" : null)
        + Notice.Line("pacemaker", IgnoresPacemaker ? "no" : null)
        + "\n" + Shortened(Reason ?? ""));

    private static string Shortened(string reason) =>
        reason.Length <= LongestReason ? reason : reason[..(LongestReason - 3)] + "...";
}
