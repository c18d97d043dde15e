using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Whether a set of nodes is quorate, by each option of votequorum(5) and by the algorithm of the quorum device. The
// reason, the forecast and the way back all ask this rule, so they cannot contradict each other. It follows what
// corosync does: protocol-docs/daemon-behaviour.md, "Who is quorate".
internal sealed class VoteRule(VoteCount count)
{
    // More combinations would help nobody, and a large cluster has very many.
    private const int MostWaysBack = 32;

    // If more nodes than this leave, there are too many orders to try.
    private const int MostInOrder = 12;

    // Whether corosync raises and lowers what it expects in a way that hides the sum: allow_downscale keeps the votes
    // that are needed when it lowers the expected ones.
    private bool KeepsNeeded => count.Has(VoteQuorumFlags.AllowDownscale);

    // Whether the remaining members stay quorate when these nodes leave, whether they shut down cleanly, one by one or
    // together, or die. Null if that depends on how they leave, or on something that corosync does not know either.
    // Also null if they would stay quorate only by an unsafe setting, because scripts treat true as permission to stop
    // the nodes.
    public bool? StaysQuorate(IReadOnlyCollection<ClusterNode> leaving) =>
        SettingsThatKeepQuorum(leaving).Length > 0 ? null : CorosyncStaysQuorate(leaving);

    // The unsafe settings, if the remaining members would stay quorate without the majority. Otherwise empty.
    public UnsafeSetting[] SettingsThatKeepQuorum(IReadOnlyCollection<ClusterNode> leaving)
    {
        long votes = count.Total - count.Sum(leaving);
        bool hasMajority = votes * 2 > count.AllVotes || IsTie(votes, count.AllVotes);
        return leaving.Count == 0 || hasMajority || CorosyncStaysQuorate(leaving) != true
            ? []
            : [.. count.UnsafeSettings.Where(static setting => setting.LeastVotes is not null)];
    }

    // Of an odd number of expected votes, the smaller half can be enough for the tie breaker. That depends on the rings
    // before, by a rule that is not known exactly.
    public bool IsNearTie(long votes, long expected) =>
        count.Has(VoteQuorumFlags.AutoTieBreaker) && votes > 0 && (votes * 2) + 1 == expected;

    // Whether the present members and these absent nodes are quorate together, as this node sees it.
    public bool IsQuorateWith(IReadOnlyCollection<ClusterNode> returning)
    {
        if (returning.Count == 0)
        {
            return count.IsQuorate;
        }

        ClusterNode[] side = [.. count.Members, .. returning];
        long votes = count.Sum(side) + (DeviceComesTo(side) ? count.VotesOfDevice : 0);
        long expected = Math.Max(count.Reported.Expected, votes);

        // With expected_votes_tracking quorum becomes the majority of the highest number of votes that were ever
        // expected, even if it was lower before.
        long majorityOf = Math.Max(expected, count.Settings.TrackedVotes);
        return (!count.Waits || votes >= expected)
            && (HasEnough(side, votes, majorityOf) || (IsTie(votes, expected) && BreaksAfterLoss(side)));
    }

    // The smallest sets of absent nodes whose return is enough; at most MostWaysBack of them.
    public IReadOnlyList<IReadOnlyList<ClusterNode>> WaysBack()
    {
        // In this order, a set normally has no needless node when it first becomes quorate.
        ClusterNode[] nodes =
        [
            .. count.Absent.Where(count.HasVotes)
                .OrderByDescending(count.VotesOf)
                .ThenByDescending(node => count.Has(VoteQuorumFlags.AutoTieBreaker) && BreaksAfterLoss([node])),
        ];
        List<IReadOnlyList<ClusterNode>> found = [];
        if (!count.IsQuorate)
        {
            Search(0, []);
        }

        return
        [
            .. found.DistinctBy(static way => NodeList.Create([.. way.Select(static node => node.Id)]))
                .OrderBy(static way => way.Count),
        ];

        // Each branch that is entered ends in a quorate set, and each such set counts. That bounds the search.
        void Search(int next, ClusterNode[] chosen)
        {
            if (IsQuorateWith(chosen))
            {
                found.Add(WithoutNeedless(chosen));
                return;
            }

            for (int i = next; i < nodes.Length && found.Count < MostWaysBack
                && IsQuorateWith([.. chosen, .. nodes[i..]]); i++)
            {
                Search(i + 1, [.. chosen, nodes[i]]);
            }
        }
    }

