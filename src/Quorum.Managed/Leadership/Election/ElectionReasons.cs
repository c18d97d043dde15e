using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Why an elected term has ended or none begins, and what helps, in the form of ILeaderTerm.EndReason.
internal static class ElectionReasons
{
    public const string Disconnected = "the connection to corosync has ended";

    public const string NotQuorate = "this node is not quorate. 'quorum status' says why";

    public const string LowToken = "an earlier leader had a higher fencing token. The next term gets a higher one";

    public const string PacemakerAppeared =
        "Pacemaker has started, and chooses the leader from now on. To keep electing beside it, set the leader source "
        + "to election";

    public const string Stalled =
        "this process could not renew its lease, because it was suspended, had no processor, or its thread pool was "
        + "starved";

    private static string Option => OptionNames.LeaseDuration;

    public static string NotRenewed(LeaseDurations durations) =>
        "the lease was not renewed in time, because messages did not get through the cluster. "
        + durations.Shorter switch
        {
            (var node, null) =>
                $"The {Option} did not apply, because a candidate on node {node} has not answered. Check that process",
            (var node, { } other) =>
                $"A candidate on node {node} limited the lease to {TextOf(other)}. "
                + $"Give all candidates the same {Option}",
            null => $"That happens when any node dies, is cut off or loses packets. A longer {Option} keeps a leader "
                + "working through the trouble of other nodes",
        };

    public static string OutsideLeader(TimeSpan duration) =>
        $"a leader on a missing node may still have its lease of {TextOf(duration)}. The wait ends after that time, or "
        + "when all nodes are members";

    public static string SilentLeader(NodeId node, TimeSpan duration) =>
        $"a candidate on node {node} does not answer, and may still have its lease of {TextOf(duration)}. The wait "
        + "ends after that time, or with that process";

    // The warnings are whole sentences, for Candidacy.Warn.
    public static string BelowDefault(string election, TimeSpan own, TimeSpan byDefault) =>
        $"The {Option} of '{election}' is {TextOf(own)}, but a lease lasts at least {TextOf(byDefault)} at the "
        + "timeouts of this cluster. Raise the value, or remove it.";

    public static string Disagreement(string election, NodeId node, TimeSpan other, TimeSpan own) =>
        $"The candidates for '{election}' disagree about {Option}: one on node {node} has {TextOf(other)}, and this "
        + $"process has {TextOf(own)}. Until all have the same, the leader uses the shortest, and candidates wait for "
        + "the longest.";

    private static string TextOf(TimeSpan duration) =>
        duration == TimeSpan.Zero ? "the default" : Durations.Format(duration);
}
