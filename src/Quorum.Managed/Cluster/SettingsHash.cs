using System.Numerics;
using System.Text;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// One number for everything that a lease needs to be equal on all nodes, so that people and Prometheus can compare the
// nodes. Nothing is decided by it.
//
// Upgrades are rolling, so every release must give the same number for the same settings. docs/lease.md has the format.
internal static class SettingsHash
{
    // Null if one of them is not known.
    public static uint? Of(TimeSpan? token, TimeSpan? consensus, ConfiguredVotes? votes)
    {
        if (token is null || consensus is null || votes is null)
        {
            return null;
        }

        IEnumerable<string> nodes = votes.Nodes.OrderBy(static node => node.Key.Value)
            .Select(static node => string.Create(Invariant.Numbers, $"{node.Key.Value}:{node.Value}"));
        string text = string.Create(
            Invariant.Numbers,
            $"token={token.Value.TotalMilliseconds} consensus={consensus.Value.TotalMilliseconds} "
            + $"nodes={string.Join(',', nodes)} device={(votes.HasDevice ? votes.DeviceVotes : (ulong?)null)} "
            + $"tie_breaker={votes.TieBreaker?.Value}");

        // The cryptographic hashes of .NET need OpenSSL, which the static binary lacks.
        return ~Encoding.ASCII.GetBytes(text).Aggregate(uint.MaxValue, BitOperations.Crc32C);
    }
}
