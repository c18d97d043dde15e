using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

/// <summary>What a <see cref="QuorumSimulator"/> serves, and how.</summary>
/// <remarks>Immutable. <see cref="QuorumSimulator.Start"/> checks the values.</remarks>
public sealed record QuorumSimulatorOptions
{
    /// <summary>
    /// The cluster. Defaults to a new one with nodes 1, 2 and 3, all up. Several simulators can share a cluster, and
    /// each shows it as seen from a different node.
    /// </summary>
    public SimulatedCluster? Cluster { get; init; }

    /// <summary>
    /// The number of the node whose view is served. Defaults to 1. While the node is down, the simulator does not
    /// listen.
    /// </summary>
    public uint Node { get; init; } = 1;

    /// <summary>
    /// How clients exchange messages with the simulator. Defaults to <see cref="IpcConnectionType.SharedMemory"/>, as
    /// in corosync. The alternative is <see cref="IpcConnectionType.Socket"/>.
    /// </summary>
    public IpcConnectionType Transport { get; init; } = IpcConnectionType.SharedMemory;

    /// <summary>
    /// Where to listen. Defaults to an abstract name that is unique on this machine, which
    /// <see cref="QuorumSimulator.Address"/> returns. Native clients look for the abstract name <c>quorum</c> of their
    /// network namespace.
    /// </summary>
    public IpcAddress? Address { get; init; }

    /// <summary>
    /// The smallest limit, in bytes, that a client is granted for its largest message, whatever it asks for. Defaults
    /// to 0, as in corosync.
    /// </summary>
    public int MinimumMaxMessageSize { get; init; }

    /// <summary>
    /// Users that may connect in addition to root and the simulator's own user. Defaults to none. Source:
    /// corosync.conf(5), <c>uidgid</c>.
    /// </summary>
    /// <remarks>
    /// If a client sends bad data or damages its rings, only its own connection ends. There is one exception, which
    /// cannot be checked. Over shared memory, the files of a connection belong to its client, as with corosync. If the
    /// client shortens these files, SIGBUS kills the simulator's process. Over sockets, the same is true for the
    /// control file. So allow only users that you trust not to do that.
    /// </remarks>
    public IReadOnlyCollection<uint> AllowedUserIds { get; init; } = [];

    /// <summary>
    /// Groups whose users may connect, in addition to root's group. Supplementary groups do not count. Defaults to
    /// none. Source: corosync.conf(5), <c>uidgid</c>.
    /// </summary>
    public IReadOnlyCollection<uint> AllowedGroupIds { get; init; } = [];

    /// <summary>
    /// The totem token's timeout, as cmap reports it. At least 30 ms. The other totem times are derived from it.
    /// Defaults to <see langword="null"/>: corosync's own default, which is 3 s plus 650 ms for each node beyond two.
    /// The simulator itself does not wait for it, because a change of membership takes no time.
    /// </summary>
    /// <remarks>Source: corosync.conf(5), <c>token</c> and <c>token_coefficient</c>.</remarks>
    public TimeSpan? TokenTimeout { get; init; }

    /// <summary>
    /// The clock for the totem token, whose rounds cmap counts. Defaults to <see cref="TimeProvider.System"/>.
    /// </summary>
    /// <remarks>
    /// Stopping this clock does not end a lease, because a lease rests on group messages, which need no clock. To end a
    /// lease, call <see cref="SimulatedCluster.Freeze"/>.
    /// </remarks>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    // Runs the functions that create the simulator's sockets, for example in another network namespace. Defaults to
    // running them here.
    internal Func<Func<Socket>, Socket> Inside { get; init; } = static create => create();

    // Changes the messages before they are sent. Defaults to null: they are sent as they are.
    internal IOutgoingMessages? Outgoing { get; init; }

    internal void Validate()
    {
        if (Transport is not (IpcConnectionType.SharedMemory or IpcConnectionType.Socket))
        {
            throw new ArgumentOutOfRangeException(
                nameof(Transport), Transport, "The transport must be SharedMemory or Socket.");
        }

        ArgumentOutOfRangeException.ThrowIfNegative(MinimumMaxMessageSize, nameof(MinimumMaxMessageSize));
        if (TokenTimeout < TimeSpan.FromMilliseconds(30) || TokenTimeout > TimeSpan.FromDays(1))
        {
            throw new ArgumentOutOfRangeException(
                nameof(TokenTimeout), TokenTimeout, "The timeout must be between 30 ms and a day.");
        }

        ArgumentNullException.ThrowIfNull(TimeProvider, nameof(TimeProvider));
        ArgumentNullException.ThrowIfNull(AllowedUserIds, nameof(AllowedUserIds));
        ArgumentNullException.ThrowIfNull(AllowedGroupIds, nameof(AllowedGroupIds));
    }
}
