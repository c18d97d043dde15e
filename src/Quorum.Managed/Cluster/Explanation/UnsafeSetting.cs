using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A setting with which two sides of a cut can be quorate, and which its owner can hardly have meant. Text: what it
// costs, and how to remove it. LeastVotes: the fewest votes that it makes quorate, if that is less than half of them.
// Measured: protocol-docs/daemon-behaviour.md, "Two sides that are both quorate".
internal sealed record UnsafeSetting(string Name, string Text, long? LeastVotes)
{
    // A reload reaches only members, and during a cut it can give or take quorum.
    private const string Reload = "run 'corosync-cfgtool -R' on one node while all are members.";

    // For the options that a reload does not change. The others can lose quorum while the tie breaker's node restarts.
    private const string Restart = "restart corosync on one node after another, each time while all are members. "
        + "If 'quorum check --without NODE' fails, plan an outage for that restart.";

    // A command that shows the setting.
    public string Command { get; private init; } = "corosync-cmapctl quorum. nodelist.node.";

    // Only this node's corosync.conf is known. Of another member's file, only its own votes and its version show.
    public static IReadOnlyList<UnsafeSetting> Of(ClusterView view)
    {
        VoteQuorumFlags flags = view.Votes?.Flags ?? default;
        ConfiguredVotes? configured = view.ConfiguredVotes;
        int nodes = Math.Max(
            configured?.Nodes.Count ?? 0, view.Nodes.Count(static node => node.State == ClusterNodeState.Member));
        UnsafeSetting?[] found =
        [
            TwoNode(flags, nodes),
            TooManyVotes(Math.Max(view.Votes?.Expected ?? 0, configured?.MostVotes ?? 0)),
            .. configured is null || view.Votes is null ? [] : (UnsafeSetting?[])
            [
                ExpectedVotes(flags, configured) ?? UnexpectedDevice(configured, view.VoteSettings),
                LastManStanding(flags, nodes),
                OddVotes(flags, configured) ?? TieBreakerList(flags, configured, view.VoteSettings),
                OtherVotes(view.Nodes, configured) ?? OtherVersion(view.Nodes, view.ConfigVersions),
            ],
        ];
        return [.. found.OfType<UnsafeSetting>()];
    }

    // What a monitor's reading shows. It has no flags of votequorum, so two_node counts even beside auto_tie_breaker,
    // which turns it off only at the next start of corosync.
    public static UnsafeSetting? FirstOf(ConfiguredVotes configured)
    {
        VoteQuorumFlags flags = configured.IsTwoNode ? VoteQuorumFlags.TwoNode : VoteQuorumFlags.None;
        return TwoNode(flags, configured.Nodes.Count)
            ?? TooManyVotes(configured.MostVotes)
            ?? ExpectedVotes(flags, configured);
    }

    // The fewest nodes to which last_man_standing lets a quorate side shrink.
    public static int LastNodes(VoteQuorumFlags flags) => flags.HasFlag(VoteQuorumFlags.AutoTieBreaker) ? 1 : 2;

    private static UnsafeSetting? TwoNode(VoteQuorumFlags flags, int nodes) =>
        !flags.HasFlag(VoteQuorumFlags.TwoNode) || nodes <= 2 ? null : new(
            "'two_node: 1'",
            $"corosync.conf has 'two_node: 1' and {nodes} nodes: the line is left over. After a cut, one or two nodes "
            + $"stay quorate beside the others. Delete the line on all nodes, and {Reload}",
            LeastVotes: 1);

    private static UnsafeSetting? TooManyVotes(ulong votes) => votes <= ConfiguredVotes.MostExpected ? null : new(
        $"a total of more than {ConfiguredVotes.MostExpected} votes",
        ConfiguredVotes.TooMany(votes) + ".",
        LeastVotes: ConfiguredVotes.NeededOf(votes));

    // A running daemon expects at least the votes that it has seen, so the number does no harm until it is read again.
    // corosync ignores a 0. With two_node, each node of a pair is quorate alone anyway.
    private static UnsafeSetting? ExpectedVotes(VoteQuorumFlags flags, ConfiguredVotes configured)
    {
        long sum = configured.VotesOfNodes;
        if (configured is not { Expected: { } given and > 0, IsCountable: true }
            || Math.Max(given, configured.Tracked) >= (ulong)sum
            || (flags.HasFlag(VoteQuorumFlags.TwoNode) && configured.Nodes.Count <= 2))
        {
            return null;
        }

        long needed = ConfiguredVotes.NeededOf(Math.Max(given, configured.Tracked));
        return !Sides(configured).Any(side => side >= needed && sum - side >= needed) ? null : new(
            $"'expected_votes: {given}'",
            $"corosync.conf has 'expected_votes: {given}', and the nodes have {sum} votes. After a cut, a side that "
            + "restarts or reloads corosync can be quorate beside the others. "
            + $"Delete the line on all nodes, and {Reload}",
            needed);
    }

