using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// Decides whether a node is quorate, as votequorum does. Each node decides for itself, from what the members of its
// ring knew before. Measured: protocol-docs/daemon-behaviour.md, "Who is quorate".
internal sealed class QuorumRule(QuorumType type, IReadOnlyCollection<NodeState> nodes)
{
    // The limit for the nodes' votes together, and for expected_votes. A device's votes come on top, and the total
    // still fits into 32 bits.
    public const int MostVotes = 1_000_000_000;

    public QuorumType Type => type;

    public SimulatedQuorum Options { get; private set; } = new();

    // The votes of the node list, or those that were set.
    public int ExpectedVotes { get; private set; }

    public int DeviceVotes => Options.Device switch
    {
        SimulatedQuorumDevice.FiftyFiftySplit => 1,
        SimulatedQuorumDevice.LastManStanding => nodes.Count - 1,
        _ => 0,
    };

    // Whether every partition is quorate, whatever its votes are. Null: count the votes.
    public bool? Forced { get; set; }

    // The options that are really in effect. corosync switches off options that do not fit, and says so in its log.
    public bool AutoTieBreaker { get; private set; }

    public bool TwoNode => Options.TwoNode && !AutoTieBreaker;

    public bool WaitForAll => Options.WaitForAll ?? Options.TwoNode;

    public bool LastManStanding { get; private set; }

    // Whether the most votes that were ever expected are the fewest that an operator can set.
    public bool TracksVotes => Options.ExpectedVotesTracking || Options.AllowDownscale;

    // The most votes that were ever expected.
    public int TrackedVotes { get; private set; }

    public VoteQuorumFlags Flags =>
        (TwoNode ? VoteQuorumFlags.TwoNode : VoteQuorumFlags.None)
        | (WaitForAll ? VoteQuorumFlags.WaitForAll : VoteQuorumFlags.None)
        | (LastManStanding ? VoteQuorumFlags.LastManStanding : VoteQuorumFlags.None)
        | (AutoTieBreaker ? VoteQuorumFlags.AutoTieBreaker : VoteQuorumFlags.None)
        | (Options.AllowDownscale ? VoteQuorumFlags.AllowDownscale : VoteQuorumFlags.None);

    public void Configure(SimulatedQuorum options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.TwoNode && nodes.Count != 2)
        {
            throw new ArgumentException("two_node needs a cluster of two nodes.", nameof(options));
        }

        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(
            options.LastManStandingWindow, TimeSpan.Zero, nameof(options));
        ArgumentNullException.ThrowIfNull(options.TimeProvider, nameof(options));
        if (options.ExpectedVotes is < 1 or > MostVotes)
        {
            throw new ArgumentException($"expected_votes must be between 1 and {MostVotes}.", nameof(options));
        }

        _ = ListOf(options.AutoTieBreakerNode);
        if (options is { Device: not SimulatedQuorumDevice.None }
            and ({ TwoNode: true } or { AutoTieBreaker: true } or { LastManStanding: true }))
        {
            throw new ArgumentException(
                "A quorum device excludes two_node, auto_tie_breaker and last_man_standing.", nameof(options));
        }

