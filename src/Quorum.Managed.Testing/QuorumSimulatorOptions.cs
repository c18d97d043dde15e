using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

/// <summary>
/// The options of a <see cref="QuorumSimulator"/>, such as the node that it simulates and the address at which it
/// listens.
/// </summary>
/// <remarks>This type is immutable. <see cref="QuorumSimulator.Start"/> validates the values.</remarks>
public sealed record QuorumSimulatorOptions
{
    /// <summary>
    /// The cluster to which the simulated node belongs. Defaults to <see langword="null"/>, which creates a new cluster
    /// with nodes 1, 2 and 3, all running.
    /// </summary>
    /// <remarks>Several simulators can share a cluster, so that each shows it as seen from a different node.</remarks>
    public SimulatedCluster? Cluster { get; init; }

    /// <summary>
    /// The id of the node whose corosync is simulated. Defaults to 1. While that node is down, the simulator does not
    /// accept connections.
    /// </summary>
    public uint Node { get; init; } = 1;

    /// <summary>
    /// How clients exchange messages with the simulator. Defaults to <see cref="IpcConnectionType.SharedMemory"/>, as
    /// in corosync. The alternative is <see cref="IpcConnectionType.Socket"/>.
    /// </summary>
    public IpcConnectionType Transport { get; init; } = IpcConnectionType.SharedMemory;

    /// <summary>
    /// The address at which the simulator's quorum service listens. Defaults to <see langword="null"/>, which chooses
    /// an abstract socket name that is unique on this machine. <see cref="QuorumSimulator.Address"/> returns the chosen
    /// address.
    /// </summary>
    /// <remarks>
    /// Programs that use the native libquorum look for the abstract name <c>quorum</c> in their network namespace.
    /// </remarks>
    public IpcAddress? Address { get; init; }

    /// <summary>
    /// The smallest message size limit that a connection can have, in bytes. Each client requests a limit when it
    /// connects, and a smaller request is raised to this value. Defaults to 0, so that clients get the size that they
    /// request, as with corosync. Must not be negative.
    /// </summary>
    public int MinimumMaxMessageSize { get; init; }

    /// <summary>
    /// The ids of the users that may connect, in addition to root and the user that runs the simulator. Defaults to an
    /// empty list. This corresponds to <c>uidgid</c> in corosync.conf(5).
    /// </summary>
    /// <remarks>
    /// <para>
    /// Allow only users that you trust, because a client can crash the simulator's process. As with corosync, the
    /// shared-memory files of a connection belong to the client. If the client truncates one of these files, SIGBUS
    /// kills the simulator's process, and no check can prevent that. The socket transport has the same risk, because it
    /// also uses a shared control file.
    /// </para>
    /// <para>If a client only sends invalid data or corrupts its ring buffers, no other connection is affected.</para>
    /// </remarks>
    public IReadOnlyCollection<uint> AllowedUserIds { get; init; } = [];

    /// <summary>
    /// The ids of the groups whose users may connect, in addition to root's group. A client's supplementary groups do
    /// not count. Defaults to an empty list. This corresponds to <c>uidgid</c> in corosync.conf(5).
    /// </summary>
    public IReadOnlyCollection<uint> AllowedGroupIds { get; init; } = [];

    /// <summary>
    /// The totem token timeout that the simulator reports to clients. In a real cluster, this timeout decides when a
    /// silent node counts as lost. Defaults to <see langword="null"/>, which means corosync's default of 3 s plus
    /// 650 ms for each node beyond two. Must be between 30 ms and one day.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The simulator derives the other totem timeouts from this value. It does not wait for any of them, because
    /// simulated membership changes are immediate.
    /// </para>
    /// <para>See <c>token</c> and <c>token_coefficient</c> in corosync.conf(5).</para>
    /// </remarks>
    public TimeSpan? TokenTimeout { get; init; }

    /// <summary>
    /// The clock for the simulator's statistics, such as how often the totem token has circulated and how long corosync
    /// has hung. Defaults to <see cref="TimeProvider.System"/>.
    /// </summary>
    /// <remarks>
    /// Stopping this clock does not make a client's lease expire. Clients renew their leases by sending messages
    /// through the simulator, which delivers them regardless of this clock. To make a lease expire, call
    /// <see cref="SimulatedCluster.Freeze"/>.
    /// </remarks>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    // Runs the functions that create the simulator's sockets, for example in another network namespace. Defaults to
    // running them here.
    internal Func<Func<Socket>, Socket> Inside { get; init; } = static create => create();

    // Changes the messages before they are sent. Defaults to null: they are sent as they are.
    internal IOutgoingMessages? Outgoing { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"QuorumSimulatorOptions {{ Cluster = {ListText.Of(Cluster?.Nodes)}, Node = {Node}, Transport = {Transport}, "
        + $"Address = {Address}, MinimumMaxMessageSize = {MinimumMaxMessageSize}, "
        + $"AllowedUserIds = {ListText.Of(AllowedUserIds)}, AllowedGroupIds = {ListText.Of(AllowedGroupIds)}, "
        + $"TokenTimeout = {TokenTimeout}, TimeProvider = {TimeProvider?.GetType().Name} }}";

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
