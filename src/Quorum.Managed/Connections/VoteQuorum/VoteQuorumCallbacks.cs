using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for a <see cref="VoteQuorumConnection"/>
/// (<c>votequorum_callbacks_t</c>).
/// </summary>
/// <remarks>
/// All callbacks are optional. If a notification has no callback, it is discarded and counts as handled. Callbacks run
/// on the thread that calls <c>Dispatch</c>, and the library holds no lock while they run. The library allocates no
/// memory to call them. See votequorum_initialize(3).
/// </remarks>
public sealed record VoteQuorumCallbacks
{
    /// <summary>
    /// Called when this node gains or loses quorum, and when the cluster's membership changes. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    /// <remarks>
    /// It is also called with the current state when you call <see cref="VoteQuorumConnection.TrackStart"/> with
    /// <see cref="TrackFlags.Current"/> or <see cref="TrackFlags.Changes"/>. <see cref="TrackFlags.ChangesOnly"/> alone
    /// does not have this effect.
    /// </remarks>
    public VoteQuorumChangedCallback? QuorumChanged { get; init; }

    /// <summary>
    /// Called whenever the cluster's number of expected votes is set, even if the number stays the same. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    public VoteQuorumExpectedVotesCallback? ExpectedVotesChanged { get; init; }

    /// <summary>
    /// Called when the cluster's membership changes, before <see cref="QuorumChanged"/> is called. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    /// <remarks>
    /// It is also called with the current membership when you call <see cref="VoteQuorumConnection.TrackStart"/> with
    /// <see cref="TrackFlags.Current"/> or <see cref="TrackFlags.Changes"/>. <see cref="TrackFlags.ChangesOnly"/> alone
    /// does not have this effect.
    /// </remarks>
    public VoteQuorumNodeListCallback? NodeListChanged { get; init; }
}

/// <summary>
/// A callback that receives the quorum state from <see cref="CorosyncConnection.Dispatch"/>
/// (<c>votequorum_quorum_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may call any of its methods, including <c>Dispatch</c>
/// and <c>Dispose</c>.
/// </param>
/// <param name="notification">The quorum state. Its list of nodes is valid only until the callback returns.</param>
public delegate void VoteQuorumChangedCallback(
    VoteQuorumConnection connection, VoteQuorumChangedEvent notification);

/// <summary>
/// A callback that receives the number of expected votes from <see cref="CorosyncConnection.Dispatch"/>
/// (<c>votequorum_expectedvotes_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may call any of its methods, including <c>Dispatch</c>
/// and <c>Dispose</c>.
/// </param>
/// <param name="notification">The notification, which contains the number of expected votes.</param>
public delegate void VoteQuorumExpectedVotesCallback(
    VoteQuorumConnection connection, VoteQuorumExpectedVotesEvent notification);

/// <summary>
/// A callback that receives the cluster's membership from <see cref="CorosyncConnection.Dispatch"/>
/// (<c>votequorum_nodelist_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may call any of its methods, including <c>Dispatch</c>
/// and <c>Dispose</c>.
/// </param>
/// <param name="notification">The membership. Its list of nodes is valid only until the callback returns.</param>
public delegate void VoteQuorumNodeListCallback(
    VoteQuorumConnection connection, VoteQuorumNodeListEvent notification);