        Options = options;
        TrackedVotes = 0;
        SetExpectedVotes((options.ExpectedVotes ?? nodes.Sum(static node => node.Votes)) + DeviceVotes);
        AutoTieBreaker = options.AutoTieBreaker && ExpectedVotes % 2 == 0;
        LastManStanding = options.LastManStanding && nodes.All(static node => node.Votes == 1);
    }

    public void SetExpectedVotes(int votes)
    {
        TrackedVotes = Math.Max(TrackedVotes, votes);
        ExpectedVotes = TracksVotes ? TrackedVotes : votes;
        foreach (NodeState node in nodes)
        {
            node.ExpectedVotes = ExpectedVotes;
        }
    }

    // A new process knows only the configuration.
    public void Reset(NodeState node)
    {
        node.ExpectedVotes = ExpectedVotes;
        node.Quorate = false;
        node.LastQuorate = [];
    }

    // Sets the expected votes of a new ring's members. They keep what they expected before, but at least the votes that
    // they have together. A node that has just started takes over what the quorate members expect.
    public void MergeExpectedVotes(NodeState[] members)
    {
        int votes = members.Sum(static node => node.Votes);
        int? ofQuorate = members.Where(static node => node.Quorate).Max(static node => (int?)node.ExpectedVotes);
        foreach (NodeState node in members)
        {
            int own = node.LastQuorate.Length > 0 ? node.ExpectedVotes : ofQuorate ?? node.ExpectedVotes;
            node.ExpectedVotes = Math.Max(own, votes);
            TrackedVotes = Math.Max(TrackedVotes, node.ExpectedVotes);
        }
    }

    // Decides for the members of a ring. A node that waits for all nodes also becomes quorate if it joins members that
    // were quorate until now.
    public void Decide(NodeState[] members)
    {
        bool hasDevice = DeviceVotes > 0 && IsOfDevice(members);
        int votes = members.Sum(static node => node.Votes) + (hasDevice ? DeviceVotes : 0);
        bool isJoining = Array.Exists(members, static node => node.Quorate);
        NodeId[] ids = [.. members.Select(static node => node.Id)];
        foreach (NodeState node in members)
        {
            int expected = node.ExpectedVotes;
            bool waits = WaitForAll && votes < expected && !isJoining;
            node.HasDeviceVotes = hasDevice;
            node.TotalVotes = votes;
            // The daemon keeps only eight bits of this number, and decides by them.
            node.NeededVotes = TwoNode
                ? 1
                : (((Options.AllowDownscale ? TrackedVotes : expected) / 2) + 1) & byte.MaxValue;
            bool isTie = AutoTieBreaker && votes * 2 == expected && BreaksTie(node, ids);
            node.Quorate = type == QuorumType.Free || (Forced ?? (!waits && (votes >= node.NeededVotes || isTie)));
            node.LastQuorate = node.Quorate ? ids : node.LastQuorate;
        }
    }

    // Whether the device votes for the ring: for the largest partition, and if it has only one vote, only for half of
    // the nodes or more. It does not vote for the first ring of a node that has not yet joined its partition.
    private bool IsOfDevice(NodeState[] members)
    {
        NodeState[] largest =
        [
            .. nodes.Where(static node => node.IsInRing)
                .GroupBy(static node => node.Partition)
                .OrderByDescending(static partition => partition.Count())
                .ThenBy(static partition => partition.Min(static node => node.Id))
                .First(),
        ];
        return largest.Length == members.Length && largest.Contains(members[0])
            && (DeviceVotes > 1 || members.Length * 2 >= nodes.Count);
    }

    // Whether the tie breaker's node is among the members. "lowest" and "highest" are those of the last ring in which
    // the node was quorate. In a list, the first node counts that is a member now, or was a member of the previous
    // ring.
    private bool BreaksTie(NodeState node, NodeId[] members)
    {
        NodeId[] before = node.Members.AsSpan().SequenceEqual(members) ? node.FormerMembers : node.Members;
        NodeId? breaker = ListOf(Options.AutoTieBreakerNode) is { } list
            ? list.Cast<NodeId?>().FirstOrDefault(id => members.Contains(id!.Value) || before.Contains(id.Value))
            : node.LastQuorate.Length == 0 ? null
            : Options.AutoTieBreakerNode is "highest" ? node.LastQuorate.Max()
            : node.LastQuorate.Min();
        return breaker is { } id && members.Contains(id);
    }

    // Null for "lowest", which is the default, and for "highest".
    private static NodeId[]? ListOf(string? setting) => setting is null or "lowest" or "highest" ? null :
    [
        .. setting.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text =>
            uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint id)
                ? new NodeId(id)
                : throw new ArgumentException(
                    $"'{Excerpt.Of(text)}' is not a node: write lowest, highest or numbers.", nameof(setting))),
    ];
}
