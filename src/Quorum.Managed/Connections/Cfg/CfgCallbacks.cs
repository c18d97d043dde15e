using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for a <see cref="CfgConnection"/>
/// (<c>corosync_cfg_callbacks_t</c>).
/// </summary>
/// <remarks>
/// If a notification has no callback, it is discarded and counts as handled. Callbacks run on the thread that calls
/// <c>Dispatch</c>, and the library holds no lock while they run. See corosync_cfg_initialize(3).
/// </remarks>
public sealed record CfgCallbacks
{
    /// <summary>
    /// Called when someone asks corosync on this node to shut down, provided that you have called
    /// <see cref="CfgConnection.TrackStart"/>. Approve or refuse the shutdown with
    /// <see cref="CfgConnection.ReplyToShutdown"/>. Defaults to <see langword="null"/>.
    /// </summary>
    public ShutdownRequestedCallback? ShutdownRequested { get; init; }
}

/// <summary>
/// A callback that <see cref="CorosyncConnection.Dispatch"/> calls when corosync asks whether it may shut down
/// (<c>corosync_cfg_shutdown_callback_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the shutdown request. The callback may call any of its methods, in particular
/// <see cref="CfgConnection.ReplyToShutdown"/>.
/// </param>
/// <param name="notification">The shutdown request, which specifies what kind of shutdown was requested.</param>
public delegate void ShutdownRequestedCallback(CfgConnection connection, TestShutdownEvent notification);

/// <summary>
/// A notification that someone has asked corosync on this node to shut down, and that corosync is waiting for your
/// approval. Reply exactly once with <see cref="CfgConnection.ReplyToShutdown"/>. If you do not reply in time, corosync
/// keeps running. A forced shutdown does not need your approval.
/// </summary>
/// <param name="Flags">The kind of shutdown that was requested.</param>
/// <remarks>
/// The time limit for the reply is corosync's setting <c>cfg.shutdown_timeout</c>, which defaults to 5 s. See
/// corosync_cfg_initialize(3), and "Shutdown" in protocol-docs/cfg.md in the repository.
/// </remarks>
public sealed record ShutdownRequested(CfgShutdownFlags Flags);
