using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// A notification that a key in corosync's configuration or statistics was added, changed or deleted. It is immutable.
/// </summary>
/// <param name="Tracker">
/// The id of the tracker that reported the change, as returned by <see cref="CmapConnection.TrackAdd"/>. If several
/// trackers match the key, each sends its own notification.
/// </param>
/// <param name="Key">The name of the key.</param>
/// <param name="Change">Whether the key was added, changed or deleted.</param>
/// <param name="NewValue">The value after the change, or <see langword="null"/> if the key was deleted.</param>
/// <param name="OldValue">The value before the change, or <see langword="null"/> if the key was added.</param>
/// <remarks>See cmap_track_add(3).</remarks>
public sealed record CmapChange(
    ulong Tracker, string Key, CmapChanges Change, CmapValue? NewValue, CmapValue? OldValue);

/// <summary>
/// A callback that <see cref="CorosyncConnection.Dispatch"/> calls when a key that you track is added, changed or
/// deleted (<c>cmap_notify_fn_t</c>).
/// </summary>
/// <param name="connection">
/// The connection that received the notification. The callback may call any of its methods, including <c>Dispatch</c>
/// and <c>Dispose</c>.
/// </param>
/// <param name="change">The key and how it changed.</param>
public delegate void CmapChangedCallback(CmapConnection connection, CmapChange change);
