using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The options of a <see cref="CpgConnection"/>, which specify how it connects to corosync, which callbacks it calls,
/// and how this process appears to the other members of the group. The options are immutable, and are validated when
/// you connect.
/// </summary>
/// <remarks>
/// <see cref="CorosyncConnectionOptions.MaxMessageSize"/> has no effect on this type of connection, whose ring buffers
/// always have 1 MiB each. They cannot be smaller, because any member may send a message of that size. They cannot be
/// larger, because a larger message could crash corosync on all nodes.
/// </remarks>
public sealed record CpgConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>The highest value allowed for <see cref="MaxReceivedMessageSize"/>, in bytes (1 GiB).</summary>
    public const int LargestReceivedMessageSize = 1 << 30;

    /// <summary>
    /// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls for messages and membership changes.
    /// <see cref="CpgConnection.ReadNotificationsAsync"/> does not need them. Defaults to <see langword="null"/>.
    /// </summary>
    public CpgCallbacks? Callbacks { get; init; }

    /// <summary>
    /// The number that distinguishes this process from other members of the group on the same node. Defaults to
    /// <see langword="null"/>, which normally uses the operating system's process id. If that id might not be unique, a
    /// random number is used instead.
    /// </summary>
    /// <remarks>
    /// <para>The random number is greater than 2147483647. It is used in these cases:</para>
    /// <list type="bullet">
    /// <item><description>
    /// corosync runs in a PID namespace that this process cannot see.
    /// </description></item>
    /// <item><description>
    /// A member on this node already uses the process id.
    /// </description></item>
    /// <item><description>
    /// This process has abandoned an earlier attempt to join the group, for example after a timeout.
    /// </description></item>
    /// </list>
    /// <para>
    /// If you set a number that a member on this node already uses, joining fails with
    /// <see cref="CorosyncError.Exist"/>.
    /// </para>
    /// </remarks>
    public uint? ProcessId { get; init; }

    /// <summary>
    /// The maximum size in bytes of a long message that this connection receives. A long message is one that its sender
    /// had to split into fragments. Defaults to 16 MiB. Must be between <see cref="CpgConnection.MaxMessageLength"/>
    /// (1,047,552 bytes) and 1 GiB.
    /// </summary>
    /// <remarks>
    /// Only programs that use libcpg send fragments, and they do so for messages longer than
    /// <see cref="CpgConnection.MaxMessageLength"/>. The connection reassembles one message at a time for each sender.
    /// If a message exceeds this limit, it is discarded, and the call that reads notifications throws a
    /// <see cref="QuorumException"/>.
    /// </remarks>
    public int MaxReceivedMessageSize { get; init; } = 16 * 1024 * 1024;

    // The connection has a group of its own, and sends only short messages. So the smallest rings are enough, and no
    // other process waits for its member.
    internal bool HasPrivateGroup { get; init; }

    // The group is shared, but all its members send only short messages. So the smallest rings are enough too.
    internal bool HasShortMessages { get; init; }

    // The connection joins only for one question, and nobody needs its process id. See VisitorNumbers.
    internal bool IsVisitor { get; init; }

    // The connection belongs to a lease, a leader or an observer, and not to a user's group. Those always read their
    // events, and stay safe if corosync loses a message.
    internal bool IsOfLibrary
    {
        get => field || HasPrivateGroup || HasShortMessages;
        init;
    }

    // How long a disposed connection stays open until the daemon has taken its last messages. The library's own
    // connections do not wait, because their end says all that the other members need to know.
    internal TimeSpan LingerTime
    {
        get => IsOfLibrary ? TimeSpan.Zero : field;
        init;
    } = TimeSpan.FromSeconds(5);

    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(
            MaxReceivedMessageSize, WireLimits.LargestCpgMessageSize, nameof(MaxReceivedMessageSize));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            MaxReceivedMessageSize, LargestReceivedMessageSize, nameof(MaxReceivedMessageSize));
    }
}
