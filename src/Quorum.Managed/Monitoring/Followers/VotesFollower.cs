using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.VoteQuorum;

namespace Quorum.Managed;

// Reads the votes of the partition from votequorum.
internal sealed class VotesFollower(
    QuorumMonitorOptions options, TimeProvider time, Action<ServiceReading> onRead)
    : ServiceFollower<VoteQuorumConnection, VoteQuorumNotification>(ClusterPartKind.Votes, options, time, onRead)
{
    private RingId? _ring;

    // Between the node list and the quorum notification, getinfo still answers with the old votes.
    private bool _isChanging;

    protected override TimeSpan Quiet => TimeSpan.Zero;

    protected override ValueTask<VoteQuorumConnection> ConnectAsync(CancellationToken cancellationToken) =>
        VoteQuorumConnection.ConnectAsync(ServiceOptions.Of<VoteQuorumConnectionOptions>(Connection), cancellationToken);

    protected override ValueTask TrackAsync(VoteQuorumConnection connection, CancellationToken cancellationToken)
    {
        _ring = null;
        _isChanging = true;
        return connection.TrackStartAsync(TrackFlags.Changes, 0, cancellationToken);
    }

    protected override IAsyncEnumerable<VoteQuorumNotification> NotificationsOf(
        VoteQuorumConnection connection, CancellationToken cancellationToken) =>
        connection.ReadNotificationsAsync(cancellationToken);

    protected override bool Note(VoteQuorumNotification notification)
    {
        switch (notification)
        {
            case VoteQuorumNodeListChanged list:
                _ring = list.RingId;
                _isChanging = true;
                return false;
            case VoteQuorumChanged:
                _isChanging = false;
                return true;
            default:
                return true;
        }
    }

    // The answer may have the votes of the new ring.
    protected override bool Outdates(VoteQuorumNotification notification) => notification is VoteQuorumNodeListChanged;

    protected override async ValueTask<ServiceReading?> ReadAsync(
        VoteQuorumConnection connection, DateTimeOffset now, CancellationToken cancellationToken)
    {
        // The service is asked during a change as well, because only a request shows that it has stopped answering. Its
        // answer may describe the old membership.
        VoteQuorumInfo own = await connection.GetInfoAsync(default, cancellationToken).ConfigureAwait(false)
            ?? throw QuorumErrors.Refused<GetInfoRequest, GetInfoResponse>(CorosyncError.NotExist);
        return _isChanging
            ? null
            : new VotesReading(new ClusterPart(ClusterPartKind.Votes, now, null), _ring, ClusterVotes.Of(own));
    }

    protected override ServiceReading Missing(ClusterPart part) => new VotesReading(part, null, null);
}
