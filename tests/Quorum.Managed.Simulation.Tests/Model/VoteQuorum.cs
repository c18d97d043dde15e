namespace Quorum.Managed.Simulation.Tests;

// Whether a daemon is quorate: protocol-docs/daemon-behaviour.md, "Who is quorate".
internal sealed class VoteQuorum(Daemon daemon)
{
    // The longest time that a quorum device takes to vote.
    public const int LongestVoteSeconds = 5;

    private static readonly TimeSpan LastManWindow = TimeSpan.FromSeconds(3);

    public bool IsQuorate { get; private set; }

    // The same before the present ring. A node that was not quorate takes over the expected votes of one that was.
    public bool WasQuorate { get; private set; }

    public int Expected { get; private set; } = daemon.Node.Configuration.AllVotes;

    // runtime.votequorum.ev_barrier: protocol-docs/cmap.md, "A refused reload".
    public int Barrier { get; private set; } = daemon.Node.Configuration.AllVotes;

    // The ring of the last quorum notification.
    public Ring? Ring { get; private set; }

    private Configuration Configuration => daemon.Node.Configuration;

    // A quorum device takes its time to vote when nodes have left.
    public TimeSpan TimeToSynchronise(NodeSet left) => Configuration.Option == VoteOption.Device && left.Count > 0
        ? Chance.Seconds(0.6, Chance.Of(0.6, LongestVoteSeconds))
        : Chance.Milliseconds(5, Chance.Of(30, 150));

    public void NoteQuorum() => WasQuorate = daemon.IsSynchronising ? WasQuorate : IsQuorate;

    public void RingEntered(NodeSet joined, NodeSet left)
    {
        // A no can come before the node list, with the ring before.
        if (IsQuorate && !HasEnoughVotes(daemon.Totem.Ring.Members - joined) && Chance.OneIn(2)
            && Configuration.Option != VoteOption.Device)
        {
            Tell(isQuorate: false);
        }

        daemon.Each<QuorumSession>(session => session.TellNodes(joined, left));
        daemon.Each<VoteQuorumSession>(static session => session.TellNodes());
    }

    public void Synchronise(bool wasAnyQuorate, int? expectedByQuorate)
    {
        Ring ring = Ring = daemon.Totem.Ring;
        Expected = Math.Max(WasQuorate ? Expected : expectedByQuorate ?? Expected, Configuration.VotesOf(ring.Members));
        bool waits = Configuration.Option is VoteOption.WaitForAll or VoteOption.TwoNode
            && !wasAnyQuorate && ring.Members != Configuration.All;
        Tell(HasEnoughVotes(ring.Members) && !waits);
        if (Configuration.Option == VoteOption.LastManStanding && IsQuorate)
        {
            Scheduler.After(LastManWindow, () =>
                Expected = daemon.Totem.Ring == ring ? Math.Max(2, ring.Members.Count) : Expected);
        }
    }

    // corosync-quorumtool -e, with the votes that the ring has.
    public void ExpectPresentVotes()
    {
        Expected = Barrier = Configuration.VotesOf(Ring!.Members);
        daemon.Node.JudgeRing();
        Tell(isQuorate: true);
    }

    // A node that accepts a list with other votes than it expects makes all members expect them.
    public void Reload()
    {
        int votes = Barrier = Configuration.AllVotes;
        if (votes != Expected)
        {
            Expect(votes);
            NodeSet listed = Configuration.All;
            daemon.Totem.Send(member =>
            {
                if (listed.Has(member.Node.Id))
                {
                    member.Votes.Expect(votes);
                }
            });
        }
    }

    private void Expect(int votes)
    {
        Expected = Barrier = votes;
        daemon.Node.JudgeRing();
        if (!daemon.IsSynchronising && HasEnoughVotes(Ring!.Members) != IsQuorate)
        {
            daemon.Node.Cluster.Disturb();
            Tell(!IsQuorate);
        }
    }

    private bool HasEnoughVotes(NodeSet members)
    {
        int twice = 2 * Configuration.VotesOf(members);
        return Configuration.Option switch
        {
            VoteOption.TwoNode or VoteOption.NoProvider => true,
            VoteOption.TieBreaker => twice > Expected || (twice == Expected && members.Has(1)),
            VoteOption.Device when !Configuration.IsDeviceDown =>
                twice > Configuration.Nodes || (twice == Configuration.Nodes && members.Has(1)),
            _ => twice > Expected,
        };
    }

    private void Tell(bool isQuorate)
    {
        (IsQuorate, daemon.ReportedAt) = (isQuorate, Scheduler.Now);
        daemon.Each<QuorumSession>(static session => session.TellQuorum());
        if (!daemon.IsSynchronising)
        {
            daemon.Each<VoteQuorumSession>(static session => session.TellQuorum());
        }
    }
}
