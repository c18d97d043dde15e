using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The keys of the configuration map that clients read, as a daemon with knet has them. protocol-docs/cmap.md, "Keys
// that clients read".
internal static class ConfigurationMap
{
    public static IEnumerable<(string Key, CmapValue Value)> Of(
        NodeState node, SimulatedCluster cluster, QuorumSimulatorOptions options)
    {
        TotemTimes times = TotemTimes.Of(options, cluster);
        (string Key, CmapValue? Value)[] keys =
        [
            ("config.reload_in_progress", Flag(false)),
            ("config.totemconfig_reload_in_progress", Flag(false)),
            ("system.qb_ipc_type",
                CmapValue.Of(options.Transport == IpcConnectionType.Socket ? "socket" : "shm")),
            ("totem.cluster_name", CmapValue.Of(cluster.ClusterName)),
            ("totem.crypto_cipher", CmapValue.Of("aes256")),
            ("totem.crypto_hash", CmapValue.Of("sha256")),
            ("totem.transport", CmapValue.Of("knet")),
            ("totem.version", CmapValue.Of(2u)),
            ("runtime.config.totem.token", CmapValue.Of(times.Token)),
            ("runtime.config.totem.cancel_token_hold_on_retransmit", CmapValue.Of(0u)),
            ("runtime.config.totem.consensus", CmapValue.Of(times.Consensus)),
            ("runtime.config.totem.hold", CmapValue.Of(times.Hold)),
            ("runtime.config.totem.token_retransmit", CmapValue.Of(times.TokenRetransmit)),
            // The real daemon uses the same numbers.
            ("runtime.services.cmap.service_id", Short(0)),
            ("runtime.services.cfg.service_id", Short(1)),
            ("runtime.services.quorum.service_id", Short(3)),
            ("runtime.services.votequorum.service_id", Short(5)),
            ("nodelist.local_node_pos", CmapValue.Of((uint)cluster.Nodes.Count(id => id < node.Id))),
            .. cluster.Nodes.SelectMany((id, i) => KeysOfNode($"nodelist.node.{i}.", cluster.Find(id.Value))),
            .. node.Known.SelectMany(id => KeysOfMember($"runtime.members.{id}.", cluster.Find(id.Value), node)),
            .. cluster.QuorumType == QuorumType.Set ? KeysOfVotes(node, cluster.Rule) : [],
        ];
        return keys.Where(static pair => pair.Value is not null).Select(static pair => (pair.Key, pair.Value!.Value));
    }

    public static CmapValue ValueOf(this IEnumerable<(string Key, CmapValue Value)> keys, string key) =>
        keys.FirstOrDefault(pair => string.Equals(pair.Key, key, StringComparison.Ordinal)).Value;

    public static CmapValue Flag(bool value) => CmapValue.FromBytes(CmapValueType.U8, [value ? (byte)1 : (byte)0]);

    private static CmapValue Short(ushort value) =>
        CmapValue.FromBytes(CmapValueType.U16, BitConverter.GetBytes(value));

    private static IEnumerable<(string Key, CmapValue? Value)> KeysOfNode(string prefix, NodeState node) =>
    [
        (prefix + "nodeid", CmapValue.Of(node.Id.Value)),
        (prefix + "name", CmapValue.Of(node.Name)),
        (prefix + "quorum_votes", node.Votes == 1 ? null : CmapValue.Of((uint)node.Votes)),
        .. node.Addresses.Select(
            (address, link) => ($"{prefix}ring{link}_addr", (CmapValue?)CmapValue.Of(address.ToString()))),
    ];

    private static IEnumerable<(string Key, CmapValue? Value)> KeysOfMember(
        string prefix, NodeState member, NodeState node) =>
    [
        (prefix + "config_version", CmapValue.Of(0UL)),
        (prefix + "ip", CmapValue.Of(string.Concat(
            member.Addresses.Select(static (address, link) => $"r({link}) ip({address}) ")))),
        (prefix + "join_count", CmapValue.Of(1u)),
        (prefix + "status", CmapValue.Of(node.Members.Contains(member.Id) ? "joined" : "left")),
    ];

    private static IEnumerable<(string Key, CmapValue? Value)> KeysOfVotes(NodeState node, QuorumRule rule)
    {
        SimulatedQuorum options = rule.Options;
        return
        [
            ("quorum.provider", CmapValue.Of("corosync_votequorum")),
            ("quorum.two_node", Option(options.TwoNode)),
            ("quorum.wait_for_all", options.WaitForAll is { } wait ? Flag(wait) : null),
            ("quorum.auto_tie_breaker", Option(options.AutoTieBreaker)),
            ("quorum.auto_tie_breaker_node", options.AutoTieBreakerNode is { } breaker ? CmapValue.Of(breaker) : null),
            ("quorum.last_man_standing", Option(options.LastManStanding)),
            ("quorum.last_man_standing_window", options.LastManStanding
                ? CmapValue.Of((uint)options.LastManStandingWindow.TotalMilliseconds)
                : null),
            ("quorum.allow_downscale", Option(options.AllowDownscale)),
            ("quorum.expected_votes", options.ExpectedVotes is { } expected ? CmapValue.Of((uint)expected) : null),
            ("quorum.expected_votes_tracking", Option(options.ExpectedVotesTracking)),
            ("quorum.device.model", options.Device != SimulatedQuorumDevice.None ? CmapValue.Of("net") : null),
            // With lms the votes must be the default, so the key is missing.
            ("quorum.device.votes", options.Device == SimulatedQuorumDevice.FiftyFiftySplit ? CmapValue.Of(1u) : null),
            ("quorum.device.net.algorithm", options.Device switch
            {
                SimulatedQuorumDevice.FiftyFiftySplit => CmapValue.Of("ffsplit"),
                SimulatedQuorumDevice.LastManStanding => CmapValue.Of("lms"),
                _ => null,
            }),
            ("runtime.votequorum.this_node_id", CmapValue.Of(node.Id.Value)),
            ("runtime.votequorum.two_node", Flag(rule.TwoNode)),
            ("runtime.votequorum.ev_tracking_barrier",
                rule.TracksVotes ? CmapValue.Of((uint)rule.TrackedVotes) : null),
            ("runtime.votequorum.wait_for_all_status", rule.WaitForAll ? Flag(!node.Quorate) : null),
            // The lowest and highest node of the last quorate partition.
            ("runtime.votequorum.lowest_node_id",
                node.LastQuorate.Length > 0 ? CmapValue.Of(node.LastQuorate.Min().Value) : null),
            ("runtime.votequorum.highest_node_id",
                node.LastQuorate.Length > 0 ? CmapValue.Of(node.LastQuorate.Max().Value) : null),
        ];
    }

    private static CmapValue? Option(bool isOn) => isOn ? Flag(true) : null;
}

// The totem times of a daemon, as corosync 3 computes them from the token's timeout. Measured at 500, 3650 and 4950 ms.
internal sealed record TotemTimes(uint Token, uint Consensus, uint Hold, uint TokenRetransmit)
{
    public static TotemTimes Of(QuorumSimulatorOptions options, SimulatedCluster cluster)
    {
        uint token = options.TokenTimeout is { } timeout
            ? (uint)timeout.TotalMilliseconds
            : 3000 + (650 * (uint)Math.Max(0, cluster.Nodes.Count - 2));
        uint retransmit = (uint)(token / 4.2);
        return new TotemTimes(token, token * 6 / 5, (uint)Math.Max(1, (retransmit * 0.8) - 10), retransmit);
    }
}
