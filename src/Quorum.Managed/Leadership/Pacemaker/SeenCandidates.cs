using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Remembers the processes that elect a leader without Pacemaker, because one that has gone from their group can still
// lead. It does no I/O. For one caller at a time.
internal sealed class SeenCandidates(TimeProvider time)
{
    // For each node, a candidate that it has had, and a time by which that one was last in the group.
    private readonly Dictionary<NodeId, (CpgMember Member, Moment Until)> _seen = [];
    private CpgMember[] _present = [];

    // A candidate may have been killed while it led, and then its term lasts a little longer.
    public bool HasOneJustGone =>
        _seen.Values.Any(one => time.Now() < one.Until + ElectionRule.MaxRemaining + ElectionRule.Margin);

    // Returns a candidate to wait for; null if there is none. One whose node has left the ring may be alive, and keep
    // its lease. Its own duration is not known here, so it gets the default.
    public CpgMember? Note(IReadOnlyList<CpgMember> members, NodeList ring)
    {
        Moment now = time.Now();
        foreach (CpgMember member in _present)
        {
            _seen[member.NodeId] = (member, now);
        }

        // A group can keep members of a node that has long gone.
        _present = [.. members.Where(member => ring.Contains(member.NodeId))];
        IEnumerable<CpgMember> cutOff = _seen.Values
            .Where(one => !ring.Contains(one.Member.NodeId))
            .Where(one => now < one.Until + LeaderElectionOptions.DefaultLeaseDuration)
            .Select(static one => one.Member);
        return _present.Concat(cutOff).Cast<CpgMember?>().FirstOrDefault();
    }
}
