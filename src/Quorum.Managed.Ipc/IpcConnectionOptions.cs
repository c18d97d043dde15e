using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>
/// The options of an <see cref="IpcConnection"/> to corosync or another libqb server, such as the server's addresses,
/// the timeout for connecting and the maximum message size.
/// </summary>
/// <remarks>This type is immutable. The values are validated when you connect.</remarks>
public sealed record IpcConnectionOptions
{
    internal static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The largest value that <see cref="MaxMessageSize"/> can have, in bytes (64 MiB).</summary>
    public const int LargestMaxMessageSize = 64 * 1024 * 1024;

    /// <summary>
    /// The addresses at which the server may listen, in the order in which they are tried. There must be at least one
    /// address.
    /// </summary>
    public required IReadOnlyList<IpcAddress> Addresses { get; init; }

    /// <summary>
    /// The maximum time that connecting may take. It includes retries while the server is starting, the handshake, and
    /// mapping the shared memory. Defaults to 5 s. Must be greater than zero and at most one day, or
    /// <see cref="Timeout.InfiniteTimeSpan"/> to wait forever.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = DefaultConnectTimeout;

    /// <summary>
    /// The maximum message size to request from the server, in bytes. Defaults to 64 KiB. Must be between 12328 bytes
    /// and 64 MiB.
    /// </summary>
    /// <remarks>
    /// With the shared-memory transport, the server creates three ring buffers of about this size in /dev/shm for the
    /// connection. When the ring buffer for events is full, corosync keeps further events in its own memory.
    /// </remarks>
    public int MaxMessageSize { get; init; } = 64 * 1024;

    /// <summary>
    /// The directory in which this process sees the server's /dev/shm, for example a mount point in a container.
    /// Defaults to <c>/dev/shm</c>. Must be an absolute path.
    /// </summary>
    public string SharedMemoryDirectory { get; init; } = "/dev/shm";

    /// <summary>
    /// Whether a call spins (checks in a busy loop) or sleeps while it waits for the server's response. Defaults to
    /// <see cref="WaitStrategy.Adaptive"/>.
    /// </summary>
    public WaitStrategy WaitStrategy { get; init; } = WaitStrategy.Adaptive;

    /// <summary>
    /// The ids of additional users that the server may run as. Defaults to an empty list, so that the client trusts
    /// only a server that runs as root or as this process's own user.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The client also checks who owns the connection's shared-memory files. If the server runs as one of these users,
    /// the client accepts that user as the owner.
    /// </para>
    /// <para>
    /// Specify the ids as they appear in this process's user namespace. There, 65534 stands for every user that is not
    /// mapped into the namespace. If root is not mapped, a server that uses an abstract socket and shared memory needs
    /// no entry, because the client verifies that it is root. If you add 65534, you trust every unmapped user.
    /// </para>
    /// <para>See "Whom to believe" in protocol-docs/handshake.md in the repository.</para>
    /// </remarks>
    public IReadOnlyList<uint> AdditionalTrustedUids { get; init; } = [];

    // Whether connecting tries again while the daemon starts or its backlog is full. If not, it fails with EAGAIN.
    internal bool WaitsForStart { get; init; } = true;

    // Whether the user cannot choose MaxMessageSize for this service. An error then does not recommend a smaller one.
    internal bool HasFixedSize { get; init; }

