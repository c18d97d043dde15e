using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for a <see cref="CpgConnection"/>
/// (<c>cpg_model_v1_data_t</c>).
/// </summary>
/// <remarks>
/// <para>
/// All callbacks are optional. If a notification has no callback, it is discarded and counts as handled. Callbacks run
/// on the thread that calls <c>Dispatch</c>, and the library holds no lock while they run. The library allocates no
/// memory to call them, except to reassemble a message that arrives in fragments.
/// </para>
/// <para>
/// A callback may call any method of the connection, including <c>Dispatch</c> and <c>Dispose</c>. See
/// cpg_model_initialize(3).
/// </para>
/// </remarks>
public sealed record CpgCallbacks
{
    /// <summary>
    /// Called for each message to the group, including the messages that this process sends. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    public CpgMessageCallback? MessageReceived { get; init; }

    /// <summary>
    /// Called when processes join or leave the group. The first call reports that this process has joined. Defaults to
    /// <see langword="null"/>.
    /// </summary>
    public CpgGroupChangedCallback? GroupChanged { get; init; }

    /// <summary>
    /// Called when nodes join or leave the cluster's membership, even if this connection is not in a group. It is also
    /// called with the current membership when this process joins a group. Defaults to <see langword="null"/>.
    /// </summary>
    public CpgRingChangedCallback? RingChanged { get; init; }
}

/// <summary>
/// A callback that <see cref="CorosyncConnection.Dispatch"/> calls for each message to the group
/// (<c>cpg_deliver_fn_t</c>).
/// </summary>
/// <param name="connection">The connection that received the message.</param>
/// <param name="message">The message and its sender. The data is valid only until the callback returns.</param>
public delegate void CpgMessageCallback(CpgConnection connection, CpgMessageEvent message);

/// <summary>
/// A callback that <see cref="CorosyncConnection.Dispatch"/> calls when processes join or leave the group
/// (<c>cpg_confchg_fn_t</c>).
/// </summary>
/// <param name="connection">The connection that received the notification.</param>
/// <param name="change">
/// The group's members, and the processes that joined or left. These lists are valid only until the callback returns.
/// </param>
public delegate void CpgGroupChangedCallback(CpgConnection connection, CpgChangedEvent change);

/// <summary>
/// A callback that <see cref="CorosyncConnection.Dispatch"/> calls when nodes join or leave the cluster's membership
/// (<c>cpg_totem_confchg_fn_t</c>).
/// </summary>
/// <param name="connection">The connection that received the notification.</param>
/// <param name="ring">
/// The ring id and the nodes of the new membership. The list of nodes is valid only until the callback returns.
/// </param>
public delegate void CpgRingChangedCallback(CpgConnection connection, CpgRingEvent ring);
