using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What a QuorumExplanation starts from: whose votes there are now, how many are needed, and which options count them.
// What becomes of other sets of nodes is for VoteRule to say.
internal sealed record VoteCount(
    bool IsQuorate,
    ClusterVotes Reported,
    ConfiguredVotes? Configured,
    VoteSettings Settings,
    IReadOnlyList<ClusterNode> Members,
    IReadOnlyList<ClusterNode> Absent,
    IReadOnlyList<UnsafeSetting> UnsafeSettings)
{
    // The daemon keeps eight bits of the votes that are needed, and decides by them.
    public long Needed => Reported.Quorum;

    public long Total => Reported.Total;

    public bool IsCountable =>
        Reported.Expected <= ConfiguredVotes.MostExpected && Configured is not { IsCountable: false };

    public bool IsTwoNode => Has(VoteQuorumFlags.TwoNode);

    // The cluster that two_node was made for.
    public bool IsPair => IsTwoNode && Members.Count + Absent.Count == 2 && Members.Concat(Absent).All(HasVotes);

    public bool? IsExclusive =>
        !IsQuorate ? null : !IsCountable ? false : Configured?.IsExclusive([.. Members.Select(static node => node.Id)]);

    // The votes of the whole cluster, by the highest of the counts that corosync has.
    public long AllVotes => Math.Max(
        Math.Max(Reported.Expected, Settings.TrackedVotes),
        Math.Max(Sum(Members) + Sum(Absent), Configured?.VotesOfNodes ?? 0) + VotesOfDevice);

    // After a start, and after a loss of quorum, all expected votes must be there at once.
    public bool Waits => !IsQuorate && (Settings.Waits ?? Has(VoteQuorumFlags.WaitForAll));

    public bool HasDevice => Has(VoteQuorumFlags.DeviceRegistered) || Configured is { HasDevice: true };

    public bool DeviceCasts => Has(VoteQuorumFlags.DeviceCastsVote);

    // What the device adds where it casts its vote.
    public long VotesOfDevice =>
        !HasDevice ? 0 : Reported.DeviceVotes > 0 ? Reported.DeviceVotes : (long)(Configured?.DeviceVotes ?? 0);

    // A negative number says how many votes are missing.
    public long ToSpare => IsQuorate
        ? Math.Max(0, Total - Needed)
        : Total - (Waits ? Math.Max(Needed, Reported.Expected) : Needed);

    // Returns null if the view lacks a part or its parts disagree. doubt then says why.
    public static VoteCount? Of(ClusterView view, out string? doubt)
    {
        doubt = view switch
        {
            { Quorate: null } => "Not known: corosync's quorum service did not answer.",
            { QuorumType: Protocol.QuorumType.Free } => "Not known: corosync has no quorum provider, so no votes count.",
            { Votes: null } => "Not known: corosync did not report the votes.",
            { ConfigurationState: ConfigurationState.Lost } =>
                "Not known which nodes and votes the cluster has, because corosync has refused a reload.",
            { RenumberedMembers.Count: > 0 } =>
                "Not known which nodes are absent: members have ids that are not in the node list, so a node that is "
                + "shown as absent may be running. A new id counts only after corosync is restarted. Either write the "
                + "members' present ids into corosync.conf on all nodes and run 'corosync-cfgtool -R' on one, or plan "
                + "an outage: stop the services, Pacemaker and then corosync on all nodes before you start any again.",
            _ => null,
        };
        if (doubt is not null)
        {
            return null;
        }

        VoteCount count = new(
            view.Quorate!.Value,
            view.Votes!,
            view.ConfiguredVotes,
            view.VoteSettings ?? new VoteSettings(),
            [.. view.Nodes.Where(static node => node.State == ClusterNodeState.Member)],
            [.. view.Nodes.Where(static node => node.State == ClusterNodeState.Absent)],
            UnsafeSetting.Of(view));

        // votequorum reports a change a little later than the quorum service does.
        bool isWhole = count.Sum(count.Members) + (count.DeviceCasts ? count.VotesOfDevice : 0) == count.Total
            && count.Has(VoteQuorumFlags.Quorate) == count.IsQuorate;
        doubt = isWhole ? null : "Not known: the votes are changing. Ask again.";
        return isWhole ? count : null;
    }

    public bool Has(VoteQuorumFlags flag) => Reported.Flags.HasFlag(flag);

    // A member's votes are those of the running daemon. An absent node comes back with those of its own corosync.conf,
    // which are either those of this node's file or those that it had last. Only the smaller number is certain.
    public long VotesOf(ClusterNode node) => Math.Min(ListedVotesOf(node), node.Votes ?? long.MaxValue);

    public long MostVotesOf(ClusterNode node) => Math.Max(ListedVotesOf(node), node.Votes ?? 0);

    public long Sum(IEnumerable<ClusterNode> nodes) => nodes.Sum(VotesOf);

    public bool HasVotes(ClusterNode node) => VotesOf(node) > 0;

    private long ListedVotesOf(ClusterNode node) =>
        node.State != ClusterNodeState.Member && Configured?.Nodes.TryGetValue(node.Id, out ulong configured) == true
            ? (long)configured
            : node.Votes ?? 0;
}