    // How many nodes with votes may leave, whichever they are.
    public int NodesToSpare()
    {
        ClusterNode[] worst =
        [
            .. count.Members.Where(count.HasVotes)
                .OrderByDescending(count.VotesOf)
                .ThenByDescending(node => Breaks(count.Members, [node])),
        ];
        int spare = 0;
        while (spare + 1 < worst.Length && StaysQuorate(worst[..(spare + 1)]) == true)
        {
            spare++;
        }

        return spare;
    }

    // Whether the present members are quorate although they have only half of the votes.
    public bool IsByTieBreaker() =>
        count.IsQuorate && !HasEnough(count.Members, count.Total, count.Reported.Expected)
        && IsTie(count.Total, count.Reported.Expected);

    // Whether the device's algorithm votes for so few nodes at all. Null where the algorithm is not known.
    public bool? DeviceVotesFor(IReadOnlyCollection<ClusterNode> side) => count.Settings switch
    {
        { HasHeuristics: true } => null,
        { Algorithm: "lms" } => true,
        { Algorithm: "ffsplit" } =>
            side.Count * 2 >= (count.Configured?.Nodes.Count ?? count.Members.Count + count.Absent.Count),
        _ => null,
    };

    private ClusterNode[] WithoutNeedless(ClusterNode[] way) =>
        way.Select(node => Array.FindAll(way, other => other.Id != node.Id)).FirstOrDefault(IsQuorateWith) is { } fewer
            ? WithoutNeedless(fewer)
            : way;

    private bool? CorosyncStaysQuorate(IReadOnlyCollection<ClusterNode> leaving)
    {
        if (!count.IsQuorate || leaving.Count == 0 || leaving.Count == count.Members.Count)
        {
            return count.IsQuorate && leaving.Count == 0;
        }

        ClusterNode[] left = [.. count.Members.Except(leaving)];
        long votes = count.Sum(left);
        if (HasEnough(left, votes, count.Reported.Expected))
        {
            return true;
        }

        if (count.HasDevice && HasEnough(left, votes + count.VotesOfDevice, count.Reported.Expected))
        {
            return DeviceStaysWith(left);
        }

        if ((IsNearTie(votes, count.Reported.Expected) && Breaks(count.Members, left))
            || (!count.Settings.IsTieBreakerKnown
                && (IsTie(votes, count.Reported.Expected) || IsNearTie(votes, count.Reported.Expected))))
        {
            return null;
        }

        // The order and the pauses matter with the two options that look at the ring before. Where nodes with and
        // without votes are lost together, corosync sometimes does not heed the tie breaker.
        bool atOnce = IsTie(votes, count.Reported.Expected) && Breaks(count.Members, left);
        bool isMixed = leaving.Any(count.HasVotes) && !leaving.All(count.HasVotes);
        return atOnce
            ? KeepsNeeded || isMixed ? null : true
            : leaving.Count > 1 && CanStayInOrder(left, [.. leaving]) ? null : false;
    }

    private bool HasEnough(IReadOnlyCollection<ClusterNode> side, long votes, long expected) =>
        votes >= NeededOf(side.Count, expected);

    // two_node looks at the members of the ring, and not at the node list.
    private long NeededOf(int members, long expected) =>
        count.IsTwoNode && members <= 2 ? 1
        : expected == count.Reported.Expected && !(count.IsTwoNode && count.Members.Count <= 2) ? count.Needed
        : ConfiguredVotes.NeededOf((ulong)expected);

