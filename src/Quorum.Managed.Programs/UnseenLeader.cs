using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// "Nobody leads" invites a start by hand. Quorum alone does not justify that answer, because an operator or an option
// of votequorum can make a minority quorate while the leader works on the other side.
internal static class UnseenLeader
{
    // Whether a leader can work on a node that is absent from this quorate view. pacemaker: null without its answer.
    public static bool IsPossible(ClusterView view, PacemakerView? pacemaker)
    {
        QuorumExplanation explanation = view.Explain();
        if (explanation.VotesToSpare is null || view.Part(ClusterPartKind.Configuration).IsMissing)
        {
            // A corosync without a quorum provider counts no votes, and has no leader anywhere.
            return view.QuorumType != QuorumType.Free;
        }

        if (explanation.IsExclusive == true)
        {
            return false;
        }

        NodeList absent = [.. explanation.Absent];
        bool canElect = view.ConfiguredVotes is { IsTwoNode: false, VotingNodes: not 2 } votes
            && votes.IsExclusive(absent);

        // With fencing, Pacemaker calls a node offline and clean only when it runs no resource.
        bool areOff = pacemaker is { HasFencing: true, IsStarting: false }
            && absent.All(node => pacemaker.Find(node) is { IsOnline: false, IsUnclean: false });
        return explanation.CanBeSplit && (canElect || !areOff);
    }
}
