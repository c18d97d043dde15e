using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// How a <see cref="CpgConnection"/> reaches the daemon, what it calls, and how this process appears to the other
/// members. Immutable; checked when a connection is made.
/// </summary>
/// <remarks>
/// <see cref="CorosyncConnectionOptions.MaxMessageSize"/> has no effect here. The rings always have 1 MiB each, because
/// any member may send messages of that size, and with larger ones a client could harm the cluster.
/// </remarks>
public sealed record CpgConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>The largest <see cref="MaxReceivedMessageSize"/>, in bytes: 1 GiB.</summary>
    public const int LargestReceivedMessageSize = 1 << 30;

    /// <inheritdoc cref="CfgConnectionOptions.Callbacks"/>
    public CpgCallbacks? Callbacks { get; init; }

    /// <summary>
    /// The number that tells this process apart from the node's other members of the group. Defaults to
    /// <see langword="null"/>: the process id, or a random number above 2147483647 where the process id may not be
    /// unique. That is so when the daemon runs in another PID namespace, when the number is taken, and after a join of
    /// this process failed.
    /// </summary>
    public uint? ProcessId { get; init; }

    /// <summary>
    /// The largest message to put together from fragments, in bytes, for each sender. Defaults to 16 MiB. Only libcpg
    /// sends such messages: those above <see cref="CpgConnection.MaxMessageLength"/>. A larger one is reported by a
    /// <see cref="QuorumException"/>.
    /// </summary>
    public int MaxReceivedMessageSize { get; init; } = 16 * 1024 * 1024;

    // The connection has a group of its own, and sends only short messages. So the smallest rings are enough, and no
    // other process waits for its member.
    internal bool HasPrivateGroup { get; init; }

    // The group is shared, but all its members send only short messages. So the smallest rings are enough too.
    internal bool HasShortMessages { get; init; }

    // How long a disposed connection stays open until the daemon has taken its last messages. The library's own
    // connections do not wait, because their end says all that the other members need to know.
    internal TimeSpan LingerTime
    {
        get => HasPrivateGroup || HasShortMessages ? TimeSpan.Zero : field;
        init;
    } = TimeSpan.FromSeconds(1);

    internal override void Validate()
    {
        base.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(
            MaxReceivedMessageSize, WireLimits.LargestCpgMessageSize, nameof(MaxReceivedMessageSize));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            MaxReceivedMessageSize, LargestReceivedMessageSize, nameof(MaxReceivedMessageSize));
    }
}
