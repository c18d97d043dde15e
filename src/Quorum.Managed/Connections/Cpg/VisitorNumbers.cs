using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Chooses the process number of a visitor, which joins a group only for one question, as quorum leaders does. Any
// number of such processes can start while corosync forms a ring, and none of them sees the joins of the others.
//
// But corosync refuses a number that another connection of the node has asked for, even while that join waits. So all
// visitors of a node ask for the same free numbers, and the others wait until these are listed as members.
// protocol-docs/cpg.md, "Many joins at once".
internal static class VisitorNumbers
{
    // Above every process id and every random number, so that visitors can be told from other members.
    public const uint First = 0xFFFF0000;

    // How many visitors of a node can have a join under way. The second number helps if a suspended process has left
    // the group, but still has its connection and so its number.
    private const int Choices = 2;

    // From this size on, a node has one visitor at a time, so that those who come to stay still find room.
    private const int CrowdedFrom = CpgConnection.MaxMembers * 3 / 4;

    // Null if the visitor has to wait until another one has left.
    public static uint? Choose(IReadOnlyList<CpgMember> members, NodeId node, int attempt)
    {
        uint[] taken =
        [
            .. members.Where(member => member.NodeId == node && member.ProcessId >= First)
                .Select(static member => member.ProcessId),
        ];
        return members.Count >= CrowdedFrom && taken.Length > 0
            ? null
            : Enumerable.Range(0, taken.Length + Choices).Select(static index => First + (uint)index).Except(taken)
                .ElementAt(attempt % Choices);
    }
}
