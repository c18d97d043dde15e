using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Keeps a candidate from claiming the lead beside a leader that Pacemaker chooses. It runs on the renewal thread
// (docs/design.md, "Threads").
// pacemaker: null if Pacemaker's presence alone is no obstacle. readRing: the members of the present ring.
internal sealed class ClaimObstacle(
    string name, CpgConnection group, PacemakerPresence? pacemaker, Func<NodeList> readRing)
{
    // Why this process may not claim the lead now; null if it may.
    //
    // A node that starts is alone at first, and sees no Pacemaker although the others run it. Pacemaker's leader is in
    // no group while its corosync is gone, and may still work. So Pacemaker itself is looked for before each claim.
    //
    // Some processes may still have Pacemaker as their source. The one that Pacemaker has chosen joins its own group
    // first, and then checks whether the candidates' group has members. This process does the reverse, so at least one
    // of the two sees the other. Only members on nodes of the ring count, because a group can keep members of a node
    // that has long gone. An answer that comes too late only delays the claim.
    public async Task<QuorumException?> FindAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<CpgMember> leaders;
        try
        {
            if (pacemaker is not null
                && await pacemaker.HasAppearedAsync(group, cancellationToken).ConfigureAwait(false))
            {
                return ElectionLease.Refuse(ElectionReasons.PacemakerAppeared);
            }

            leaders = await group
                .GetFewMembersAsync(ElectionGroups.NamedByPacemaker(name), cancellationToken).ConfigureAwait(false);
        }
        catch (QuorumException e) when (e is not QuorumConnectionClosedException)
        {
            return e;
        }

        NodeList ring = readRing();
        if (leaders.FirstOrDefault(member => ring.Contains(member.NodeId)) is not { ProcessId: not 0 } leader)
        {
            return null;
        }

        pacemaker?.NoteLeader();
        return ElectionLease.Refuse(
            $"Pacemaker has chosen the leader of '{name}', on node {leader.NodeId}, and this process would elect one. "
            + "Give all processes the same LeaderElectionOptions.Source (--leader-source)");
    }
}
