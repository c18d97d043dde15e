namespace Quorum.Managed;

// The names of an election's groups at corosync. Programs of other versions use them too, so they stay as they are.
internal static class ElectionGroups
{
    // Also the prefix of the key that the resource agent writes into cmap.
    public const string NamedByPacemakerPrefix = "quorum_managed.leader.";

    private const string CandidatesPrefix = "quorum_managed.election.";
    private const string BoardPrefix = "quorum_managed.leaders.";

    private static readonly string[] Prefixes = [BoardPrefix, NamedByPacemakerPrefix, CandidatesPrefix];

    // All candidates of an election without Pacemaker.
    public static string Candidates(string election) => CandidatesPrefix + election;

    // The process that leads because Pacemaker has chosen its node. The resource agent waits until the group is empty.
    public static string NamedByPacemaker(string election) => NamedByPacemakerPrefix + election;

    // All processes that observe who leads.
    public static string Board(string election) => BoardPrefix + election;

    // The election that a group or a key belongs to; null if it belongs to none.
    public static string? ElectionOf(string group) =>
        Array.Find(Prefixes, prefix => group.StartsWith(prefix, StringComparison.Ordinal)) is { } prefix
            && LeaderElection.IsName(group[prefix.Length..])
            ? group[prefix.Length..]
            : null;
}
