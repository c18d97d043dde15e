using System.Text;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The options that all connections to corosync have in common, such as the address, the timeouts and the buffer size.
/// The options are immutable, and are validated when you connect.
/// </summary>
public record CorosyncConnectionOptions
{
    private OptionValue<int> _maxMessageSize = new(64 * 1024);

    /// <summary>
    /// The address at which to connect to corosync. Defaults to <see cref="QuorumEndpoint.Default"/>, which uses the
    /// environment variable QUORUM_ENDPOINT. If that variable is not set, corosync is found automatically. Any other
    /// endpoint that you set here overrides the variable.
    /// </summary>
    public QuorumEndpoint Endpoint { get; init; } = QuorumEndpoint.Default;

    /// <summary>
    /// The time limit for connecting to corosync. Defaults to 5 s. Must be greater than zero and at most one day, or
    /// <see cref="Timeout.InfiniteTimeSpan"/> to wait forever, as libquorum does.
    /// </summary>
    /// <remarks>
    /// The limit covers all steps together: finding corosync, the handshake, mapping the shared memory, checking
    /// whether corosync is version 2.x, and the first request.
    /// </remarks>
    public TimeSpan ConnectTimeout { get; init; } = IpcConnectionOptions.DefaultConnectTimeout;

    /// <summary>
    /// The time limit for one request to corosync, including the time that it waits behind other requests on the same
    /// connection. Defaults to 5 s. Must be greater than zero and at most one day, or
    /// <see cref="Timeout.InfiniteTimeSpan"/> to wait forever, as libquorum does.
    /// </summary>
    /// <remarks>
    /// <para>
    /// corosync delays its answers while the cluster's membership is changing. If this limit is much shorter than
    /// corosync's totem token timeout (<c>totem.token</c>), requests fail during each change.
    /// </para>
    /// <para>
    /// For its requests to the quorum service, a <see cref="QuorumMonitor"/> uses
    /// <see cref="QuorumMonitorOptions.MaxStaleness"/> as the time limit instead.
    /// </para>
    /// </remarks>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The maximum size in bytes of a message. It is also the size of each of the connection's three ring buffers in
    /// /dev/shm. Defaults to 64 KiB, or to 12,328 bytes for a <see cref="QuorumMonitor"/>. Must be between 12,328 bytes
    /// and 64 MiB.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Larger ring buffers hold more unread notifications before corosync has to keep them in its own memory. For
    /// comparison, libquorum requests 1 MiB.
    /// </para>
    /// <para>
    /// A <see cref="CmapConnection"/> uses at least 36 KiB, and a <see cref="CpgConnection"/> always uses 1 MiB.
    /// </para>
    /// </remarks>
    public int MaxMessageSize
    {
        get => _maxMessageSize.Read(this);
        init => _maxMessageSize.Write(this, value);
    }

    /// <summary>
    /// The directory in which this process finds corosync's shared memory files. Change it if the node's /dev/shm is
    /// mounted at another path, for example in a container. Defaults to <c>/dev/shm</c>. Must be an absolute path.
    /// </summary>
    public string SharedMemoryDirectory { get; init; } = "/dev/shm";

    /// <summary>
    /// The ids of additional users that corosync may run as. The client connects only to a server that runs as root, as
    /// this process's own user, or as one of these users. Defaults to an empty list.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The client also checks who owns the connection's files in /dev/shm. If corosync runs as one of these users, the
    /// client accepts that user as the owner.
    /// </para>
    /// <para>
    /// Specify the user ids as this process sees them. Inside a user namespace, every user that is not mapped into the
    /// namespace appears as 65534, and that can include root.
    /// </para>
    /// <para>
    /// If root is not mapped, a corosync that uses an abstract socket and shared memory needs no entry, because the
    /// client verifies that it is root. Otherwise, add 65534. You then trust every unmapped user who can listen at
    /// corosync's address.
    /// </para>
    /// </remarks>
    public IReadOnlyList<uint> AdditionalTrustedUids { get; init; } = [];

    /// <summary>
    /// How a call waits for corosync's answer, for example by spinning (checking in a busy loop) or by sleeping.
    /// Defaults to <see cref="WaitStrategy.Adaptive"/>.
    /// </summary>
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

    /// <summary>Appends the options to the text that <see cref="ToString"/> returns.</summary>
    /// <param name="builder">The text so far.</param>
    /// <returns>Always <see langword="true"/>.</returns>
    protected virtual bool PrintMembers(StringBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        _ = builder.Append(
            Invariant.Numbers,
            $"Endpoint = {Endpoint}, ConnectTimeout = {ConnectTimeout}, RequestTimeout = {RequestTimeout}, "
            + $"MaxMessageSize = {MaxMessageSize}, SharedMemoryDirectory = {SharedMemoryDirectory}, "
            + $"AdditionalTrustedUids = {ListText.Of(AdditionalTrustedUids)}, WaitStrategy = {WaitStrategy}");
        return true;
    }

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
