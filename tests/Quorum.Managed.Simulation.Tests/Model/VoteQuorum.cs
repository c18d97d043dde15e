namespace Quorum.Managed.Simulation.Tests;

// Whether a daemon is quorate: protocol-docs/daemon-behaviour.md, "Who is quorate".
internal sealed class VoteQuorum(Daemon daemon)
{
    // The longest time that a quorum device takes to vote.
    public const int LongestVoteSeconds = 5;

    private static readonly TimeSpan LastManWindow = TimeSpan.FromSeconds(3);

    private readonly Configuration _configuration = daemon.Node.Cluster.Configuration;
    private int _expected = daemon.Node.Cluster.Configuration.AllVotes;

    public bool IsQuorate { get; private set; }

    // The ring of the last quorum notification.
    public Ring? Ring { get; private set; }

    // A quorum device takes its time to vote when nodes have left.
    public TimeSpan TimeToSynchronise(NodeSet left) => _configuration.Option == VoteOption.Device && left.Count > 0
        ? Chance.Seconds(0.6, Chance.Of(0.6, LongestVoteSeconds))
        : Chance.Milliseconds(5, Chance.Of(30, 150));

    public void RingEntered(NodeSet joined, NodeSet left)
    {
        // A no can come before the node list, with the ring before.
        if (IsQuorate && !HasEnoughVotes(daemon.Totem.Ring.Members - joined) && Chance.OneIn(2)
            && _configuration.Option != VoteOption.Device)
        {
            Tell(isQuorate: false);
        }

        daemon.Each<QuorumSession>(session => session.TellNodes(joined, left));
        daemon.Each<VoteQuorumSession>(static session => session.TellNodes());
    }

    public void Synchronise(bool wasAnyQuorate)
    {
        Ring ring = Ring = daemon.Totem.Ring;
        _expected = Math.Max(_expected, _configuration.VotesOf(ring.Members));
        bool waits = _configuration.Option is VoteOption.WaitForAll or VoteOption.TwoNode
            && !wasAnyQuorate && ring.Members != _configuration.All;
        Tell(HasEnoughVotes(ring.Members) && !waits);
        if (_configuration.Option == VoteOption.LastManStanding && IsQuorate)
        {
            Scheduler.After(LastManWindow, () =>
                _expected = daemon.Totem.Ring == ring ? Math.Max(2, ring.Members.Count) : _expected);
        }
    }

    // corosync-quorumtool -e, with the votes that the ring has.
    public void ExpectPresentVotes()
    {
        _expected = _configuration.VotesOf(Ring!.Members);
        Tell(isQuorate: true);
    }

    private bool HasEnoughVotes(NodeSet members)
    {
        int twice = 2 * _configuration.VotesOf(members);
        return _configuration.Option switch
        {
            VoteOption.TwoNode or VoteOption.NoProvider => true,
            VoteOption.TieBreaker => twice > _expected || (twice == _expected && members.Has(1)),
            VoteOption.Device when !_configuration.IsDeviceDown =>
                twice > _configuration.Nodes || (twice == _configuration.Nodes && members.Has(1)),
            _ => twice > _expected,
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
