using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>A process group in the cluster, with its name and its members.</summary>
/// <param name="Name">
/// The name of the group. Bytes that are not valid UTF-8 appear as U+FFFD. The names of Pacemaker's groups end with a
/// NUL character, as in <c>"crmd\0"</c>.
/// </param>
/// <param name="Members">The processes in the group, on all nodes of the cluster's current membership.</param>
public sealed record CpgGroup(string Name, IReadOnlyList<CpgMember> Members)
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"CpgGroup {{ Name = {Name}, Members = {ListText.Of(Members)} }}";
}
