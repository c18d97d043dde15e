using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// What <see cref="CorosyncConnection.Dispatch"/> calls on a connection of model V1 (<c>quorum_model_v1_data_t</c>).
/// </summary>
/// <remarks>
/// Set both, one or none of them. An event without a callback is dropped, and counts as handled. If the daemon sends
/// both events, the node list comes before the quorum state. Callbacks run on the thread that dispatches, outside of
/// any lock, and the library allocates nothing for them. Source: quorum_model_initialize(3).
/// </remarks>
public sealed record QuorumCallbacks
{
    /// <summary>
    /// Called at the start of tracking, when the membership changes, and when this node gains or loses quorum. It is
    /// not called if only the votes change. Defaults to <see langword="null"/>.
    /// </summary>
    public QuorumChangedCallback? QuorumChanged { get; init; }

    /// <summary>
    /// Called at the start of tracking and whenever the membership changes. Defaults to <see langword="null"/>.
    /// </summary>
    public NodeListChangedCallback? NodeListChanged { get; init; }
}

/// <summary>
/// Called by <see cref="CorosyncConnection.Dispatch"/> for the quorum state of model V1
/// (<c>quorum_v1_quorum_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection, with its <see cref="QuorumConnection.Context"/>. Any of its members may be called, Dispatch and
/// Dispose too.
/// </param>
/// <param name="notification">The state. Its list is valid during the call only.</param>
public delegate void QuorumChangedCallback(QuorumConnection connection, QuorumChangedEvent notification);

/// <summary>
/// Called by <see cref="CorosyncConnection.Dispatch"/> for a change of membership, model V1
/// (<c>quorum_v1_nodelist_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection, with its <see cref="QuorumConnection.Context"/>. Any of its members may be called, Dispatch and
/// Dispose too.
/// </param>
/// <param name="notification">The membership. Its lists are valid during the call only.</param>
public delegate void NodeListChangedCallback(QuorumConnection connection, NodeListChangedEvent notification);

/// <summary>
/// What <see cref="CorosyncConnection.Dispatch"/> calls on a connection of model V0 (<c>quorum_callbacks_t</c>).
/// </summary>
/// <remarks>
/// An event without a callback is taken and dropped, and counts as handled. Callbacks run on the thread that
/// dispatches, outside of any lock, and the library allocates nothing for them. Source: quorum_initialize(3).
/// </remarks>
public sealed record QuorumCallbacksV0
{
    /// <inheritdoc cref="QuorumCallbacks.QuorumChanged"/>
    public QuorumChangedV0Callback? QuorumChanged { get; init; }
}

/// <summary>
/// Called by <see cref="CorosyncConnection.Dispatch"/> for the quorum state of model V0
/// (<c>quorum_notification_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection, with its <see cref="QuorumConnection.Context"/>. Any of its members may be called, Dispatch and
/// Dispose too.
/// </param>
/// <param name="notification">The state. Its list is valid during the call only.</param>
public delegate void QuorumChangedV0Callback(QuorumConnection connection, QuorumChangedV0Event notification);
