using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

/// <summary>
/// How to reach a daemon, and the limits for time and sizes. Immutable. The values are checked when a connection is
/// made.
/// </summary>
public sealed record IpcConnectionOptions
{
    internal static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The largest <see cref="MaxMessageSize"/>, in bytes: 64 MiB.</summary>
    public const int LargestMaxMessageSize = 64 * 1024 * 1024;

    /// <summary>The addresses at which the daemon may listen, at least one. They are tried in this order.</summary>
    public required IReadOnlyList<IpcAddress> Addresses { get; init; }

    /// <summary>
    /// Defaults to 5 s. The time limit for connecting: retries while the daemon starts, the handshake, and mapping.
    /// <see cref="Timeout.InfiniteTimeSpan"/> waits forever.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = DefaultConnectTimeout;

    /// <summary>
    /// Defaults to 64 KiB. The largest message in bytes, 12328 to 64 MiB. The daemon creates three rings of this size
    /// in /dev/shm for the connection. When the event ring is full, the daemon keeps further events in its own memory.
    /// </summary>
    public int MaxMessageSize { get; init; } = 64 * 1024;

    /// <summary>
    /// Defaults to <c>/dev/shm</c>. The absolute path at which this process sees the daemon's /dev/shm.
    /// </summary>
    public string SharedMemoryDirectory { get; init; } = "/dev/shm";

    /// <summary>Defaults to <see cref="WaitStrategy.Adaptive"/>. How a call waits for its response.</summary>
    public WaitStrategy WaitStrategy { get; init; } = WaitStrategy.Adaptive;

    /// <summary>
    /// Defaults to none. Users that are trusted in addition to root and this process's own user. They may listen at an
    /// address, and may own the files of a connection to that listener. The uids are those of this process's user
    /// namespace, in which 65534 stands for all users without a uid. Source: protocol-docs/handshake.md, "Whom to
    /// believe".
    /// </summary>
    public IReadOnlyList<uint> AdditionalTrustedUids { get; init; } = [];

    // Whether connecting tries again while the daemon starts or its backlog is full. If not, it fails with EAGAIN.
    internal bool WaitsForStart { get; init; } = true;

    // Whether the user cannot choose MaxMessageSize for this service. An error then does not recommend a smaller one.
    internal bool HasFixedSize { get; init; }

    // Whether parent and child of fork(2) may take turns with the events. It costs a system call for each event.
    internal bool SharesEvents { get; init; }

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

/// <summary>How a call waits for the daemon's response.</summary>
public enum WaitStrategy
{
    /// <summary>Not set.</summary>
    None = 0,

    /// <summary>
    /// The default. Spin for up to 50 microseconds, then sleep in the kernel (futex; ppoll over sockets). A call spins
    /// only if spinning has recently saved time, the process's last call was under a millisecond ago, and it has more
    /// than one processor. So calls in quick succession keep their processor busy while they wait.
    /// Over sockets the daemon sleeps between two calls in any case. There, spinning uses as much processor time as
    /// libquorum does for sleeping and waking, or up to a third more.
    /// </summary>
    Adaptive = 1,

    /// <summary>
    /// Sleep in the kernel (futex; ppoll over sockets) at once. A waiting call uses no processor time, but each call
    /// takes longer by the time of a wake-up. For programs that share few processors, or that run on battery power.
    /// </summary>
    Blocking = 2,

    /// <summary>
    /// Over shared memory, spin briefly, then check for the response between sleeps of up to a millisecond. So a
    /// response can be noticed up to a millisecond late. Over sockets the same as <see cref="Adaptive"/>.
    /// </summary>
    Polling = 3,
}

// The names of options in error messages that recommend them. OptionNames, in Quorum.Managed, replaces them in
// command-line programs, because their users set other options.
internal static class IpcOptionNames
{
    public static string TrustedUids { get; set; } = nameof(IpcConnectionOptions.AdditionalTrustedUids);

    public static string MaxMessageSize { get; set; } = nameof(IpcConnectionOptions.MaxMessageSize);

    // The remedy after a connection was closed. Null in command-line programs, whose users cannot make a new connection
    // themselves.
    public static string? Reconnect { get; set; } =
        "Make a new connection: this one stays closed, even when the daemon is back. A monitor does that by itself.";
}
