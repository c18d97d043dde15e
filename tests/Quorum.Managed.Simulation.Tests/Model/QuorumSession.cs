using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// A connection to the quorum service: protocol-docs/quorum-messages.md. It notes in its client what it has said.
internal sealed class QuorumSession(Client client, Daemon daemon) : Session(client, daemon, Service.Quorum)
{
    // The rings that it has reported, the oldest first.
    private readonly List<Ring> _reported = [];
    private bool _tracks;

    // Model V0 has no node lists.
    private bool _isV0;
    private Moment? _firstAnswerAt;
    private Moment _clockSetBefore;

    // The rings of the last node list and of the last quorum notification that the client has read.
    private ulong _readList;
    private ulong _readQuorum;

    // The same two were equal before the last event that it has read, and may not have looked at yet.
    private bool _wasConsistent;
    private (Moment At, ulong Ring)? _question;

    public Moment TrackedAt { get; private set; }

    // When its monitor first published a yes that it got here.
    public Moment? ConfirmedAt { get; set; }

    // When its monitor last said that corosync has stalled.
    public Moment? NamedStallAt { get; set; }

    public bool HasConfirmed => ConfirmedAt is not null;

    public Ring? RingBefore(Ring ring) => _reported.ElementAtOrDefault(_reported.LastIndexOf(ring) - 1);

    public void TellNodes(NodeSet joined, NodeSet left)
    {
        Ring ring = Daemon.Totem.Ring;
        if (_tracks && !_isV0)
        {
            Report(ring);
            Client.Listed = (ring, Scheduler.Now);
            Client.RingOfLoss = left.Count > 0 ? ring.Sequence : Client.RingOfLoss;
            Tell(
                to => new NodeListChangedEvent(ring.Id, ring.Members.Ids, joined.Ids, left.Ids).WriteTo(to),
                () => _readList = ring.Sequence);

            // A monitor knows of the device only when it has read the configuration. A lease needs only the majority.
            Configuration configuration = Daemon.Node.Cluster.Configuration;
            bool isLeased = Client.Published?.Options.Assurance == QuorumAssurance.Leased;
            if (left.Count > 0 && configuration.Option == VoteOption.Device && Client.KnowsVotes
                && !(isLeased && configuration.IsExclusive(ring.Members)))
            {
                Refuse();
            }
        }
    }

    public void TellQuorum()
    {
        Ring ring = Daemon.Votes.Ring!;
        if (_tracks)
        {
            bool isQuorate = Daemon.Votes.IsQuorate;
            Report(ring);
            Client.Listed = _isV0 ? (ring, Scheduler.Now) : Client.Listed;
            Client.HasHeardNo |= !isQuorate;
            Tell(
                to => _isV0
                    ? new QuorumChangedV0Event(isQuorate, ring.Sequence, ring.Members.Ids).WriteTo(to)
                    : new QuorumChangedEvent(isQuorate, ring.Id, ring.Members.Ids).WriteTo(to),
                () => (_readQuorum, _readList) = (ring.Sequence, _isV0 ? ring.Sequence : _readList));
            Client.IsRefused = false;
            if (!Daemon.Votes.IsQuorate)
            {
                Refuse();
            }
        }
    }