    // If corosync.conf states the device's votes, a start or a reload leaves them out of the expected ones, even
    // without expected_votes. A side still expects its own votes and the device's, so it needs more votes than the
    // device has. Only lms votes for the smaller side.
    private static UnsafeSetting? UnexpectedDevice(ConfiguredVotes configured, VoteSettings? settings)
    {
        if (configured is not { AreDeviceVotesGiven: true, IsCountable: true } || settings is not { Algorithm: "lms" })
        {
            return null;
        }

        (long sum, long device) = (configured.VotesOfNodes, (long)configured.DeviceVotes);
        long expected = Math.Max(configured.Expected is { } given and > 0 ? (long)given : sum, settings.TrackedVotes);
        long needed = ConfiguredVotes.NeededOf((ulong)expected);
        bool canSplit = Sides(configured)
            .Any(side => side > 0 && side + device >= needed && sum - side >= Math.Max(needed, device + 1));

        // Without the device's votes, corosync does not start beside expected_votes or a node with other votes.
        string remedy = configured.Nodes.Values.All(static votes => votes == 1)
            ? "Delete the device's line 'votes' and any line 'expected_votes'"
            : $"Write 'expected_votes: {sum + device}' in the section quorum";
        return !canSplit ? null : new(
            $"'votes: {device}' of the quorum device",
            $"The nodes and the quorum device have {sum + device} votes, but after a restart or a reload corosync "
            + $"can expect only {expected}. After a cut, the sides with and without the device can then both be "
            + $"quorate. {remedy} on all nodes, and {Reload}",
            needed);
    }

    // Each number of votes that a side can have. The votes must be countable, which keeps this set small.
    private static HashSet<long> Sides(ConfiguredVotes configured)
    {
        HashSet<long> sides = [0];
        foreach (long votes in configured.Nodes.Values.Select(static votes => (long)votes))
        {
            sides.UnionWith([.. sides.Select(side => side + votes)]);
        }

        return sides;
    }

    // votequorum(5) calls wait_for_all essential here. Three nodes shrink to two, which are still the majority.
    private static UnsafeSetting? LastManStanding(VoteQuorumFlags flags, int nodes) =>
        !flags.HasFlag(VoteQuorumFlags.LastManStanding) || flags.HasFlag(VoteQuorumFlags.WaitForAll) || nodes <= 3
            ? null
            : new(
                "last_man_standing",
                "corosync runs with last_man_standing and without wait_for_all. Nodes that were cut off one after "
                + "another can become quorate beside those that stayed. "
                + $"Delete last_man_standing on all nodes, and {Restart}",
                LastNodes(flags));

    // corosync turns the option off for an odd number of votes, but not beside wait_for_all.
    private static UnsafeSetting? OddVotes(VoteQuorumFlags flags, ConfiguredVotes configured) =>
        !flags.HasFlag(VoteQuorumFlags.AutoTieBreaker) || configured.VotesOfNodes % 2 == 0 || configured.VotingNodes < 2
            ? null
            : new(
                "auto_tie_breaker",
                "corosync runs with auto_tie_breaker and an odd number of votes. After a cut, less than half of the "
                + "votes can be quorate beside the majority. "
                + $"Delete auto_tie_breaker{(configured.IsTwoNode ? " and two_node" : "")} on all nodes, and {Restart}",
                configured.VotesOfNodes / 2);

    private static UnsafeSetting? TieBreakerList(
        VoteQuorumFlags flags, ConfiguredVotes configured, VoteSettings? settings) =>
        !flags.HasFlag(VoteQuorumFlags.AutoTieBreaker) || flags.HasFlag(VoteQuorumFlags.WaitForAll)
        || settings?.TieBreaker.Ids.Intersect(configured.Nodes.Keys).ToArray() is not [var first, _, ..]
            ? null
            : new(
                "auto_tie_breaker_node",
                "auto_tie_breaker_node in corosync.conf names several nodes. After a cut, each half that has one of "
                + "them can become quorate. A reload only hides this line. "
                + $"Write 'auto_tie_breaker_node: {first}' on all nodes, and {Restart}",
                LeastVotes: null);

    private static UnsafeSetting? OtherVotes(IReadOnlyList<ClusterNode> nodes, ConfiguredVotes configured) =>
        nodes.FirstOrDefault(node => node is { State: ClusterNodeState.Member, Votes: { } votes }
            && configured.Nodes.GetValueOrDefault(node.Id, votes) != votes) is not { } other
            ? null
            : new(
                "quorum_votes",
                $"{other.Name ?? $"node {other.Id}"} has {other.Votes} {(other.Votes == 1 ? "vote" : "votes")}, and "
                + $"corosync.conf here gives it {configured.Nodes[other.Id]}. After a cut, nodes that count "
                + $"differently can each find a majority. Give all nodes the same file, and {Reload} "
                + $"{ConfiguredVotes.CostOfLowering}.",
                LeastVotes: null);

    // corosync compares the versions only when a node starts, and not after a reload or when a node returns.
    private static UnsafeSetting? OtherVersion(IReadOnlyList<ClusterNode> nodes, ConfigVersions? versions) =>
        versions is not (var own, var announced)
        || nodes.FirstOrDefault(node => node.State == ClusterNodeState.Member
            && announced.GetValueOrDefault(node.Id, own) != own) is not { } other
            ? null
            : new(
                "config_version",
                $"{other.Name ?? $"node {other.Id}"} runs with config_version {announced[other.Id]}, and this node "
                + $"with {own}. If their timeouts or votes differ too, both sides of a cut can have a lease. "
                + $"Give all nodes the newest corosync.conf, and {Reload}",
                LeastVotes: null)
            {
                Command = "corosync-cmapctl runtime.members.",
            };
}
