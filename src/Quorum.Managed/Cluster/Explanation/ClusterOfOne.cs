using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Debian's package starts corosync with a file that lists one node. If the cluster's file is then copied without a
// restart, that node stays quorate alone. That is no quorum (ConfiguredVotes.IsOfPackage). Any other single node is a
// valid cluster, so quorum status only names it.
internal static class ClusterOfOne
{
    // The remedy must not name a cluster's file: the last node of a lost cluster would lose quorum with the old one.
    public const string Warning =
        "corosync runs as a cluster of one node, which shares neither quorum nor a leader with other machines; if this "
        + "node's corosync.conf lists more nodes, restart corosync here.";

    // The length of the list alone does not show it. corosync accepts a list that lacks members or the node itself, and
    // an option can stand for votes that the list lacks.
    public static bool Is(ConfiguredVotes? votes, NodeList quorateMembers) =>
        quorateMembers.Count == 1
        && votes is { HasDevice: false, IsTwoNode: false, IsUnconfirmed: false }
        && votes.AreAll(quorateMembers)
        && votes.MostVotes == (ulong)votes.VotesOfNodes;
}
