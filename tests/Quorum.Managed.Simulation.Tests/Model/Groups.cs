using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

internal readonly record struct GroupMember(string Group, int Node, uint Process)
{
    public CpgMember With(CpgReason reason) => new(new NodeId((uint)Node), Process, reason);
}

// The members of all process groups, as one daemon knows them: protocol-docs/cpg.md.
internal sealed class Groups(Daemon daemon)
{
    private readonly List<GroupMember> _members = [];

    // The nodes that have left since the last synchronisation that was finished. They may be back.
    private NodeSet _left;

    public IReadOnlyList<GroupMember> All => _members;

    public IEnumerable<GroupMember> Local => _members.Where(member => member.Node == daemon.Node.Id);

    public CpgMember[] MembersOf(string group) =>
        [.. _members.Where(member => member.Group == group).Select(static member => member.With(CpgReason.None))];

    public void Join(GroupMember member) => daemon.Totem.Send(other => other.Groups.Add([member], CpgReason.Join));

    public void Leave(GroupMember member, CpgReason reason) =>
        daemon.Totem.Send(other => other.Groups.Remove([member], reason));

    public void NoteLeft(NodeSet nodes) => _left += nodes;

    // present: the processes of all nodes of the new ring.
    public void Synchronise(GroupMember[] present)
    {
        Remove([.. _members.Where(member => _left.Has(member.Node) || !present.Contains(member))], CpgReason.NodeDown);
        Add([.. present.Except(_members)], CpgReason.NodeUp);
        _left = default;
        daemon.Each<CpgSession>(static session => session.TellRing());
    }

    private void Add(GroupMember[] joined, CpgReason reason)
    {
        _members.AddRange(joined);
        daemon.Each<CpgSession>(session => session.TellChange([], joined, reason));
    }

    private void Remove(GroupMember[] left, CpgReason reason)
    {
        _members.RemoveAll(left.Contains);
        daemon.Each<CpgSession>(session => session.TellChange(left, [], reason));
    }
}