    protected override int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer)
    {
        if (id == QuorumRequestIds.GetQuorate)
        {
            Client.HasHeardNo |= !Daemon.Votes.IsQuorate;
            NoteAnswer();
            return new GetQuorateResponse(CorosyncError.Ok, Daemon.Votes.IsQuorate).WriteTo(answer);
        }

        if (id == QuorumRequestIds.TrackStart)
        {
            bool isMain = Client != Client.Process.SecondClient && Client != Client.Process.QuestionClient;
            (_tracks, Client.Tracker) = (true, this);
            Client.Process.ConnectedAt = isMain ? Scheduler.Now : Client.Process.ConnectedAt;
            (TrackedAt, Client.Trackers) = (Scheduler.Now, Client.Trackers + 1);
            Client.FirstRing = (Daemon.Totem.Ring, Daemon.IsSynchronising);

            // Each single question begins with no knowledge.
            bool isNew = Client == Client.Process.QuestionClient;
            Client.FirstConnectedAt = isNew ? Scheduler.Now : Client.FirstConnectedAt ?? Scheduler.Now;
            _clockSetBefore = Daemon.Node.Machine.WallClockSetAt;
            Client.KnowsVotes = Client.IsConnecting = false;
            TellNodes(default, default);
            TellQuorum();
            Daemon.Node.Cluster.Note(Occasion.MonitorConnects, Daemon.Node);
            return new StatusResponse(QuorumResponseIds.TrackStart, CorosyncError.Ok).WriteTo(answer);
        }

        QuorumType type =
            Daemon.Node.Cluster.Configuration.Option == VoteOption.NoProvider ? QuorumType.Free : QuorumType.Set;
        if (id != GetQuorumTypeRequest.Id && Daemon.Node.Cluster.Configuration.IsOld)
        {
            return new QuorumTypeResponse(QuorumResponseIds.ModelGetType, CorosyncError.InvalidParam, type)
                .WriteTo(answer);
        }

        _isV0 = id == GetQuorumTypeRequest.Id;
        int response = _isV0 ? GetQuorumTypeRequest.ResponseId : QuorumResponseIds.ModelGetType;
        return new QuorumTypeResponse(response, CorosyncError.Ok, type).WriteTo(answer);
    }

    protected override void OnSent(int id)
    {
        Scheduler.IsLeaseStep |= Client.IsElection;
        _question = _wasConsistent || _readList == _readQuorum ? (Scheduler.Now, _readQuorum) : null;
    }

    protected override void OnLookForEvent() => _wasConsistent = _readList == _readQuorum;

    protected override void OnEnded()
    {
        if (_tracks)
        {
            Refuse();
        }
    }

    private void Report(Ring ring)
    {
        if (!(_reported.LastOrDefault()?.Sequence >= ring.Sequence))
        {
            _reported.Add(ring);
        }
    }

    private void Refuse() => (Client.RefusedAt, Client.IsRefused) = (Scheduler.Now, true);

    private void NoteAnswer()
    {
        _firstAnswerAt ??= Scheduler.Now;
        if (Daemon.Votes.IsQuorate && _question is { } question)
        {
            Client.Yes = question;

            // docs/guarantees.md: a monitor that connects after a stall knows it only from the record. It
            // overlooks the stall if that is older than corosync's timeouts, or if the wall clock was set between the
            // stall and the connecting. If it first connects after a suspension, any totem token convinces it. Every
            // monitor is misled by a clock that is set during the stall and again after it. With a RecoverySettleTime,
            // or a daemon that keeps no record, only the time counts. That is 30 s without the timeouts. A record
            // that is cleared before this connection has read it shows no stall.
            Node node = Daemon.Node;
            TimeSpan? time = Client.Published?.Options.RecoverySettleTime
                ?? (node.Cluster.Configuration.IsOld ? node.Timing.Exclusion + TimeSpan.FromSeconds(1) : null);

            // With a RecoverySettleTime, a connection that is made after a stall knows nothing of it.
            Moment? watchedSince = Client.Published?.Options.RecoverySettleTime is not null
                && Daemon.Outdated is (_, _, true) ? TrackedAt : Client.FirstConnectedAt;
            bool isOutdated = Daemon.Outdated is var (ring, wokeAt, isRecorded) && ring == Daemon.Totem.Ring
                && (isRecorded || !(Client.FirstConnectedAt > wokeAt && Daemon.Totem.CountedTokenAt > wokeAt))
                && (time is not { } settle
                    || (watchedSince <= wokeAt && question.At - wokeAt < settle * 0.8))
                && (!Daemon.HasForgottenStall || NamedStallAt > wokeAt)
                && (Client.Readings.KnowsTiming || question.At - wokeAt < TimeSpan.FromSeconds(29))
                && _firstAnswerAt - wokeAt < node.Timing.Token + node.Timing.Consensus
                && (Daemon.WasClockSetInStall ? node.Machine.WallClockSetAt : _clockSetBefore) <= wokeAt;
            Client.CurrentYesAskedAt = isOutdated ? Client.CurrentYesAskedAt : question.At;
        }
    }
}
