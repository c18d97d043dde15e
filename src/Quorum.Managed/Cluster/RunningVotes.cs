using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What votequorum shows in cmap of the configuration that it runs with. A refused reload leaves these keys alone, so
// they show whether it has deleted others: protocol-docs/cmap.md, "A refused reload". Expected: the sum of the
// configured votes, unless expected_votes or an operator has replaced it.
// After a refused reload, this decides whether a lease may rest on the ConfiguredVotes that are left.
internal sealed record RunningVotes(ulong? Expected, bool IsTwoNode, TieBreakerKind TieBreaker, bool HasDevice)
{
    // Whether votequorum may call a minority quorate by mistake: ConfiguredVotes.IsQuorateByMistake.
    public bool MayBeMistaken => Expected > (IsTwoNode ? 2 : ConfiguredVotes.MostExpected);

    public static async ValueTask<RunningVotes> ReadAsync(ConfigurationKeys keys) => new(
        await keys.RunningExpectedAsync().ConfigureAwait(false),
        await keys.IsRunningTwoNodeAsync().ConfigureAwait(false),
        await keys.RunningTieBreakerAsync().ConfigureAwait(false),
        await keys.NumberAsync("runtime.votequorum.qdevice_can_operate").ConfigureAwait(false) is not null);

    // Whether these votes have everything that votequorum uses. It turns off some options that contradict each other,
    // so they may have more. Without votequorum there is nothing to compare.
    public bool Match(ConfiguredVotes votes) =>
        (Expected is null || Expected == votes.CountedSum)
        && (!IsTwoNode || votes.IsTwoNode)
        && (!HasDevice || votes.HasDevice)
        && (TieBreaker == TieBreakerKind.None || TieBreaker == votes.TieBreakerKind);

    // Whether the running cluster has grown beyond these votes.
    public bool Exceed(ConfiguredVotes votes) =>
        Expected > Math.Max(votes.CountedSum, (votes.Expected + votes.DeviceVotes) ?? 0);
}

// The nodes that the running daemon knows. The expected votes alone do not show that one is missing from the node list,
// because it may have no vote, or an operator may have lowered them.
internal sealed record RunningNodes(IReadOnlySet<NodeId> Ids, bool AreOfKnet)
{
    // The limit keeps a service that never ends its list from being read forever.
    private const int MostKeys = 65_536;

    // knet knows exactly the configured nodes. Where it cannot be asked, each node counts that has ever been a member,
    // even if an accepted reload has removed it since.
    public static async ValueTask<RunningNodes> ReadAsync(CmapConnection cmap, CancellationToken cancellationToken)
    {
        HashSet<NodeId> nodes = [];
        if (await cmap.CanListStatisticsAsync(cancellationToken).ConfigureAwait(false))
        {
            await cmap.SwitchToAsync(CmapMap.Statistics, CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
            await AddAsync("stats.knet.node").ConfigureAwait(false);
            await cmap.SwitchToAsync(CmapMap.Configuration, CallMode.Awaiting(cancellationToken)).ConfigureAwait(false);
        }

        bool areOfKnet = nodes.Count > 0;
        if (!areOfKnet)
        {
            await AddAsync("runtime.members.").ConfigureAwait(false);
        }

        return new RunningNodes(nodes, areOfKnet);

        // The keys are PREFIX, the node's id, a dot and more. A refused reload deletes none of them.
        async Task AddAsync(string prefix)
        {
            int keys = 0;
            await foreach (CmapKey key in
                cmap.ListOnlyKeysAsync(prefix, Count, cancellationToken).ConfigureAwait(false))
            {
                string number = key.Name[Math.Min(prefix.Length, key.Name.Length)..].Split('.')[0];
                if (uint.TryParse(number, NumberStyles.None, Invariant.Numbers, out uint id))
                {
                    _ = nodes.Add(new NodeId(id));
                }
            }

            bool Count(string key) => ++keys > MostKeys
                ? throw QuorumErrors.TooManyKeys(prefix, MostKeys)
                : true;
        }
    }

    // Whether the node list has all of them.
    public bool AreAmong(ConfiguredVotes votes) => Ids.All(votes.Nodes.ContainsKey);
}