    private bool IsTie(long votes, long expected) =>
        count.Has(VoteQuorumFlags.AutoTieBreaker) && votes * 2 == expected;

    // Whether the tie breaker's node is among those that are left of the ring before.
    private bool Breaks(IReadOnlyCollection<ClusterNode> before, ClusterNode[] left)
    {
        NodeId? breaker = count.Settings.TieBreaker.Among(before.Select(static node => node.Id));
        return Array.Exists(left, node => node.Id == breaker);
    }

    // Whether the tie breaker's node is in a side that has lost quorum and gets nodes back. The lowest or highest node
    // is that of the last quorate ring. Of a list any node counts that comes back.
    private bool BreaksAfterLoss(IReadOnlyCollection<ClusterNode> side) => count.Settings switch
    {
        { IsTieBreakerKnown: false } => false,
        { TieBreaker.Kind: TieBreakerKind.Highest } => side.Any(node => node.Id == count.Settings.HighestQuorate),
        { TieBreaker: { Kind: TieBreakerKind.List, Ids: var list } } => side.Any(node => list.Contains(node.Id)),
        _ => side.Any(node => node.Id == count.Settings.LowestQuorate),
    };

    // Whether the device keeps voting for these members, on each of them. Nodes that leave no longer ask its server.
    private bool? DeviceStaysWith(ClusterNode[] left) =>
        !count.DeviceCasts || !Array.TrueForAll(left, CastsOn) ? false
        : count.Has(VoteQuorumFlags.DeviceMasterWins) ? true
        : DeviceVotesFor(left);

    // A node decides by the votes that its own device casts.
    public static bool CastsOn(ClusterNode node) => node.VoteFlags?.HasFlag(VoteQuorumFlags.DeviceCastsVote) != false;

    // Whether the device's vote can be counted on when nodes come back. Where its algorithm votes for the present
    // members and they have no vote, its server cannot be reached, or another side has the vote.
    private bool DeviceComesTo(ClusterNode[] side) =>
        count.HasDevice
        && (count.DeviceCasts
            || (count.Has(VoteQuorumFlags.DeviceAlive) && DeviceVotesFor(count.Members) == false
                && DeviceVotesFor(side) == true));

    // Whether there is an order, with pauses, in which these can leave and the others stay quorate. last_man_standing
    // forgets the nodes that left when its window is over, and each ring has a tie breaker of its own.
    private bool CanStayInOrder(ClusterNode[] left, ClusterNode[] leaving)
    {
        bool forgets = count.Has(VoteQuorumFlags.LastManStanding) && !KeepsNeeded;
        if (!forgets && !count.Has(VoteQuorumFlags.AutoTieBreaker))
        {
            return false;
        }

        if (leaving.Length > MostInOrder)
        {
            return forgets;
        }

        HashSet<int> seen = [];
        return Try((1 << leaving.Length) - 1, count.Reported.Expected);

        // present: a bit for each that has not left yet.
        bool Try(int present, long expected)
        {
            if (present == 0)
            {
                return true;
            }

            if (!seen.Add(present))
            {
                return false;
            }

            ClusterNode[] before = Ring(present);
            for (int i = 0; i < leaving.Length; i++)
            {
                int rest = present & ~(1 << i);
                if (rest == present)
                {
                    continue;
                }

                ClusterNode[] after = Ring(rest);
                long votes = count.Sum(after);
                bool isTie = IsTie(votes, expected) || IsNearTie(votes, expected);
                if ((HasEnough(after, votes, expected) || (isTie && Breaks(before, after)))
                    && Try(rest, forgets ? votes : expected))
                {
                    return true;
                }
            }

            return false;
        }

        ClusterNode[] Ring(int present) => [.. left, .. leaving.Where((_, i) => (present & (1 << i)) != 0)];
    }
}