    // Whether parent and child of fork(2) may take turns with the events. It costs a system call for each event.
    internal bool SharesEvents { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"IpcConnectionOptions {{ Addresses = {ListText.Of(Addresses)}, ConnectTimeout = {ConnectTimeout}, "
        + $"MaxMessageSize = {MaxMessageSize}, SharedMemoryDirectory = {SharedMemoryDirectory}, "
        + $"WaitStrategy = {WaitStrategy}, AdditionalTrustedUids = {ListText.Of(AdditionalTrustedUids)} }}";

    internal void Validate()
    {
        if (Addresses is null || Addresses.Count == 0)
        {
            throw new ArgumentException("At least one address is needed.", nameof(Addresses));
        }

        ArgumentNullException.ThrowIfNull(AdditionalTrustedUids);
        CheckTime(ConnectTimeout, nameof(ConnectTimeout));
        CheckSize(MaxMessageSize);
        if (!Path.IsPathRooted(SharedMemoryDirectory))
        {
            throw new ArgumentException(
                $"The shared-memory directory must be an absolute path: '{Excerpt.Of(SharedMemoryDirectory)}'.",
                nameof(SharedMemoryDirectory));
        }

        if (WaitStrategy is not (WaitStrategy.Adaptive or WaitStrategy.Blocking or WaitStrategy.Polling))
        {
            throw new ArgumentOutOfRangeException(nameof(WaitStrategy), WaitStrategy, "Not a wait strategy.");
        }
    }

    internal static void CheckSize(int maxMessageSize)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(
            maxMessageSize, WireLimits.MinMaxMessageSize, nameof(MaxMessageSize));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(maxMessageSize, LargestMaxMessageSize, nameof(MaxMessageSize));
    }

    // Throws unless a time limit is positive and at most a day, or infinite.
    internal static void CheckTime(TimeSpan time, string name)
    {
        if (time != Timeout.InfiniteTimeSpan && (time <= TimeSpan.Zero || time > TimeSpan.FromDays(1)))
        {
            throw new ArgumentOutOfRangeException(
                name, time, "A time limit must be above zero and at most a day, or infinite.");
        }
    }
}

/// <summary>Specifies how a call waits for the response from corosync or another libqb server.</summary>
public enum WaitStrategy
{
    /// <summary>No strategy is set. This value is not valid in a connection's options.</summary>
    None = 0,

    /// <summary>
    /// A call first spins, which means that it checks for the response in a busy loop, and then sleeps until the
    /// response arrives. It spins for up to 50 microseconds, and only if that is likely to save time. Calls in quick
    /// succession therefore keep a processor busy while they wait. This is the default.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A call spins only if the process can use more than one processor, and its previous call was at most a
    /// millisecond ago. A new connection starts out spinning, and continues as long as that saves time. When spinning
    /// no longer saves time, only every 16th call spins, to test whether spinning helps again.
    /// </para>
    /// <para>
    /// A call sleeps in the kernel. With shared memory it waits on a futex, and with sockets it waits in ppoll(2).
    /// </para>
    /// <para>
    /// With sockets, corosync itself always sleeps between two calls. Spinning then uses as much processor time as
    /// libquorum needs to sleep and wake up. It can use up to a third more.
    /// </para>
    /// </remarks>
    Adaptive = 1,

    /// <summary>
    /// A call sleeps until the response arrives, without spinning. It uses no processor time while it waits, but takes
    /// longer because its thread must be woken up. Use this strategy for programs that share a few processors or run on
    /// battery power.
    /// </summary>
    /// <remarks>
    /// A call sleeps in the kernel. With shared memory it waits on a futex, and with sockets it waits in ppoll(2).
    /// </remarks>
    Blocking = 2,

    /// <summary>
    /// A call briefly checks for the response in a busy loop. After that, it checks about once a millisecond and sleeps
    /// in between. It can therefore notice a response about a millisecond late. This applies only to shared memory.
    /// With sockets, this strategy is the same as <see cref="Adaptive"/>.
    /// </summary>
    Polling = 3,
}

// The names of options in error messages that recommend them. OptionNames, in Quorum.Managed, replaces them in
// command-line programs, because their users set other options.
internal static class IpcOptionNames
{
    public static string TrustedUids { get; set; } = nameof(IpcConnectionOptions.AdditionalTrustedUids);

    public static string MaxMessageSize { get; set; } = nameof(IpcConnectionOptions.MaxMessageSize);

    public static string SharedMemoryDirectory { get; set; } = nameof(IpcConnectionOptions.SharedMemoryDirectory);

    // The remedy after a connection was closed. Null in command-line programs, whose users cannot make a new connection
    // themselves.
    public static string? Reconnect { get; set; } =
        "A monitor reconnects by itself. Without one, make a new connection: this one stays closed, even when the "
        + "daemon is back.";
}
