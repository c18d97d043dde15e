using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The totem timeouts, as corosync derives them from the token timeout. corosync.conf can set a longer consensus,
// and more retransmits.
internal sealed record Timing(TimeSpan Token, double ConsensusShare = 1.2, int Retransmits = 4)
{
    // docs/lease.md: no lease of an election is longer than this, and no wait of an election is shorter.
    public static readonly TimeSpan ElectionBound = TimeSpan.FromMilliseconds(4380);

    public TimeSpan Consensus { get; } = Whole(Token * ConsensusShare);

    public TimeSpan ElectionWait => Consensus > ElectionBound ? Consensus : ElectionBound;

    // After this time the others have excluded a node that is silent.
    public TimeSpan Exclusion => Token + Consensus;

    public TimeSpan Retransmit { get; } = Whole(Token / (Retransmits + 0.2));

    public TimeSpan Hold { get; } =
        Whole((Whole(Token / (Retransmits + 0.2)) * 0.8) - TimeSpan.FromMilliseconds(10));

    public static Timing Default(int nodes) => Of(3000 + (650 * Math.Max(0, nodes - 2)));

    public static Timing Of(int milliseconds) => new(TimeSpan.FromMilliseconds(milliseconds));

    public Timing Times(double factor) => new(Whole(Token * factor), ConsensusShare, Retransmits);

    private static TimeSpan Whole(TimeSpan time) => TimeSpan.FromMilliseconds((long)time.TotalMilliseconds);
}

// One option of votequorum(5).
internal enum VoteOption
{
    None,
    TwoNode,
    WaitForAll,
    TieBreaker,
    LastManStanding,

    // The first node has two votes.
    UnequalVotes,

    // A quorum device with one vote, and the algorithm ffsplit.
    Device,

    // corosync.conf names no provider, so corosync always says quorate.
    NoProvider,
}

// What the daemons do not offer.
internal enum Lack
{
    None,

    // corosync.conf has only expected_votes.
    NodeList,

    // corosync before 3.0.4 has no record of stalls, and only model V0.
    Record,

    // corosync 2.x has no statistics at all.
    Statistics,
}

// One corosync.conf. All: its node list.
internal sealed record Configuration(
    NodeSet All, Timing Timing, VoteOption Option = VoteOption.None, Lack Lack = Lack.None, bool IsDeviceDown = false)
{
    public const string OwnPosition = "nodelist.local_node_pos";

    public int Nodes => All.Count;

    public bool IsOld => Lack is Lack.Record or Lack.Statistics;

    public bool AllowsLeases => Option != VoteOption.NoProvider && Lack is Lack.None or Lack.Record;

    public int AllVotes => VotesOf(All) + (Option == VoteOption.Device ? 1 : 0);

    public static string NameOf(int node) => $"node{node}";

    public int VotesOf(NodeSet nodes) => nodes.Count + (Option == VoteOption.UnequalVotes && nodes.Has(1) ? 1 : 0);

    // Whether no other side of the cluster can say the same of itself. A quorum device has no part in that, and neither
    // has a node that is not listed.
    public bool IsExclusive(NodeSet nodes) => 2 * VotesOf(nodes & All) > VotesOf(All)
        || (2 * VotesOf(nodes) == AllVotes && Option == VoteOption.TieBreaker && nodes.Has(1));

    public Dictionary<string, CmapValue> KeysOf(int node)
    {
        Dictionary<string, CmapValue> keys = new(StringComparer.Ordinal)
        {
            [OwnPosition] = CmapValue.Of((uint)(NodeSet.UpTo(node) & All).Count - 1),
            ["runtime.config.totem.token"] = Milliseconds(Timing.Token),
            ["runtime.config.totem.consensus"] = Milliseconds(Timing.Consensus),
            ["runtime.config.totem.token_retransmit"] = Milliseconds(Timing.Retransmit),
            ["runtime.config.totem.hold"] = Milliseconds(Timing.Hold),
        };
        foreach ((int position, NodeId id) in (Lack == Lack.NodeList ? [] : All.Ids).Index())
        {
            keys[$"nodelist.node.{position}.nodeid"] = CmapValue.Of(id.Value);
            keys[$"nodelist.node.{position}.name"] = CmapValue.Of(NameOf((int)id.Value));
        }

        if (Nodes == 5)
        {
            // Some tools write the default.
            keys["quorum.two_node"] = CmapValue.Of(0u);
        }

        Add(VoteOption.TwoNode, "quorum.two_node", CmapValue.Of(1u));
        Add(VoteOption.TieBreaker, "quorum.auto_tie_breaker", CmapValue.Of(1u));
        Add(VoteOption.UnequalVotes, "nodelist.node.0.quorum_votes", CmapValue.Of(2u));
        Add(VoteOption.Device, "quorum.device.model", CmapValue.Of("net"));
        Add(VoteOption.Device, "quorum.device.votes", CmapValue.Of(1u));
        if (!IsOld)
        {
            // It shows that the statistics may be listed.
            keys["runtime.config.totem.cancel_token_hold_on_retransmit"] = CmapValue.Of(0u);
        }

        if (Lack == Lack.Statistics)
        {
            keys[Protocol.Cmap.OldDaemonProbeRequest.Key] = CmapValue.Of(1u);
        }

        return keys;

        static CmapValue Milliseconds(TimeSpan time) => CmapValue.Of((uint)time.TotalMilliseconds);

        void Add(VoteOption option, string key, CmapValue value)
        {
            if (Option == option)
            {
                keys[key] = value;
            }
        }
    }
}
