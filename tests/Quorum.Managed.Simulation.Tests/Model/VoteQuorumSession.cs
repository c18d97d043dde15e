using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.VoteQuorum;

namespace Quorum.Managed.Simulation.Tests;

// A connection to votequorum, with as much as a monitor reads for IncludeVotes.
internal sealed class VoteQuorumSession(Client client, Daemon daemon) : Session(client, daemon, Service.VoteQuorum)
{
    private bool _tracks;
    private Moment _trackedAt;

    public void TellNodes()
    {
        Ring ring = Daemon.Totem.Ring;
        if (_tracks)
        {
            Tell(to => new VoteQuorumNodeListEvent(0, ring.Id, ring.Members.Ids).WriteTo(to));
        }
    }

    public void TellQuorum()
    {
        if (_tracks)
        {
            Tell(to => new VoteQuorumChangedEvent(Daemon.Votes.IsQuorate, 0, []).WriteTo(to));
        }
    }

    protected override int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer)
    {
        if (id == GetInfoRequest.Id)
        {
            WhenAnswerIsTaken(() => HasWorked |= Daemon.ServesSince < _trackedAt);
            VoteQuorumInfo info = new()
            {
                NodeId = new NodeId((uint)Daemon.Node.Id),
                TotalVotes = (uint)Daemon.Node.Cluster.Configuration.VotesOf(Daemon.Votes.Ring!.Members),
            };
            return new GetInfoResponse(CorosyncError.Ok, info).WriteTo(answer);
        }

        (_tracks, _trackedAt) = (true, Scheduler.Now);
        BeginsToServe(Tests.Purpose.Votes);
        TellNodes();
        if (!Daemon.IsSynchronising)
        {
            TellQuorum();
        }

        return new StatusResponse(VoteQuorumTrackStartRequest.ResponseId, CorosyncError.Ok).WriteTo(answer);
    }
}
