using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Why an elected term has ended or none begins, and what helps, in the form of ILeaderTerm.EndReason.
internal static class ElectionReasons
{
    public const string Disconnected = "the connection to corosync has ended";

    public const string NotQuorate = "this node is not quorate. 'quorum status' says why";

    public const string LowToken = "an earlier leader had a higher fencing token. The next term gets a higher one";

    public const string ChooseSource =
        "Give all candidates the same Source, or two can lead. If the processes have elected their leader so far, or "
        + "are to do so, set Source to Election (quorum exec: --leader-source election). To follow a resource "
        + "ocf:quorum:leader instead, first stop all candidates that elect, on every node, and then set Source to "
        + "Pacemaker (quorum exec: --leader-source pacemaker)";

    public const string PacemakerAppeared = "Pacemaker has started. " + ChooseSource;

    public const string Joining = "this process has not joined the other candidates yet";

    public const string NoLease =
        "this node has no lease yet. It gets one when the membership is stable and earlier leases have expired";

    public const string EndedLeader = "a leader may have just ended, and its last writes get time to arrive";

    public const string Electing = "the candidates are electing a leader";

    private static string Option => OptionNames.LeaseDuration;

    public static string NotRenewed(LeaseDurations durations, NeededDuration? needed) =>
        "the lease was not renewed in time, because messages did not get through the cluster, or a CPU limit or a "
        + "MemoryHigh= held this process up. "
        + durations.Shorter switch
        {
            (var node, null) =>
                $"The {Option} did not apply, because a candidate on node {node} has not answered. Check that "
                + "process. If it has ended, corosync lists it until that node's corosync restarts. Plan that as "
                + "maintenance: see \"A candidate does not answer\" in docs/troubleshooting.md",
            (var node, { } other) =>
                $"A candidate on node {node} limited the lease to {TextOf(other)}. "
                + $"Give all candidates the same {Option}",
            null when needed is { } need && durations.Own >= need.Least =>
                $"One fault of another node needs a {Option} of {TextOf(need)}, and this process has "
                + $"{TextOf(durations.Own)}. Check whether this node was cut off, or packets are being lost",
            null => $"Messages stall when any node dies, is cut off or loses packets. A longer {Option} keeps the "
                + "leader working when other nodes fail"
                + (needed is { } need ? $". {Advice(need)}" : ""),
        };

    public static string OutsideLeader(TimeSpan duration) =>
        $"a leader on a missing node may still have its lease of {TextOf(duration)}. The wait ends after that time, or "
        + "when the missing nodes are back";

    public static string PossibleLeader(NodeId node) =>
        $"a candidate on node {node} is about to lead, or has not yet said that it does not";

    public static string SilentLeader(NodeId node, TimeSpan duration) =>
        $"a candidate on node {node} does not answer, and may still have its lease of {TextOf(duration)}. The wait "
        + "ends after that time, or with that process";

    // The warnings are whole sentences.
    public static string TooShort(string election, TimeSpan own, NeededDuration needed) =>
        $"The {Option} of '{election}' is {TextOf(own)}, which may be too short to keep the leader working when "
        + $"another node dies. {Advice(needed)}.";

    public static string Disagreement(string election, NodeId node, TimeSpan other, TimeSpan own) =>
        $"The candidates for '{election}' disagree about {Option}: one on node {node} has {TextOf(other)}, and this "
        + $"process has {TextOf(own)}. Until all have the same, the leader uses the shortest, and candidates wait for "
        + "the longest.";

    private static string Advice(NeededDuration needed) =>
        $"This cluster needs {TextOf(needed)}. Set or change it only while all nodes are members";

    private static string TextOf(NeededDuration needed) =>
        TextOf(needed.Advised) + (needed.HasDevice ? " plus the time that the quorum device takes to vote" : "");

    private static string TextOf(TimeSpan duration) => Durations.Format(duration);
}
