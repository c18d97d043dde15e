using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The config_version of this node's corosync.conf, and the one that each node has announced last. A node whose file has
// none announces 0. Measured: protocol-docs/cmap.md, "The members' config_version".
internal sealed record ConfigVersions(ulong Own, IReadOnlyDictionary<NodeId, ulong> Announced)
{
    // Null if the announced versions may be stale. A reload that deletes the line announces nothing. If a daemon has
    // not announced its own new version, the others are not current either.
    public static async ValueTask<ConfigVersions?> ReadAsync(
        ConfigurationKeys keys, NodeId? local, IEnumerable<NodeId> nodes)
    {
        if (local is null || await keys.NumberAsync("totem.config_version").ConfigureAwait(false) is not { } own)
        {
            return null;
        }

        Dictionary<NodeId, ulong> announced = [];
        foreach (NodeId node in nodes)
        {
            if (await keys.NumberAsync($"runtime.members.{node}.config_version").ConfigureAwait(false) is { } version)
            {
                announced[node] = version;
            }
        }

        return announced.GetValueOrDefault(local.Value) == own ? new(own, announced) : null;
    }
}
