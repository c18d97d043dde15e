using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The nodes of the ring, as a connection was told them. corosync can go on to list a process whose node died while it
// joined, and never reports its end. A program that waits for an answer of such a ghost waits forever. Its node is not
// in the ring. protocol-docs/cpg.md, "CONFCHG".
//
// Thread-safe.
internal sealed class CpgRing
{
    private readonly List<NodeId> _nodes = [];
    private bool _isKnown;

    public void Set(ReadOnlySpan<NodeId> nodes)
    {
        lock (_nodes)
        {
            _nodes.Clear();
            _nodes.AddRange(nodes);
            _isKnown = true;
        }
    }

    public CpgChangedEvent WithoutGhosts(CpgChangedEvent change)
    {
        lock (_nodes)
        {
            if (!_isKnown)
            {
                return change;
            }

            // corosync reports the processes of a joining node before it reports the new ring.
            foreach (CpgMember member in change.Joined)
            {
                if (!_nodes.Contains(member.NodeId))
                {
                    _nodes.Add(member.NodeId);
                }
            }

            int ghosts = 0;
            foreach (CpgMember member in change.Members)
            {
                ghosts += _nodes.Contains(member.NodeId) ? 0 : 1;
            }

            if (ghosts == 0)
            {
                return change;
            }

            CpgMember[] living = Array.FindAll(change.Members.ToArray(), member => _nodes.Contains(member.NodeId));
            return new CpgChangedEvent(change.Group, living, change.Left, change.Joined);
        }
    }
}
