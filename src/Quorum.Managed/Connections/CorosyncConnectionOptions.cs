using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// How a connection to one of corosync's services reaches the daemon, and within what limits. Immutable; checked when a
/// connection is made.
/// </summary>
public record CorosyncConnectionOptions
{
    private OptionValue<int> _maxMessageSize = new(64 * 1024);

    /// <summary>
    /// Where the daemon is. Defaults to <see cref="QuorumEndpoint.Default"/>: the value of the environment variable
    /// QUORUM_ENDPOINT, or automatic if the variable is not set. An endpoint that is given here takes precedence over
    /// the variable.
    /// </summary>
    public QuorumEndpoint Endpoint { get; init; } = QuorumEndpoint.Default;

    /// <summary>
    /// The time limit for connecting. It includes finding the daemon, the handshake, mapping the shared memory, the
    /// check for corosync 2.x, and the first request. Defaults to 5 s. <see cref="Timeout.InfiniteTimeSpan"/> waits
    /// forever, as libquorum does.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = IpcConnectionOptions.DefaultConnectTimeout;

    /// <summary>
    /// The time limit for one request, including the wait for other threads' requests. Defaults to 5 s. During a change
    /// of membership the daemon answers late. So if the limit is well below corosync's token timeout, requests fail
    /// during each change. <see cref="Timeout.InfiniteTimeSpan"/> waits forever, as libquorum does.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The size in bytes of each of the connection's three rings in /dev/shm, 12328 bytes to 64 MiB. Defaults to 64
    /// KiB, and for a monitor to the smallest size. The larger the rings are, the more undelivered events they hold
    /// before the daemon has to keep them in its own memory. libquorum asks for 1 MiB.
    /// </summary>
    public int MaxMessageSize
    {
        get => _maxMessageSize.Read(this);
        init => _maxMessageSize.Write(this, value);
    }

    /// <summary>
    /// The absolute path at which this process sees the daemon's /dev/shm. Defaults to <c>/dev/shm</c>.
    /// </summary>
    public string SharedMemoryDirectory { get; init; } = "/dev/shm";

    /// <summary>
    /// Users that are trusted in addition to root and this process's own user. They may listen at an address, and may
    /// own the files of a connection to that listener in /dev/shm. Defaults to none. The uids are those that this
    /// process sees. In a user namespace in which root has no uid, root appears as 65534, and so does every other user
    /// without a uid. There, 65534 counts as root at an abstract address. At a path it does not, unless you add it
    /// here. If you do, you trust everyone who can write to the socket's directory.
    /// </summary>
    public IReadOnlyList<uint> AdditionalTrustedUids { get; init; } = [];

    /// <summary>How a call waits for its response. Defaults to <see cref="WaitStrategy.Adaptive"/>.</summary>
    public WaitStrategy WaitStrategy { get; init; } = WaitStrategy.Adaptive;

    // Null if the user has not chosen a size. A monitor then has its own default.
    internal int? GivenMaxMessageSize
    {
        get => _maxMessageSize.Given;
        init => _maxMessageSize.Given = value;
    }

    // Whether connecting tries again while the daemon starts. libquorum does not.
    internal bool WaitsForStart { get; init; } = true;

    // Whether parent and child of fork(2) may take turns with the events, as with libquorum.
    internal bool SharesEvents { get; init; }

    // The layer that uses the other options checks them.
    internal virtual void Validate()
    {
        ArgumentNullException.ThrowIfNull(Endpoint);
        IpcConnectionOptions.CheckSize(MaxMessageSize);
        IpcConnectionOptions.CheckTime(ConnectTimeout, nameof(ConnectTimeout));
        IpcConnectionOptions.CheckTime(RequestTimeout, nameof(RequestTimeout));
        if (!Path.IsPathRooted(SharedMemoryDirectory))
        {
            throw new ArgumentException(
                $"The shared-memory directory must be an absolute path: '{Excerpt.Of(SharedMemoryDirectory)}'.",
                nameof(SharedMemoryDirectory));
        }
    }

    internal IpcConnectionOptions ToIpc(string service) => new()
    {
        Addresses = Endpoint.Resolve(service),
        AdditionalTrustedUids = AdditionalTrustedUids,
        ConnectTimeout = ConnectTimeout,
        HasFixedSize = service is WireLimits.CpgServiceName,
        MaxMessageSize = MaxMessageSize,
        SharedMemoryDirectory = SharedMemoryDirectory,
        SharesEvents = SharesEvents,
        WaitsForStart = WaitsForStart,
        WaitStrategy = WaitStrategy,
    };
}
