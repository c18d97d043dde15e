using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The keys of the configuration map that clients read, as a daemon with knet has them. protocol-docs/cmap.md, "Keys
// that clients read".
internal static class ConfigurationMap
{
    // A value without a type stands for a key that does not exist.
    public static Dictionary<string, CmapValue> Of(
        NodeState node, SimulatedCluster cluster, QuorumSimulatorOptions options)
    {
        TotemTimes times = TotemTimes.Of(options, cluster);
        Dictionary<string, CmapValue> keys = new(8 * cluster.Nodes.Count, StringComparer.Ordinal)
        {
            ["config.reload_in_progress"] = Flag(false),
            ["config.totemconfig_reload_in_progress"] = Flag(false),
            ["system.qb_ipc_type"] = CmapValue.Of(options.Transport == IpcConnectionType.Socket ? "socket" : "shm"),
            ["totem.cluster_name"] = CmapValue.Of(cluster.ClusterName),
            ["totem.crypto_cipher"] = CmapValue.Of("aes256"),
            ["totem.crypto_hash"] = CmapValue.Of("sha256"),
            ["totem.transport"] = CmapValue.Of("knet"),
            ["totem.version"] = CmapValue.Of(2u),
            ["runtime.config.totem.token"] = CmapValue.Of(times.Token),
            ["runtime.config.totem.cancel_token_hold_on_retransmit"] = CmapValue.Of(0u),
            ["runtime.config.totem.consensus"] = CmapValue.Of(times.Consensus),
            ["runtime.config.totem.hold"] = CmapValue.Of(times.Hold),
            ["runtime.config.totem.token_retransmit"] = CmapValue.Of(times.TokenRetransmit),
            // The real daemon uses the same numbers.
            ["runtime.services.cmap.service_id"] = Short(0),
            ["runtime.services.cfg.service_id"] = Short(1),
            ["runtime.services.quorum.service_id"] = Short(3),
            ["runtime.services.votequorum.service_id"] = Short(5),
            ["nodelist.local_node_pos"] = CmapValue.Of((uint)cluster.Nodes.Count(id => id < node.Id)),
        };
        foreach ((int position, NodeId id) in cluster.Nodes.Index())
        {
            AddNode(keys, position, cluster.Find(id.Value), node);
        }

        if (cluster.QuorumType == QuorumType.Set)
        {
            AddVotes(keys, node, cluster.Rule);
        }

        return keys;
    }

    public static CmapValue Flag(bool value) => CmapValue.FromBytes(CmapValueType.U8, [value ? (byte)1 : (byte)0]);

    private static CmapValue Short(ushort value) =>
        CmapValue.FromBytes(CmapValueType.U16, BitConverter.GetBytes(value));

    private static void AddNode(Dictionary<string, CmapValue> keys, int position, NodeState node, NodeState own)
    {
        string entry = $"nodelist.node.{position}.";
        keys[entry + "nodeid"] = CmapValue.Of(node.Id.Value);
        keys[entry + "name"] = CmapValue.Of(node.Name);
        keys[entry + "quorum_votes"] = node.Votes == 1 ? default : CmapValue.Of((uint)node.Votes);
        string links = string.Empty;
        for (int link = 0; link < node.Addresses.Count; link++)
        {
            keys[$"{entry}ring{link}_addr"] = CmapValue.Of(node.Addresses[link].ToString());
            links += $"r({link}) ip({node.Addresses[link]}) ";
        }

        if (own.Known.Contains(node.Id))
        {
            string member = $"runtime.members.{node.Id.Value}.";
            keys[member + "config_version"] = CmapValue.Of(0UL);
            keys[member + "ip"] = CmapValue.Of(links);
            keys[member + "join_count"] = CmapValue.Of(1u);
            keys[member + "status"] = CmapValue.Of(own.Members.Contains(node.Id) ? "joined" : "left");
        }
    }

    private static void AddVotes(Dictionary<string, CmapValue> keys, NodeState node, QuorumRule rule)
    {
        SimulatedQuorum options = rule.Options;
        keys["quorum.provider"] = CmapValue.Of("corosync_votequorum");
        keys["quorum.two_node"] = Option(options.TwoNode);
        keys["quorum.wait_for_all"] = options.WaitForAll is { } wait ? Flag(wait) : default;
        keys["quorum.auto_tie_breaker"] = Option(options.AutoTieBreaker);
        keys["quorum.auto_tie_breaker_node"] = Text(options.AutoTieBreakerNode);
        keys["quorum.last_man_standing"] = Option(options.LastManStanding);
        keys["quorum.last_man_standing_window"] =
            options.LastManStanding ? CmapValue.Of((uint)options.LastManStandingWindow.TotalMilliseconds) : default;
        keys["quorum.allow_downscale"] = Option(options.AllowDownscale);
        keys["quorum.expected_votes"] = options.ExpectedVotes is { } expected ? CmapValue.Of((uint)expected) : default;
        keys["quorum.expected_votes_tracking"] = Option(options.ExpectedVotesTracking);
        keys["quorum.device.model"] = Text(options.Device != SimulatedQuorumDevice.None ? "net" : null);
        // With lms the votes must be the default, so the key is missing.
        keys["quorum.device.votes"] =
            options.Device == SimulatedQuorumDevice.FiftyFiftySplit ? CmapValue.Of(1u) : default;
        keys["quorum.device.net.algorithm"] = Text(options.Device switch
        {
            SimulatedQuorumDevice.FiftyFiftySplit => "ffsplit",
            SimulatedQuorumDevice.LastManStanding => "lms",
            _ => null,
        });
        keys["runtime.votequorum.this_node_id"] = CmapValue.Of(node.Id.Value);
        keys["runtime.votequorum.two_node"] = Flag(rule.TwoNode);
        keys["runtime.votequorum.ev_tracking_barrier"] =
            rule.TracksVotes ? CmapValue.Of((uint)rule.TrackedVotes) : default;
        keys["runtime.votequorum.wait_for_all_status"] = rule.WaitForAll ? Flag(!node.Quorate) : default;
        if (node.LastQuorate.Length > 0)
        {
            keys["runtime.votequorum.lowest_node_id"] = CmapValue.Of(node.LastQuorate.Min().Value);
            keys["runtime.votequorum.highest_node_id"] = CmapValue.Of(node.LastQuorate.Max().Value);
        }
    }

    private static CmapValue Option(bool isOn) => isOn ? Flag(true) : default;

    private static CmapValue Text(string? text) => text is null ? default : CmapValue.Of(text);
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
