using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The one place that decides whether the absent nodes can be quorate beside a quorate side. To have the majority does
// not rule that out: it only keeps the others from a lease. What an operator has forced on another side, and options
// that only another node's file has, cannot be seen from here.
// Measured: protocol-docs/daemon-behaviour.md, "Two sides that are both quorate".
internal static class OtherSide
{
    // The reason, as the end of a sentence. Null if no other side can be quorate.
    public static string? WhyQuorate(VoteCount count, VoteRule rule)
    {
        if (!count.IsQuorate)
        {
            return null;
        }

        long absent = count.Absent.Sum(count.MostVotesOf);
        bool mayHaveDevice = !count.DeviceCasts && rule.DeviceVotesFor(count.Absent) != false;
        long most = absent + (mayHaveDevice ? count.VotesOfDevice : 0);
        return count switch
        {
            _ when count.UnsafeSettings.FirstOrDefault(one => count.Absent.Count > 0 && most >= one.LeastVotes)
                is { } setting => $"{setting.Name} allows that",

            // Without a node list the absent nodes are not known.
            { IsTwoNode: true } when absent > 0
                || (count.Configured is null && count.Total < count.Reported.Expected) => "'two_node: 1' allows that",
            { IsCountable: true, IsExclusive: false, DeviceCasts: false } =>
                "these members have no majority of corosync.conf's votes",
            _ when CanHaveShrunk(count) => "with last_man_standing, the nodes that were quorate last stay so",
            _ when CanBreakTie(count, absent) => "with auto_tie_breaker, the other half can have its own tie breaker",
            _ when absent > count.Total => "the absent nodes have more votes than these members",
            _ => null,
        };
    }

    // These members may have left a quorate side one after another, and met again. No node keeps that history.
    private static bool CanHaveShrunk(VoteCount count) =>
        count.Has(VoteQuorumFlags.LastManStanding) && count.Members.Count > 1
        && count.Absent.Count >= UnsafeSetting.LastNodes(count.Reported.Flags);

    // The absent half takes its tie breaker from its ring before, which may have had only one of these members.
    private static bool CanBreakTie(VoteCount count, long absent)
    {
        if (!count.Has(VoteQuorumFlags.AutoTieBreaker) || absent == 0 || absent < count.Total)
        {
            return false;
        }

        NodeId[] voters = [.. count.Members.Where(count.HasVotes).Select(static node => node.Id)];
        NodeId[] others = [.. count.Absent.Select(static node => node.Id)];
        return count.Settings switch
        {
            { IsTieBreakerKnown: false } => true,
            { TieBreaker: { Kind: TieBreakerKind.List, Ids: var list } } =>
                list.Intersect(others).Any() && (voters.Length > 1 || !count.Has(VoteQuorumFlags.WaitForAll)),
            { TieBreaker.Kind: TieBreakerKind.Highest } => voters.Any(id => id.Value < others.Max().Value),
            _ => voters.Any(id => id.Value > others.Min().Value),
        };
    }
}
