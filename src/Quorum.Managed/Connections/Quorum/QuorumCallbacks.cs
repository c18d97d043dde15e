using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for a <see cref="QuorumConnection"/> that uses
/// model V1, the default interface of the quorum service (<c>quorum_model_v1_data_t</c>).
/// </summary>
/// <remarks>
/// <para>
/// Both callbacks are optional. If a notification has no callback, it is discarded and counts as handled. Callbacks run
/// on the thread that calls <c>Dispatch</c>, and the library holds no lock while they run. The library allocates no
/// memory to call them.
/// </para>
/// <para>
/// If corosync sends both notifications for a change, <see cref="NodeListChanged"/> is called before
/// <see cref="QuorumChanged"/>. See quorum_model_initialize(3).
/// </para>
/// </remarks>
public sealed record QuorumCallbacks
{
    /// <summary>
    /// Called when this node gains or loses quorum, and when the cluster's membership changes. It is not called if only
    /// the votes change. Defaults to <see langword="null"/>.
    /// </summary>
    /// <remarks>
    /// It is also called with the current state when you call <see cref="QuorumConnection.TrackStart"/> with
    /// <see cref="TrackFlags.Current"/> or <see cref="TrackFlags.Changes"/>. <see cref="TrackFlags.ChangesOnly"/> alone
    /// does not have this effect.
    /// </remarks>
    public QuorumChangedCallback? QuorumChanged { get; init; }

    /// <summary>Called when the cluster's membership changes. Defaults to <see langword="null"/>.</summary>
    /// <remarks>
    /// It is also called with the current membership when you call <see cref="QuorumConnection.TrackStart"/> with
    /// <see cref="TrackFlags.Current"/> or <see cref="TrackFlags.Changes"/>. <see cref="TrackFlags.ChangesOnly"/> alone
    /// does not have this effect.
    /// </remarks>
    public NodeListChangedCallback? NodeListChanged { get; init; }
}

/// <summary>
/// A callback that receives the quorum state from <see cref="CorosyncConnection.Dispatch"/>, on a connection that uses
/// model V1, the default interface of the quorum service (<c>quorum_v1_quorum_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may read its <see cref="QuorumConnection.Context"/> and
/// call any of its methods, including <c>Dispatch</c> and <c>Dispose</c>.
/// </param>
/// <param name="notification">The quorum state. Its list of members is valid only until the callback returns.</param>
public delegate void QuorumChangedCallback(QuorumConnection connection, QuorumChangedEvent notification);

/// <summary>
/// A callback that receives the cluster's membership from <see cref="CorosyncConnection.Dispatch"/>, on a connection
/// that uses model V1, the default interface of the quorum service (<c>quorum_v1_nodelist_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may read its <see cref="QuorumConnection.Context"/> and
/// call any of its methods, including <c>Dispatch</c> and <c>Dispose</c>.
/// </param>
/// <param name="notification">The membership. Its lists of nodes are valid only until the callback returns.</param>
public delegate void NodeListChangedCallback(QuorumConnection connection, NodeListChangedEvent notification);

/// <summary>
/// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for a <see cref="QuorumConnection"/> that uses
/// model V0, the older interface of the quorum service (<c>quorum_callbacks_t</c>).
/// </summary>
/// <remarks>
/// If a notification has no callback, it is discarded and counts as handled. Callbacks run on the thread that calls
/// <c>Dispatch</c>, and the library holds no lock while they run. The library allocates no memory to call them. See
/// quorum_initialize(3).
/// </remarks>
public sealed record QuorumCallbacksV0
{
    /// <inheritdoc cref="QuorumCallbacks.QuorumChanged"/>
    public QuorumChangedV0Callback? QuorumChanged { get; init; }
}

/// <summary>
/// A callback that receives the quorum state from <see cref="CorosyncConnection.Dispatch"/>, on a connection that uses
/// model V0, the older interface of the quorum service (<c>quorum_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may read its <see cref="QuorumConnection.Context"/> and
/// call any of its methods, including <c>Dispatch</c> and <c>Dispose</c>.
/// </param>
/// <param name="notification">The quorum state. Its list of members is valid only until the callback returns.</param>
public delegate void QuorumChangedV0Callback(QuorumConnection connection, QuorumChangedV0Event notification);
